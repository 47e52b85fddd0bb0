import { isObject, type Json, type JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { Random } from '../../../../base/random.ts';
import { rulesFor } from './rules.ts';
import { FORMATS, valueFor } from './values.ts';

export const PRESERVE = { 'x-kubernetes-preserve-unknown-fields': true };
const NAMES = ['a', 'a', 'b', 'c', 'namespace', 'x-y', '1 z'];

type Keywords = Readonly<Record<string, readonly Json[]>>;

const BOUNDS: Keywords = { minimum: [0, 1], maximum: [2, 100], exclusiveMinimum: [true], exclusiveMaximum: [true] };

/** The keywords that restrict values, by type. */
const RESTRICTIONS: Readonly<Record<string, Keywords>> = {
  string: {
    minLength: [1, 2],
    maxLength: [2, 64],
    pattern: ['^a', '^[a-z]*$'],
    enum: [['a', 'b']],
    anyOf: [[{ maxLength: 1 }, { pattern: 'c' }]],
    not: [{ enum: ['b'] }],
  },
  integer: {
    ...BOUNDS,
    multipleOf: [2],
    format: ['int32', 'int64'],
    enum: [[1, 2]],
    oneOf: [[{ minimum: 1 }, { maximum: 1 }]],
  },
  number: {
    ...BOUNDS,
    multipleOf: [0.5, 0.1],
    format: ['float', 'double'],
    allOf: [[{ minimum: 0.5 }, { maximum: 3 }]],
  },
  array: { minItems: [1, 2], maxItems: [2, 10] },
  object: {
    minProperties: [1],
    maxProperties: [2, 10],
    required: [['a']],
    oneOf: [[{ required: ['a'] }, { required: ['b'] }]],
  },
};

interface Place {
  readonly depth: number;
  /** Adds restrictions and rules to the types. */
  readonly isStrict: boolean;
}

/** Returns the structural schema of an object with fields. */
export function objectSchema(random: Random, place: Place): JsonObject {
  const names = Array.from({ length: random.between(1, 4) }, () => random.pick(NAMES));
  const properties = Object.fromEntries(names.map((name) => [name, schemaOf(random, place)]));
  return { type: 'object', properties, ...(random.chance(0.15) && PRESERVE) };
}

function schemaOf(random: Random, { depth, isStrict }: Place): JsonObject {
  const schema =
    depth > 0 && random.chance(0.7) ? containerSchema(random, { depth: depth - 1, isStrict }) : scalarSchema(random);
  if (random.chance(0.15)) schema['nullable'] = true;
  if (random.chance(0.12)) return { ...schema, default: valueFor(random, schema, 0) };
  return isStrict ? restricted(random, schema) : schema;
}

/** Returns a schema with random restrictions and rules. */
export function restricted(random: Random, schema: JsonObject): JsonObject {
  const result = { ...schema };
  for (const [keyword, values] of Object.entries(RESTRICTIONS[String(schema['type'])] ?? {}))
    if (random.chance(0.12)) result[keyword] ??= random.pick(values);
  if (schema['type'] === 'string' && random.chance(0.3)) result['format'] = random.pick(Object.keys(FORMATS));
  if (random.chance(0.4)) result['x-kubernetes-validations'] = rulesFor(random, result);
  return result;
}

function scalarSchema(random: Random): JsonObject {
  if (random.chance(0.15))
    return { ...random.pick([PRESERVE, { 'x-kubernetes-int-or-string': true }, { type: 'object' }]) };
  return { type: random.pick(['string', 'string', 'integer', 'number', 'boolean']) };
}

function containerSchema(random: Random, place: Place): JsonObject {
  const atomic = random.chance(0.2) && { 'x-kubernetes-map-type': 'atomic' };
  const bounded = (keyword: string) => place.isStrict && random.chance(0.8) && { [keyword]: random.pick([2, 5, 5]) };
  const list = (items: JsonObject): JsonObject => ({ type: 'array', items, ...bounded('maxItems') });
  return random.pick<() => JsonObject>([
    () => ({ ...objectSchema(random, place), ...atomic }),
    () => ({ ...objectSchema(random, place), ...(random.chance(0.3) && { 'x-kubernetes-embedded-resource': true }) }),
    () => ({ type: 'object', additionalProperties: schemaOf(random, place), ...atomic, ...bounded('maxProperties') }),
    () => list(schemaOf(random, place)),
    () => ({ ...list({ type: random.pick(['string', 'integer']) }), 'x-kubernetes-list-type': 'set' }),
    () => {
      const item = objectSchema(random, place);
      const keys = { name: { type: 'string' }, ...(random.chance(0.4) && { port: { type: 'integer', default: 1 } }) };
      const keyed = {
        ...item,
        ...atomic,
        properties: { ...(item['properties'] as JsonObject), ...keys },
        required: ['name'],
      };
      return {
        ...list(place.isStrict ? restricted(random, keyed) : keyed),
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': Object.keys(keys),
      };
    },
  ])();
}

/** Returns a schema and all schemas of its parts. */
export function nodesOf(schema: JsonObject): readonly JsonObject[] {
  const parts = [...Object.values(schema['properties'] ?? {}), schema['items'], schema['additionalProperties']];
  return [schema, ...parts.filter(isObject).flatMap(nodesOf)];
}

const JUNCTORS: readonly Json[] = [
  { type: 'string' },
  { properties: { other: {} } },
  { items: { maxLength: 1 } },
  { default: 1, nullable: true, description: 'a' },
  { 'x-kubernetes-validations': [{ rule: 'true' }] },
  { additionalProperties: { maxLength: 1 } },
];

/** Keywords that are wrong in most places. */
const MISTAKES: Keywords = {
  type: ['', 'null', 'text', 'object', 'array', 'string'],
  default: [1, 'a', {}, { unknown: 1 }, [], [1, 1]],
  nullable: [true],
  format: ['unknown', 'int32', 'date'],
  pattern: ['(', '(?=a)'],
  uniqueItems: [true],
  maxItems: [-1, 0, 1e9],
  maxLength: [-1, 0, 1e9],
  $ref: ['#/a'],
  items: [{}, [{ type: 'string' }], { type: 'object' }],
  additionalProperties: [true, false, {}, { type: 'string' }],
  properties: [
    { kind: { type: 'integer' } },
    { metadata: { type: 'object', properties: { labels: { type: 'object' } } } },
  ],
  patternProperties: [{ a: {} }],
  not: JUNCTORS,
  allOf: JUNCTORS.map((one) => [one]),
  anyOf: [[{ type: 'integer' }, { type: 'string' }], ...JUNCTORS.map((one) => [one])],
  'x-kubernetes-preserve-unknown-fields': [true, false],
  'x-kubernetes-embedded-resource': [true],
  'x-kubernetes-int-or-string': [true],
  'x-kubernetes-list-type': ['set', 'map', 'atomic', 'bag'],
  'x-kubernetes-list-map-keys': [['a'], ['name', 'name'], []],
  'x-kubernetes-map-type': ['atomic', 'granular', 'flat'],
  'x-kubernetes-validations': [
    [{ rule: 'self.unknown' }],
    [{ rule: '1' }],
    [{ rule: 'self == oldSelf' }],
    [{ rule: 'true', optionalOldSelf: false }],
    [{ rule: 'true', messageExpression: 'self' }],
    [{ rule: 'true', fieldPath: '.a.b' }],
    [{ rule: 'true', reason: 'Other', message: ' ' }],
    [{ rule: 'true ||\nfalse', messageExpression: "'a'" }],
    [{ rule: 'dyn(self).all(a, dyn(self).all(b, a == b))' }],
  ],
};

/** Sets a keyword that is probably wrong, somewhere in the schema. */
export function addMistake(random: Random, schema: JsonObject): void {
  const keyword = random.chance(0.25) ? 'x-kubernetes-validations' : random.pick(Object.keys(MISTAKES));
  random.pick(nodesOf(schema))[keyword] = structuredClone(random.pick(MISTAKES[keyword] ?? []));
}

/** Returns a copy in which some lists and maps are atomic. */
export function moreAtomic(random: Random, schema: JsonObject): JsonObject {
  const copy = structuredClone(schema);
  for (const node of nodesOf(copy).slice(1)) {
    if (random.chance(0.6)) continue;
    if (node['type'] === 'object') node['x-kubernetes-map-type'] = 'atomic';
    delete node['x-kubernetes-list-type'];
    delete node['x-kubernetes-list-map-keys'];
  }
  return copy;
}
