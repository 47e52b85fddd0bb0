import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8Bytes } from '../../../base/bytes.ts';
import { KeySet } from '../../../storage/etcd-file/key-set.ts';

test('keys that differ in a few bytes are counted apart, and a deleted key is not counted', () => {
  const keys = new KeySet();
  const keyOf = (n: number): Uint8Array => utf8Bytes(`/registry/pods/ns-${n % 1000}/pod-${n}`);
  for (let n = 0; n < 200_000; n++) {
    keys.put(keyOf(n));
    keys.put(Uint8Array.of(0, n >> 16, n >> 8, n));
  }
  for (const n of [7, 7, 8, -1]) keys.delete(keyOf(n));
  keys.put(keyOf(8));
  assert.equal(keys.size, 399_999);
});
