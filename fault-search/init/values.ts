import { isDeepStrictEqual } from 'node:util';
import { isList, isObject, type Json, type JsonObject, type Path, textAt, valueAt } from '../state/entry.ts';

/** Returns a copy with another value at a path. `undefined` removes the field. */
export function withValue(target: Json | undefined, [key, ...rest]: Path, value: Json | undefined): Json | undefined {
  if (key === undefined) return value;
  const inner = withValue(valueAt(target, key), rest, value);
  if (isList(target)) return target.toSpliced(Number(key), 1, ...(inner === undefined ? [] : [inner]));
  if (inner !== undefined) return { ...(isObject(target) && target), [key]: inner };
  return isObject(target) ? Object.fromEntries(Object.entries(target).filter(([name]) => name !== key)) : target;
}

/** Returns the merge patch that turns one value into another. */
export function patchBetween(from: Json | undefined, to: Json | undefined): Json {
  if (!isObject(from) || !isObject(to)) return to ?? null;
  const keys = [...new Set([...Object.keys(from), ...Object.keys(to)])];
  return Object.fromEntries(
    keys.flatMap((key) => (isDeepStrictEqual(from[key], to[key]) ? [] : [[key, patchBetween(from[key], to[key])]])),
  );
}

/** Returns the names of an object's fields; none for any other value. */
export const keysOf = (value: Json | undefined): readonly string[] => (isObject(value) ? Object.keys(value) : []);

/** Returns the items of a list; none for any other value. */
export const itemsOf = (value: Json | undefined): readonly Json[] => (isList(value) ? value : []);

/** Returns the schema of a field or an item. */
export const schemaOf = (schema: Json | undefined, key: string): Json | undefined =>
  valueAt(schema, 'properties', key) ?? valueAt(schema, 'additionalProperties') ?? valueAt(schema, 'items');

/** Builds a value that a schema allows. An object gets its required fields, and with `hasTexts` also its strings. */
export function valueFor(schema: Json | undefined, path: Path, { hasTexts = false } = {}): Json {
  const type = textAt(schema, 'type');
  const given = valueAt(schema, 'example') ?? valueAt(schema, 'default') ?? valueAt(schema, 'enum', '0');
  if (type === 'object') return objectFor(schema, path, { hasTexts, given });
  if (given !== undefined) return given;
  if (type === 'boolean') return true;
  if (type === 'array') {
    const item = valueFor(valueAt(schema, 'items'), [...path, '0'], { hasTexts });
    return Array.from({ length: Number(valueAt(schema, 'minItems')) || 1 }, () => item);
  }
  if (type === 'string' || valueAt(schema, 'pattern') !== undefined) return textFor(schema, path);
  const usual = /port$/i.test(path.at(-1) ?? '') ? 8080 : 1;
  return Math.min(
    Math.max(usual, Number(valueAt(schema, 'minimum') ?? 0)),
    Number(valueAt(schema, 'maximum') ?? usual * 1e6),
  );
}

function objectFor(
  schema: Json | undefined,
  path: Path,
  { hasTexts, given }: { readonly hasTexts: boolean; readonly given: Json | undefined },
): JsonObject {
  const required = itemsOf(valueAt(schema, 'required')).map(String);
  const isText = (key: string): boolean => textAt(schema, 'properties', key, 'type') === 'string';
  const optional = keysOf(valueAt(schema, 'properties')).filter((key) => hasTexts && isText(key));
  const entry = valueAt(schema, 'additionalProperties');
  const isQuantities = valueAt(entry, 'x-kubernetes-int-or-string') === true;
  const resource = /volume|claim|storage|persist/i.test(path.join()) ? 'storage' : 'memory';
  const keys = isObject(entry) ? [isQuantities ? resource : 'example'] : [...required, ...optional];
  const switches = keysOf(valueAt(schema, 'properties')).filter(
    (key) => /^enabled?$/.test(key) && textAt(schema, 'properties', key, 'type') === 'boolean',
  );
  return {
    ...Object.fromEntries(keys.map((key) => [key, valueFor(schemaOf(schema, key), [...path, key], { hasTexts })])),
    ...(isObject(given) && given),
    ...Object.fromEntries(switches.map((key) => [key, true])),
  };
}

/** Texts by the name or format of their field. */
const TEXTS: readonly (readonly [RegExp, string])[] = [
  [/(?:storage|memory|size|capacity|limit)$/i, '1Gi'],
  [/(?:duration|interval|timeout|period|ttl)$/i, '1m'],
  [/(?:schedule|cron)$/i, '0 0 1 1 *'],
  [/(?:url|uri|endpoint)$/i, 'https://example.invalid'],
  [/(?:host|hostname|domain)$/i, 'example.invalid'],
  [/(?:path|dir)$/i, '/example'],
  [/version$/i, '1.0.0'],
  [/date-time$/, '2030-01-01T00:00:00Z'],
  [/^operator$/, 'Exists'],
  [/(?:)/, 'example'],
  [/(?:)/, '1'],
];

function textFor(schema: Json | undefined, path: Path): string {
  const name = textAt(schema, 'format') || (path.findLast((key) => !/^\d+$/.test(key)) ?? '');
  const texts = [...TEXTS.filter(([pattern]) => pattern.test(name)), ...TEXTS].map(([, text]) => text);
  try {
    const pattern = new RegExp(textAt(schema, 'pattern'));
    return texts.find((text) => pattern.test(text)) ?? 'example';
  } catch {
    // Go's expressions have syntax that JavaScript's lack.
    return texts[0] ?? 'example';
  }
}
