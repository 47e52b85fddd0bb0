import { at, isArray, isObject, type Json, type JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { Random } from '../../../../base/random.ts';
import { TEXTS, textOf } from '../cel/texts.ts';

const ISBNS = ['0321751043', '978-0321751041', '080442957X'];

/** Samples for each format of strings. */
export const FORMATS: Readonly<Record<string, readonly string[]>> = {
  bsonobjectid: ['507f1f77bcf86cd799439011'],
  byte: TEXTS.base64,
  cidr: TEXTS.cidr,
  creditcard: ['4111 1111 1111 1111', '378282246310005'],
  date: TEXTS.date,
  'date-time': TEXTS.time,
  duration: TEXTS.duration,
  email: ['a@example.com', 'A B <a.b@c>', '"a b"@c', 'a@[10.0.0.1]', 'a@b (c)'],
  hexcolor: ['#fff', 'A0B1C2'],
  hostname: [...TEXTS.name, 'www.example.com', 'bücher.de'],
  ipv4: TEXTS.ip,
  ipv6: TEXTS.ip,
  isbn: ISBNS,
  isbn10: ISBNS,
  isbn13: ISBNS,
  'k8s-long-name': TEXTS.name,
  'k8s-short-name': TEXTS.name,
  mac: ['01:02:03:04:05:06', '01-02-03-04-05-06-07-08', '0102.0304.0506', '010203040506'],
  password: TEXTS.plain,
  rgbcolor: ['rgb(0, 128,255)'],
  ssn: ['123-45-6789'],
  uri: TEXTS.url,
  uuid: TEXTS.uuid,
  uuid3: TEXTS.uuid,
  uuid4: TEXTS.uuid,
  uuid5: TEXTS.uuid,
};

const ANY: readonly Json[] = ['a', 1, 1.5, true, {}, [], { a: 1 }, { b: { c: 2 } }, ['a'], [{ a: 1 }]];
const SCALARS: Readonly<Record<string, readonly Json[]>> = {
  string: ['a', 'a', 'b', 'abc', ''],
  integer: [0, 1, 1, 2, 2, 2 ** 31],
  number: [0, 0.3, 0.5, 2, 1000.25],
  boolean: [true, false],
};

/** Returns a value of a schema's type. `noise` is the chance of a wrong type, and scales that of nulls and duplicates. */
export function valueFor(random: Random, schema: JsonObject, noise: number): Json {
  if (random.chance(schema['nullable'] ? 0.2 : 2 * noise)) return null;
  if (random.chance(noise)) return random.pick(ANY);
  if (schema['x-kubernetes-int-or-string']) return random.pick([1, 'a']);
  if (schema['type'] === 'object') return objectFor(random, schema, noise);
  if (schema['type'] === 'array') return listFor(random, schema, noise);
  const samples = FORMATS[String(schema['format'])];
  return samples === undefined ? random.pick(SCALARS[String(schema['type'])] ?? ANY) : textOf(random, samples);
}

function objectFor(random: Random, schema: JsonObject, noise: number): JsonObject {
  const { additionalProperties: entry, properties = entry ? { a: entry, b: entry } : {}, required } = schema;
  const object: JsonObject = {};
  for (const [name, field] of Object.entries(properties as Record<string, JsonObject>))
    if (random.chance(isArray(required) && required.includes(name) ? 1 - noise : 0.65))
      object[name] = valueFor(random, field, noise);
  if (random.chance(schema['x-kubernetes-preserve-unknown-fields'] ? 0.6 : 2 * noise))
    object['unknown'] = random.pick(ANY);
  if (!schema['x-kubernetes-embedded-resource'] || random.chance(noise)) return object;
  return { ...object, apiVersion: 'v1', kind: 'Pod', metadata: random.pick([{ name: 'a' }, { labels: { a: 'b' } }]) };
}

function listFor(random: Random, schema: JsonObject, noise: number): Json[] {
  const items = Array.from({ length: random.between(0, 3) }, () =>
    valueFor(random, schema['items'] as JsonObject, noise),
  );
  if (schema['x-kubernetes-list-type'] === undefined || random.chance(10 * noise)) return items;
  return [...new Map(items.map((item) => [isObject(item) ? item['name'] : item, item])).values()];
}

/** Returns a value that keeps most parts of another. */
export function changed(random: Random, schema: Json | undefined, value: Json): Json {
  if (!isObject(schema)) return random.chance(0.3) ? random.pick(ANY) : value;
  if (random.chance(0.12)) return valueFor(random, schema, 0.02);
  if (isArray(value)) {
    const items = value.map((item) => changed(random, schema['items'], item));
    return random.chance(0.2) ? items.reverse() : items;
  }
  if (!isObject(value) || schema['x-kubernetes-embedded-resource']) return value;
  const fields = Object.entries(value).map(([name, inner = null]) => [
    name,
    changed(random, at(schema, 'properties', name) ?? schema['additionalProperties'], inner),
  ]);
  return Object.fromEntries(fields);
}
