import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatQuantity, parseQuantity } from '../../../apiserver/scheme/quantity.ts';

test('the canonical form of the largest quantities can be read again', () => {
  for (const text of ['1000e100', `${'9'.repeat(100)}e100`, '1e199', `${'9'.repeat(200)}.1`]) {
    const quantity = parseQuantity(text);
    assert.ok(quantity !== undefined);
    assert.equal(parseQuantity(formatQuantity(quantity))?.nanos, quantity.nanos);
  }
});
