import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readJson } from '../../../apiserver/scheme/exact-json.ts';
import type { Json, JsonObject } from '../../../apiserver/scheme/json.ts';
import { parseWithFieldSets, writeWithFieldSets } from '../../../apiserver/scheme/shared-field-sets.ts';

const read = (text: string, learns = true): JsonObject =>
  parseWithFieldSets(text, readJson, { objectOf: (value: Json) => value, learns }) as JsonObject;
const setsOf = (object: JsonObject): unknown[] => {
  const { managedFields } = object['metadata'] as { managedFields: { fieldsV1: unknown }[] };
  return managedFields.map(({ fieldsV1 }) => fieldsV1);
};
const text = (name: string, set: object): string =>
  JSON.stringify({ kind: 'A', metadata: { name, managedFields: [{ manager: 'm', fieldsV1: set }] }, spec: { n: 1 } });

describe('field sets are shared', () => {
  it('by objects that are read', () => {
    const set = { 'f:a': { 'k:{"name":"}\\\\"}': { '.': {} } } };
    const [one, other] = [read(text('x', set)), read(text('y', set))];
    assert.deepEqual(setsOf(one), [set]);
    assert.equal(setsOf(one)[0], setsOf(other)[0]);
    assert.ok(Object.isFrozen(setsOf(one)[0]));
  });

  it('also when one begins like another that was just read', () => {
    const sets = [{ 'f:g': {} }, { 'f:g': {}, 'f:h': {} }, { 'f:g': { 'f:h': {} } }, {}];
    for (const set of [...sets, ...sets.toReversed()]) assert.deepEqual(setsOf(read(text('x', set))), [set]);
  });

  it('and written as they were read', () => {
    const whole = text('x', { 'f:b': { 'v:"é"': {} } });
    assert.equal(writeWithFieldSets(read(whole)), whole);
  });

  it('by bodies only when the store has them', () => {
    const set = { 'f:c': {} };
    const isFrozen = (): boolean => Object.isFrozen(setsOf(read(text('x', set), false))[0]);
    assert.equal(isFrozen(), false);
    read(text('x', set));
    assert.equal(isFrozen(), true);
  });

  it('but only in the metadata of the object', () => {
    const set = { 'f:d': {} };
    const template = { metadata: { managedFields: [{ fieldsV1: set }] } };
    const whole = JSON.stringify({ ...JSON.parse(text('x', set)), template });
    assert.deepEqual(read(whole), JSON.parse(whole));
    assert.deepEqual(read(JSON.stringify({ fieldsV1: set })), { fieldsV1: set });
  });

  it('and broken texts have the error of the whole text', () => {
    read(text('x', { 'f:e': {} }));
    const broken = `${text('x', { 'f:e': {} }).slice(0, -1)}x`;
    assert.throws(() => read(broken), SyntaxError);
    assert.throws(() => read('{"fieldsV1":{"a":"'), SyntaxError);
  });
});
