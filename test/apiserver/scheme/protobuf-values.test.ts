import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeEnvelope, encodeEnvelope } from '../../../apiserver/scheme/envelope.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import type { DecodeOptions } from '../../../apiserver/scheme/protobuf-decode.ts';
import { bytes, quantity, shape, time } from '../../../apiserver/scheme/shapes.ts';

const values = shape('Values', '', {
  amount: quantity(1, ''),
  at: time(2, ''),
  data: bytes(3, '', { required: true }),
});
const decoded = (object: JsonObject, options?: DecodeOptions): JsonObject =>
  decodeEnvelope(encodeEnvelope(object, values), () => values, options).object;

for (const [field, sent, expected] of [
  ['amount', '0.5', '500m'],
  ['amount', '800Ei', '9223372036854775807'],
  ['amount', '1000E', '1e21'],
  ['at', '0001-01-01T00:00:00Z', null],
  ['data', '', ''],
] as const)
  test(`the ${field} "${sent}" in protobuf is decoded as in Go`, () => {
    assert.equal(decoded({ [field]: sent })[field], expected);
  });

test('an invalid quantity in protobuf is rejected, unless it is already stored', () => {
  for (const amount of ['much', '', '1e300']) assert.throws(() => decoded({ amount }), /quantities must match/);
  assert.equal(decoded({ amount: '1e300' }, { isStored: true })['amount'], '1e300');
});
