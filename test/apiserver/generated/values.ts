import { isArray, isObject, type Json, type JsonObject } from '../../../apiserver/scheme/json.ts';
import { shapeOf } from '../../../apiserver/scheme/schema.ts';
import type { Prng } from '../../../base/prng.ts';
import { type Link, linksOf, stepsIn, valueAt } from './paths.ts';

const ODD_TEXTS = [
  ...['Not Valid!', 'UPPER', 'a.b', 'a.', '-a', 'a_b', 'a/b', '/a', '../a', 'a/b/c', '*', '*.a.io', ' a ', '0', '1a'],
  ...['ünï', 'a%b', '.', 'a\nb', 'example.com/a', 'kubernetes.io/a', '192.0.2.1', '192.0.2.0/24', '2001:db8::1'],
];
const ODD_KEYS = [
  '',
  'Not Valid!',
  'a/b/c',
  'example.com/a',
  'kubernetes.io/a',
  'k'.repeat(254),
  'cpu',
  'hugepages-2Mi',
];
const MAX_SAMPLE_BYTES = 1500;

/** The values that fields have in valid objects, by the field's id. */
export class Samples {
  readonly #values = new Map<string, Map<string, Json>>();

  learn(value: Json, link: Pick<Link, 'schema' | 'id'>): void {
    const text = JSON.stringify(value);
    if (text.length < MAX_SAMPLE_BYTES && value !== null)
      this.#values.set(link.id, (this.#values.get(link.id) ?? new Map<string, Json>()).set(text, value));
    for (const inner of linksOf(link))
      for (const step of stepsIn(value, inner)) this.learn(valueAt(value, [step]) ?? null, inner);
  }

