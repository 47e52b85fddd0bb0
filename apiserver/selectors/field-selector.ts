import { badRequest } from '../errors.ts';
import { groupBy } from '../scheme/lists.ts';
import { SELECTOR_LIMITS } from './limits.ts';

export interface FieldRequirement {
  readonly field: string;
  readonly equal: boolean;
  readonly value: string;
}

/** A parsed field selector: all requirements must hold. Empty matches everything. */
export type FieldSelector = readonly FieldRequirement[];

/**
 * Reads `metadata.name=x,status.phase!=Running`; `\` escapes. Errors: ApiError 400. Source: apimachinery
 * pkg/fields/selector.go.
 */
export function parseFieldSelector(text: string): FieldSelector {
  return splitTerms(text)
    .filter((term) => term !== '')
    .map((term) => parseTerm(term, text));
}

/** Returns the value that the selector requires for `field`, or undefined if it requires none. */
export function requiredValue(selector: FieldSelector, field: string): string | undefined {
  return selector.find((requirement) => requirement.equal && requirement.field === field)?.value;
}

/** `textOf` returns a field's value, or '' if it is missing. */
export function matchesFields(selector: FieldSelector, textOf: (field: string) => string): boolean {
  if (selector.length <= FEW_TERMS)
    return selector.every(({ field, equal, value }) => (textOf(field) === value) === equal);
  return rulesOf(selector).every(({ field, required, excluded }) => {
    const text = textOf(field);
    return !excluded.has(text) && (required.size === 0 || (required.size === 1 && required.has(text)));
  });
}

const FEW_TERMS = 8;

/** All requirements on one field. A kind has few fields, so the cost for each object does not grow with the selector. */
interface Rule {
  readonly field: string;
  readonly required: ReadonlySet<string>;
  readonly excluded: ReadonlySet<string>;
}

const knownRules = new WeakMap<FieldSelector, readonly Rule[]>();

function rulesOf(selector: FieldSelector): readonly Rule[] {
  let rules = knownRules.get(selector);
  if (rules === undefined) {
    rules = [...groupBy(selector, ({ field }) => field)].map(([field, terms]) => ({
      field,
      required: new Set(terms.filter(({ equal }) => equal).map(({ value }) => value)),
      excluded: new Set(terms.filter(({ equal }) => !equal).map(({ value }) => value)),
    }));
    knownRules.set(selector, rules);
  }
  return rules;
}

function splitTerms(text: string): readonly string[] {
  const terms: string[] = [];
  let start = 0;
  for (let i = 0; i < text.length; i++) {
    if (text[i] === '\\') i++;
    else if (text[i] === ',') {
      terms.push(text.slice(start, i));
      start = i + 1;
      if (terms.length >= SELECTOR_LIMITS.maxTerms)
        throw badRequest(`invalid field selector: more than ${SELECTOR_LIMITS.maxTerms} requirements`);
    }
  }
  terms.push(text.slice(start));
  return terms;
}

function parseTerm(term: string, whole: string): FieldRequirement {
  for (let i = 0; i < term.length; i++) {
    if (term[i] === '\\') {
      i++;
      continue;
    }
    if (term[i] !== '!' && term[i] !== '=') continue;
    for (const operator of ['!=', '==', '=']) {
      if (!term.startsWith(operator, i)) continue;
      const value = unescapeValue(term.slice(i + operator.length), whole);
      return { field: term.slice(0, i), equal: operator !== '!=', value };
    }
  }
  throw badRequest(`invalid selector: '${whole}'; can't understand '${term}'`);
}

function unescapeValue(value: string, whole: string): string {
  if (!/[\\,=]/.test(value)) return value;
  return value.replace(/\\.?|[,=]/gs, (found) => {
    if (found[0] !== '\\') throw badRequest(`invalid field selector: unescaped ${found} in ${whole}`);
    if (found === '\\\\' || found === '\\,' || found === '\\=') return found.charAt(1);
    throw badRequest(`invalid field selector: invalid escape sequence: ${found} in ${whole}`);
  });
}
