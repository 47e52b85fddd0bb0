import { ownText } from '../../base/own-text.ts';
import { isArray, isObject, type Json, type JsonObject, ownOf } from '../scheme/json.ts';
import { type Schema, shapeOf } from '../scheme/schema.ts';
import { fieldSetCharacters, shareFieldSet } from '../scheme/shared-field-sets.ts';
import { countValues } from '../scheme/value-count.ts';
import { type FieldSet, NO_FIELDS, nodeFor, sorted } from './field-set.ts';
import {
  elementOfField,
  fieldSchema,
  formBySchema,
  formOf,
  isAtomic,
  isBare,
  itemSchema,
  itemsOf,
  listKeys,
} from './parts.ts';

/** How many sets are remembered for a schema, for how many schemas, and the largest one. */
const LIMITS = { sets: 8, schemas: 128, characters: 4096 } as const;

/** Reports whether a value has the same set as an earlier one. It may return false for a value that does. */
type Matcher = (value: Json) => boolean;

/** The most recent sets of each struct. The containers of a program's Pods, for example, differ only in values. */
let recent = new WeakMap<Schema, readonly { readonly matches: Matcher; readonly set: FieldSet }[]>();
let schemas = 0;

/**
 * Returns the set below a field that is in one state only: everything in it, and the field itself. Errors: ItemError.
 */
export function wholeSet(schema: Schema, value: Json): FieldSet {
  if (shapeOf(schema).properties === undefined || isLeaf(schema, value)) return build(schema, value);
  const known = recent.get(schema) ?? [];
  const found = known.find(({ matches }) => matches(value));
  if (found !== undefined) return found.set;
  // Sorting and sharing a large set is left to a later step.
  if (countValues(value) > LIMITS.characters) return build(schema, value);
  const set = shareFieldSet(sorted(build(schema, value)) as JsonObject);
  if (fieldSetCharacters(set) <= LIMITS.characters) {
    if (known.length === 0 && ++schemas % LIMITS.schemas === 0) recent = new WeakMap();
    const entry = { matches: matcherOf(schema, value), set: set as FieldSet };
    recent.set(schema, [entry, ...known.slice(0, LIMITS.sets - 1)]);
  }
  return set as FieldSet;
}

const isLeaf = (schema: Schema, value: Json): boolean =>
  typeof value !== 'object' || isAtomic(schema, formOf(value) ?? formBySchema(schema)) || isBare(value);

function build(schema: Schema, value: Json): FieldSet {
  if (isLeaf(schema, value)) return NO_FIELDS;
  const set = nodeFor(isObject(value) ? 'f:' : 'k:', true);
  if (isObject(value)) {
    for (const name in value) {
      const inner = value[name];
      if (inner !== undefined) set[elementOfField(schema, name)] = build(fieldSchema(schema, name) ?? {}, inner);
    }
  } else {
    for (const [element, items] of itemsOf(schema, listKeys(schema) ?? [], value))
      set[element] = items.length === 1 ? build(itemSchema(schema), items[0] as Json) : NO_FIELDS;
  }
  return set;
}

/** The matcher holds only what the set holds too: the names of fields and the keys of items. */
function matcherOf(schema: Schema, value: Json): Matcher {
  if (isLeaf(schema, value)) return leafMatcher(schema);
  if (isObject(value)) {
    const names = Object.keys(value).filter((name) => value[name] !== undefined);
    const fields = names.map((name) => matcherOf(fieldSchema(schema, name) ?? {}, value[name] as Json));
    return mapMatcher(names, fields);
  }
  const list = value as Json[];
  const keys = listKeys(schema) ?? [];
  // The set says nothing about the size of items that share a key.
  if (itemsOf(schema, keys, list).size < list.length) return never;
  return listMatcher(list.map((item) => itemMatcher(keys, keysOf(keys, item), matcherOf(itemSchema(schema), item))));
}

const keysOf = (keys: readonly string[], item: Json): readonly (Json | undefined)[] =>
  (isObject(item) ? keys.map((key) => ownOf(item, key)) : [item]).map((key) =>
    typeof key === 'string' ? ownText(key) : key,
  );

const never: Matcher = () => false;

const leafMatcher =
  (schema: Schema): Matcher =>
  (value) =>
    isLeaf(schema, value);

const mapMatcher =
  (names: readonly string[], fields: readonly Matcher[]): Matcher =>
  (value) => {
    if (!isObject(value)) return false;
    let i = 0;
    for (const name in value) {
      const inner = value[name];
      if (inner === undefined) continue;
      if (name !== names[i] || !fields[i++]?.(inner)) return false;
    }
    return i === names.length;
  };

const listMatcher =
  (items: readonly Matcher[]): Matcher =>
  (value) =>
    isArray(value) && value.length === items.length && items.every((matches, i) => matches(value[i] as Json));

/** Without `keys` the list is a set, whose items are their own keys. */
function itemMatcher(keys: readonly string[], values: readonly (Json | undefined)[], inner: Matcher): Matcher {
  if (values.some((value) => isObject(value) || isArray(value))) return never;
  if (keys.length === 0) return (item) => Object.is(item, values[0]);
  return (item) => isObject(item) && keys.every((key, i) => Object.is(ownOf(item, key), values[i])) && inner(item);
}