  /** Returns a value that is probably valid. `fullness` is the chance that an optional field of an object is set. */
  plausible(link: Link, random: Prng, fullness = 0): Json {
    const seen = [...(this.#values.get(link.id)?.values() ?? [])];
    if (seen.length > 0 && fullness === 0) return random.pick(seen);
    const scalars = scalarsOf(link);
    if (scalars !== undefined) return random.pick(seen.length > 0 ? seen : scalars);
    const shape = shapeOf(link.schema);
    const object: JsonObject = {};
    for (const inner of linksOf(link)) {
      if (inner.name === '[]') return [this.plausible(inner, random, fullness)];
      if (inner.name === '{}') return { [keyOf(inner)]: this.plausible(inner, random, fullness) };
      if (shape.required?.includes(inner.name) || random.chance(fullness))
        object[inner.name] = this.plausible(inner, random, fullness / 3);
    }
    return object;
  }
}

/** Returns a valid key for a map with such values. */
export const keyOf = ({ schema }: Link): string => (schema.proto?.type === 'quantity' ? 'memory' : 'key');

type ValueType = 'quantity' | 'int-or-string' | 'time' | 'bytes' | 'text' | 'number' | 'boolean' | 'list' | 'object';

export function typeOf({ schema }: Link): ValueType {
  const { type, format, name } = shapeOf(schema);
  if (name?.endsWith('.Quantity')) return 'quantity';
  if (format === 'int-or-string') return format;
  if (format === 'date-time') return 'time';
  if (format === 'byte') return 'bytes';
  if (type === 'string') return 'text';
  if (type === 'integer' || type === 'number') return 'number';
  return type === 'boolean' ? type : type === 'array' ? 'list' : 'object';
}

function scalarsOf(link: Link): readonly Json[] | undefined {
  const isMicro = link.schema.proto?.type === 'micro-time';
  const byType: Partial<Record<ValueType, readonly Json[]>> = {
    quantity: ['1', '2Gi', '500m'],
    'int-or-string': [1, 80, '25%', 'http'],
    time: ['2020-01-02T03:04:05', '2021-06-07T08:09:10'].map((time) => `${time}${isMicro ? '.000006' : ''}Z`),
    bytes: ['YWJj'],
    text: ['alpha', 'beta'],
    number: [1, 2, 30],
    boolean: [true, false],
  };
  return link.schema.enum ?? byType[typeOf(link)];
}

interface Place {
  readonly link: Link;
  /** The value that the field has, or a plausible one. */
  readonly current: Json;
  readonly samples: Samples;
  readonly random: Prng;
}

/** The candidates of each variation, by the type of the field. A type without an entry lacks the variation. */
type Candidates = Partial<Record<ValueType | 'any', (place: Place) => readonly (Json | undefined)[]>>;

const firstOf = ({ link, current, samples, random }: Place): Json =>
  valueAt(current, [0]) ?? valueAt(samples.plausible(link, random, 0.01), [0]) ?? null;

/** Returns a copy of an item with a unique name, so that it is not a duplicate. */
function numbered(item: Json, number: number): Json {
  if (typeof item === 'string') return `${item}${number}`;
  return isObject(item) && typeof item['name'] === 'string' ? { ...item, name: `${item['name']}${number}` } : item;
}

function withOddKey({ link, current, samples, random }: Place): readonly Json[] {
  const [inner] = linksOf(link);
  const object = isObject(current) ? current : {};
  if (inner?.name !== '{}') return [{ ...object, unknownField: 1 }];
  return [{ ...object, [random.pick(ODD_KEYS)]: samples.plausible(inner, random) }];
}

const VARIATIONS: Readonly<Record<string, Candidates>> = {
  absent: { any: () => [undefined] },
  null: { any: () => [null] },
  empty: { list: () => [[]], object: () => [{}], number: () => [0], boolean: () => [false], any: () => [''] },
  zero: {
    quantity: () => ['0', 0],
    'int-or-string': () => [0, '0%', '0'],
    time: ({ link }) => [`0001-01-01T00:00:00${link.schema.proto?.type === 'micro-time' ? '.000000' : ''}Z`],
    list: ({ link }) =>
      linksOf(link).map((item) => [typeOf(item) === 'object' ? {} : typeOf(item) === 'number' ? 0 : '']),
  },
  negative: { number: () => [-1, -2147483648], quantity: () => ['-1', '-1Gi'], 'int-or-string': () => [-1, '-1%'] },
  'too long': {
    text: () => [64, 254, 317, 1100, 4100, 33000].map((length) => 'x'.repeat(length)),
    number: () => [101, 65536, 2147483647, 2147483648, Number.MAX_SAFE_INTEGER],
    quantity: () => ['9E', '1e30', '8Ei'],
    'int-or-string': () => [65536, '101%', 'x'.repeat(64)],
    list: (place) => [
      Array.from({ length: place.random.pick([9, 33, 65, 130]) }, (_, i) => numbered(firstOf(place), i)),
    ],
  },
  'wrong type': {
    text: () => [5, true, {}],
    list: () => ['text', {}],
    object: () => ['text', []],
    any: () => ['text', 1.5, []],
  },
  duplicate: { list: (place) => [[...(isArray(place.current) ? place.current : [firstOf(place)]), firstOf(place)]] },
  odd: {
    text: () => ODD_TEXTS,
    quantity: () => ['0.0001', '1500u', '1.5', '1.5Gi', '1e3', '1000m', 0.5],
    'int-or-string': () => ['Not Valid!', '5', '100%'],
    time: () => ['2020-01-02T03:04:05+02:00', '2020-01-02T03:04:05.678901Z', '2999-01-02T03:04:05Z'],
    object: withOddKey,
  },
  other: { any: ({ link, samples, random }) => [samples.plausible(link, random)] },
  declared: {
    text: ({ link }) => scalarsOf(link) ?? [],
    boolean: () => [true],
    list: ({ link, samples, random }) => [samples.plausible(link, random, 0.5)],
    object: ({ link, samples, random }) => [samples.plausible(link, random, 0.5)],
  },
};

/** Picks a variation that the field's type has, and a value of it; undefined removes the field. */
export function vary(place: Place): { readonly variation: string; readonly value: Json | undefined } {
  const type = typeOf(place.link);
  const fitting = Object.entries(VARIATIONS).flatMap(([variation, byType]) => {
    const candidates = byType[type] ?? byType.any;
    return candidates === undefined ? [] : [{ variation, candidates }];
  });
  const { variation, candidates } = place.random.pick(fitting);
  return { variation, value: place.random.pick(candidates(place)) };
}
