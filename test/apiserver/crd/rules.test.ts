import assert from 'node:assert/strict';
import { test } from 'node:test';
import { definitionsOf } from '../../../apiserver/crd/definitions-of.ts';
import { settleNames } from '../../../apiserver/crd/names.ts';
import { validateCrd } from '../../../apiserver/crd/validation.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { finish } from '../../../apiserver/scheme/steps.ts';
import { object, SCHEMA, spec, validationErrors, widgetCrd } from './crds.ts';

test('CEL rules validate objects, and only their changed parts', () => {
  const rules = [
    { rule: 'self.a > 1', messageExpression: "self.a == 1 ? 'a is 1' : 'a is small'", fieldPath: '.a' },
    { rule: 'self.b == oldSelf.b', message: 'b cannot change', reason: 'FieldValueForbidden' },
    { rule: "oldSelf.hasValue() || self.b != 'x'", optionalOldSelf: true },
  ];
  const schema = object({ a: { type: 'integer' }, b: { type: 'string' } }, { 'x-kubernetes-validations': rules });
  const crd = widgetCrd(spec(schema));
  assert.deepEqual(finish(validateCrd(crd)), []);
  settleNames(crd, [], '2026-01-01T00:00:00Z');
  const judge = definitionsOf(crd)[0]?.strategy.rules;
  const wrong = (next: JsonObject, old?: JsonObject): readonly string[] =>
    (judge ? finish(judge({ spec: next }, old && { spec: old })) : []).map(
      ({ field, message }) => `${field}: ${message}`,
    );
  assert.deepEqual(wrong({ a: 2, b: 'y' }), []);
  assert.deepEqual(wrong({ a: 1, b: 'y' }), ['spec.a: Invalid value: a is 1']);
  assert.deepEqual(wrong({ a: 2, b: 'x' }), ["spec: Invalid value: failed rule: oldSelf.hasValue() || self.b != 'x'"]);
  assert.deepEqual(wrong({ a: 2, b: 'z' }, { a: 2, b: 'y' }), ['spec: Forbidden: b cannot change']);
  assert.deepEqual(wrong({ a: 1, b: 'y' }, { a: 1, b: 'y' }), []);
});

test('rules that do not compile, or may cost too much, are rejected with the CRD', () => {
  const at = `${SCHEMA}.properties[spec].x-kubernetes-validations[0]`;
  const tags: JsonObject = { type: 'array', items: { type: 'string' } };
  const wrong = (rule: JsonObject): readonly string[] =>
    validationErrors(widgetCrd(spec(object({ tags }, { 'x-kubernetes-validations': [rule] })))).map((text) =>
      text.slice(0, 120),
    );
  assert.match(wrong({ rule: 'self.a > 1' })[0] ?? '', /x-kubernetes-validations\[0\]\.rule: Invalid value/);
  assert.deepEqual(wrong({ rule: ' ' }), [`${at}.rule: Required value: rule is not specified`]);
  const costly = wrong({ rule: 'self.tags.all(a, self.tags.all(b, a != b))' });
  assert.ok(costly[0]?.startsWith(`${at}.rule: Forbidden: estimated rule cost`), costly[0]);
});

test('a stored value that rules cannot read passes them while it is unchanged', () => {
  const rules = [{ rule: 'self == oldSelf' }];
  const crd = widgetCrd(spec({ type: 'string', format: 'date-time', 'x-kubernetes-validations': rules }));
  settleNames(crd, [], '2026-01-01T00:00:00Z');
  const validate = definitionsOf(crd)[0]?.strategy.rules;
  assert.ok(validate);
  for (const value of [1, '2026-01-01t00:00:00z']) {
    assert.deepEqual(finish(validate({ spec: value, other: 1 }, { spec: value })), []);
    assert.equal(finish(validate({ spec: value }, { spec: '2027-01-01T00:00:00Z' })).length, 1);
  }
});
