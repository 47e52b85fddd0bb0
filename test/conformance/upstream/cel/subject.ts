import type { Json, JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { Random } from '../../../../base/random.ts';
import { TEXTS } from './texts.ts';

/** The variable `self`, and the expressions that read its parts, by their type. */
export interface Subject {
  readonly schema: JsonObject;
  readonly self: JsonObject;
  readonly paths: ReadonlyMap<string, readonly string[]>;
}

interface Field {
  readonly type: string;
  readonly schema: JsonObject;
  readonly value: () => Json;
}

/** Returns an object with a field of each type, with random limits and values. */
export function subjectOf(random: Random): Subject {
  const fields = fieldsOf(random);
  const { schema, value } = objectOf(random, fields);
  const paths = new Map<string, string[]>();
  for (const [name, { type }] of Object.entries(fields))
    paths.set(type, [...(paths.get(type) ?? []), `self.${name.replace('-', '__dash__')}`]);
  return { schema, self: value() as JsonObject, paths };
}

function fieldsOf(random: Random): Readonly<Record<string, Field>> {
  const limit = (keyword: string): JsonObject => (random.chance(0.8) ? { [keyword]: random.between(40, 300) } : {});
  const scalar = (type: string, schema: JsonObject, values: readonly Json[]): Field => ({
    type,
    schema,
    value: () => random.pick(values),
  });
  const text = (type: string, format: string, values: readonly string[]): Field =>
    scalar(type, { type: 'string', format, ...limit('maxLength') }, values);
  const list = (item: Field, more: JsonObject = {}): Field => ({
    type: `list(${item.type})`,
    schema: { type: 'array', items: item.schema, ...limit('maxItems'), ...more },
    value: () => [...new Set(Array.from({ length: random.between(0, 4) }, item.value))],
  });
  // Go iterates over a map in a random order, on which results and costs would depend. So no map has two entries.
  const map = (item: Field): Field => ({
    type: `map(string, ${item.type})`,
    schema: { type: 'object', additionalProperties: item.schema, ...limit('maxProperties') },
    value: () => (random.chance(0.8) ? { a: item.value() } : {}),
  });
  const string = text('string', '', TEXTS.plain);
  const int = scalar('int', { type: 'integer' }, [0, 1, 2, -3, 1000]);
  const double = scalar('double', { type: 'number' }, [0.5, -2.25, 3]);
  const item = objectOf(random, { a: string, n: int, tags: list(string) });
  return {
    string,
    namespace: string,
    'a-b': scalar('string', { type: 'string', enum: ['a', 'a much longer one'] }, ['a']),
    nullable: scalar('string', { type: 'string', nullable: true }, [null, 'a']),
    int,
    double,
    bool: scalar('bool', { type: 'boolean' }, [true, false]),
    port: scalar('dyn', { 'x-kubernetes-int-or-string': true, ...limit('maxLength') }, [80, 'http']),
    bytes: text('bytes', 'byte', ['', 'YQ==', 'YWJj']),
    duration: text('duration', 'duration', ['1s', '1h30m', '1d', '3 weeks']),
    date: text('timestamp', 'date', ['2024-02-29']),
    time: text('timestamp', 'date-time', TEXTS.time.slice(0, 4)),
    strings: list(string),
    set: list(string, { 'x-kubernetes-list-type': 'set' }),
    ints: list(int),
    doubles: list(double),
    lists: list(list(string)),
    items: list(item),
    labels: map(string),
    counts: map(int),
    groups: map(list(string)),
  };
}

function objectOf(random: Random, fields: Readonly<Record<string, Field>>): Field {
  const entries = Object.entries(fields);
  return {
    type: 'Item',
    schema: {
      type: 'object',
      properties: Object.fromEntries(entries.map(([name, { schema }]) => [name, schema])),
      required: Object.keys(fields).filter(() => random.chance(0.3)),
    },
    value: () =>
      Object.fromEntries(entries.filter(() => random.chance(0.95)).map(([name, { value }]) => [name, value()])),
  };
}
