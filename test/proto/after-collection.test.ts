import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodePutRequest, EMPTY_PUT_REQUEST, encodePutRequest } from '../../proto/gen/etcd.ts';
import { Reader } from '../../proto/reader.ts';
import { collect } from '../kit/collect.ts';
import { optimised } from '../kit/optimised.ts';

test('a full garbage collection between two messages does not deoptimise the reader', () => {
  const bytes = encodePutRequest({ ...EMPTY_PUT_REQUEST, key: 'k', lease: -1n });
  const isOptimised = optimised(Reader.prototype.tag, () => decodePutRequest(bytes));
  collect();
  assert.equal(isOptimised(), true);
});
