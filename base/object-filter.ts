/** The filter of the console's lists. The browser loads this file too, so it imports nothing. */

/** The names of a resource, as in the API's discovery. */
export interface ResourceNames {
  readonly kind: string;
  readonly group: string;
  readonly plural: string;
  readonly shortNames: readonly string[];
}

/** The parts of an object that a filter searches. */
export interface Filtered {
  readonly resource: ResourceNames;
  readonly name: string;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** Such as its status or its writers. */
  readonly details?: readonly string[];
}

/** A word this short is probably a kind: `ing` must not find `Running`. */
const SHORT_NAME_LENGTH = 3;

/** Splits a filter into its words, all of which must match. */
export const wordsOf = (filter: string): readonly string[] => filter.toLowerCase().match(/[^\s,]+/g) ?? [];

/** Reports whether an object matches `KIND/NAME`, `LABEL=VALUE`, a kind, or a part of its name or of a detail. */
export function matchesWord(word: string, { resource, name, labels = {}, details = [] }: Filtered): boolean {
  const has = (text: string, part: string): boolean => text.toLowerCase().includes(part);
  if (has(name, word)) return true;
  if (word.includes('=')) return Object.entries(labels).some((label) => label.join('=').toLowerCase() === word);
  const [kind = '', part] = word.split('/');
  if (part !== undefined) return isNameOf(kind, resource) && has(name, part);
  const begins = (text: string): boolean => text.toLowerCase().startsWith(word);
  return (
    isNameOf(word, resource) ||
    begins(resource.kind) ||
    details.some((text) => (word.length > SHORT_NAME_LENGTH ? has(text, word) : begins(text)))
  );
}

/** Reports whether a word is a `KIND/NAME` that no object of a resource matches. */
export const excludes = (word: string, resource: ResourceNames): boolean =>
  /^[^=]*\/[^=]*$/.test(word) && !isNameOf(word.slice(0, word.indexOf('/')), resource);

const isNameOf = (word: string, { kind, group, plural, shortNames }: ResourceNames): boolean =>
  [kind.toLowerCase(), plural, ...shortNames].some((name) => word === name || word === `${name}.${group}`);
