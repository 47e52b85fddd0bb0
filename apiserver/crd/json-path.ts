import { isArray, isObject, type Json } from '../scheme/json.ts';
import { countWork } from '../scheme/work.ts';
import { type Filter, JsonPathError, type Path, parsePath, type Slice, type Step } from './json-path-parser.ts';
import { MAX_JSON_PATH_LENGTH, MAX_JSON_PATH_VALUES } from './limits.ts';

/** Returns the values that a path selects, in order; none if the path does not fit the value. */
export type JsonPath = (value: Json) => readonly Json[];

/**
 * Compiles a path such as `.status.conditions[?(@.type=="Ready")].status`, `.spec.items[-1:]` or `..name`. Returns
 * undefined if it cannot be parsed. Source: client-go util/jsonpath.
 */
export function compileJsonPath(text: string): JsonPath | undefined {
  const path = text.length > MAX_JSON_PATH_LENGTH ? undefined : attempt(() => parsePath(text));
  return path && ((value) => attempt(() => follow([value], path, { left: MAX_JSON_PATH_VALUES })) ?? []);
}

function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (error instanceof JsonPathError) return undefined;
    throw error;
  }
}

/** Unions and `..` multiply the values at each step, so their number is limited. */
interface Budget {
  left: number;
}

function follow(values: readonly Json[], path: Path, budget: Budget): readonly Json[] {
  let current = values;
  for (const step of path) {
    if (step.type === 'union') {
      const before = current;
      current = step.paths.flatMap((one) => follow(before, one, budget));
    } else current = current.flatMap((value) => spend(take(value, step, budget), budget));
  }
  return current;
}

function spend(values: readonly Json[], budget: Budget): readonly Json[] {
  countWork(5 * (1 + values.length));
  budget.left -= 1 + values.length;
  if (budget.left < 0) throw new JsonPathError('too many values');
  return values;
}

function take(value: Json, step: Exclude<Step, { type: 'union' }>, budget: Budget): readonly Json[] {
  switch (step.type) {
    case 'field':
      return isObject(value) && Object.hasOwn(value, step.name) ? [value[step.name] ?? null] : [];
    case 'wildcard':
      return childrenOf(value);
    case 'descendants':
      return descendants(value, [], budget);
    case 'literal':
      return [step.value];
    case 'identifier':
      throw new JsonPathError('unrecognized identifier');
    case 'slice':
      return value === null ? [] : slice(asList(value), step);
    case 'filter':
      return asList(value).filter((item) => passes(item, step, budget));
  }
}

function asList(value: Json): readonly Json[] {
  if (!isArray(value)) throw new JsonPathError('not an array');
  return value;
}

function childrenOf(value: Json): readonly Json[] {
  if (isArray(value)) return value;
  return isObject(value) ? Object.values(value).filter((item) => item !== undefined) : [];
}

/** Adds the value and everything inside it that has content of its own, as Go counts it: non-empty strings too. */
function descendants(value: Json, found: Json[], budget: Budget): Json[] {
  const children = spend(childrenOf(value), budget);
  if (children.length > 0 || (typeof value === 'string' && value !== '')) found.push(value);
  for (const child of children) descendants(child, found, budget);
  return found;
}

function slice(list: readonly Json[], { start, end = list.length, stride }: Slice): readonly Json[] {
  const from = start < 0 ? start + list.length : start;
  const to = end < 0 ? end + list.length : end;
  if (from === to) return [];
  if (from < 0 || from > to || to > list.length || stride <= 0) throw new JsonPathError('array index out of bounds');
  countWork(to - from);
  return list.slice(from, to).filter((_, i) => i % stride === 0);
}

function passes(item: Json, { left, operator, right }: Filter, budget: Budget): boolean {
  const lefts = follow([item], left, budget);
  if (operator === '') return lefts.length > 0;
  const rights = follow([item], right, budget);
  const a = lefts[0];
  const b = rights[0];
  if (a === undefined || b === undefined) return false;
  if (lefts.length > 1 || rights.length > 1) throw new JsonPathError('can only compare one element at a time');
  const kind = kindOf(a, left);
  if (a === null || b === null || kind === 'object' || kind !== kindOf(b, right))
    throw new JsonPathError('incompatible types for comparison');
  if (operator === '==' || operator === '!=') return (a === b) === (operator === '==');
  if (kind === 'boolean' || !/^[<>]=?$/.test(operator)) throw new JsonPathError(`cannot compare with ${operator}`);
  return a === b ? operator.endsWith('=') : a < b === operator.startsWith('<');
}

function kindOf(value: Json, path: Path): string {
  if (typeof value === 'bigint') return 'integer';
  if (typeof value !== 'number') return typeof value;
  const last = path.at(-1);
  return Number.isInteger(value) && !(last?.type === 'literal' && last.isFloat) ? 'integer' : 'float';
}
