import { patternError, matches as patternMatches, patternParts } from '../../scheme/patterns.ts';
import { EvaluationError } from '../errors.ts';

/** Matches with RE2 in linear time. The cost of a search is charged before it runs. */
export function matchesPattern(text: string, pattern: string): boolean {
  refuseBad(pattern);
  return patternMatches(pattern, text);
}

/** Returns up to `limit` matching substrings, in order. */
export function partsMatching(text: string, pattern: string, limit = Number.POSITIVE_INFINITY): readonly string[] {
  refuseBad(pattern, 'Illegal regex: ');
  return patternParts(pattern, text, limit);
}

function refuseBad(pattern: string, prefix = ''): void {
  const why = patternError(pattern);
  if (why !== undefined) throw new EvaluationError(prefix + why);
}
