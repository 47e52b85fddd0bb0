import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { pathsOf, pathText } from '../../../apiserver/apply/field-set.ts';
import { ItemError } from '../../../apiserver/apply/parts.ts';
import { wholeSet } from '../../../apiserver/apply/whole-set.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import type { Schema } from '../../../apiserver/scheme/schema.ts';

/** Returns a new schema each time, for which no set is remembered yet. */
const newSchema = (): Schema => ({
  type: 'object',
  properties: {
    ports: {
      type: 'array',
      listType: 'map',
      listMapKeys: ['port', 'protocol'],
      items: { type: 'object', properties: { port: {}, protocol: { default: 'TCP' }, name: {} } },
    },
    tags: { type: 'array', listType: 'set', items: {} },
    args: { type: 'array', items: {} },
    labels: { type: 'object', additionalProperties: {} },
    selector: { type: 'object', mapType: 'atomic', additionalProperties: {} },
  },
});

function pathsIn(schema: Schema, value: Json): readonly string[] | string {
  try {
    return [...pathsOf(wholeSet(schema, value))].map(pathText);
  } catch (error) {
    if (error instanceof ItemError) return error.message;
    throw error;
  }
}

// The choices are few, so that a value often differs from an earlier one in a single detail.
const optional = { requiredKeys: [] };
const map = fc.dictionary(fc.constantFrom('a', 'b'), fc.constantFrom<Json>('x', null, {}, { c: 1 }), { maxKeys: 2 });
const port = fc.record(
  { port: fc.constantFrom<Json>(1, '1'), protocol: fc.constantFrom('TCP', 'UDP'), name: fc.constant('n') },
  optional,
);
const FIELDS = {
  ports: fc.array(fc.oneof({ weight: 9, arbitrary: port }, fc.constant(null)), { maxLength: 2 }),
  tags: fc.array(fc.constantFrom<Json>('a', 'b', 1, null), { maxLength: 2 }),
  args: fc.oneof(fc.array(fc.constant('a'), { maxLength: 2 }), map),
  labels: fc.option(map),
  selector: map,
};

describe('the set of an added value', () => {
  it('is reused for a value with the same names and keys', () => {
    const schema = newSchema();
    const first = wholeSet(schema, { ports: [{ port: 1, name: 'a' }], args: ['a'] });
    assert.deepEqual([...pathsOf(first)].map(pathText), [
      '.args',
      '.ports',
      '.ports[port=1,protocol="TCP"]',
      '.ports[port=1,protocol="TCP"].name',
      '.ports[port=1,protocol="TCP"].port',
    ]);
    assert.equal(wholeSet(schema, { ports: [{ port: 1, name: 'b' }], args: ['b', 'c'] }), first);
  });

  it('does not follow later changes of the value that it was made from', () => {
    const [schema, item] = [newSchema(), { port: 1 }];
    const value = { ports: [item] };
    wholeSet(schema, value);
    item.port = 2;
    assert.deepEqual(pathsIn(schema, value), pathsIn(newSchema(), value));
  });

  for (const [name, field] of Object.entries(FIELDS))
    it(`does not depend on earlier values of ${name}`, () => {
      const value = fc.record({ [name]: field as fc.Arbitrary<Json>, other: fc.constant(1) }, optional);
      fc.assert(
        fc.property(fc.array(value, { minLength: 10, maxLength: 20 }), (values) => {
          const schema = newSchema();
          for (const one of values as Json[]) assert.deepEqual(pathsIn(schema, one), pathsIn(newSchema(), one));
        }),
        { numRuns: 100 },
      );
    });
});
