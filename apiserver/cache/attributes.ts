import { ownText } from '../../base/own-text.ts';
import { ownOf } from '../scheme/json.ts';
import { textAt } from '../scheme/json-bytes.ts';
import type { Attribute, CachedObject } from './types.ts';

export const NAME: Attribute = { id: 'metadata.name', isLabel: false, of: ({ name }) => name };
export const NAMESPACE: Attribute = { id: 'metadata.namespace', isLabel: false, of: ({ namespace }) => namespace };

export function labelAttribute(given: string): Attribute {
  // An index keeps the attribute of the request that caused it.
  const key = ownText(given);
  return { id: `label ${key}`, isLabel: true, of: ({ labels }) => ownOf(labels, key) };
}

/** A field that `read` computes, once for each object. Fields with the same `id` must have the same values. */
export const fieldAttribute = (id: string, read: (object: CachedObject) => string): Attribute => ({
  id,
  isLabel: false,
  of: (object) => object.remember(id, read),
});

/** A field that is the string at a dotted path, or '' if there is none. Reading it does not decode the object. */
export function textAttribute(path: string): Attribute {
  const id = ownText(path);
  const names = id.split('.');
  return fieldAttribute(id, ({ bytes }) => textAt(bytes, names));
}
