import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BoundedMap } from '../../base/bounded-map.ts';
import { dataBytes, ownData } from '../../base/own-text.ts';
import { collectGarbage } from '../../io/node/memory.ts';

const present = (map: BoundedMap<number>, keys: string): string =>
  [...keys].filter((key) => map.get(key) !== undefined).join('');

test('evicts the least recently used entries', () => {
  for (const map of [
    new BoundedMap<number>(3_500, { maxEntryBytes: 2_000 }),
    new BoundedMap<number>(1e6, { maxEntries: 3 }),
  ]) {
    for (const key of 'abcc') map.adopt(key, 0, 1_000);
    map.get('a');
    map.adopt('d', 0, 1_000);
    assert.equal(present(map, 'abcd'), 'acd');
    map.delete('c');
    map.adopt('e', 0, 1_000);
    assert.equal(present(map, 'abcde'), 'ade');
    map.clear();
    for (const key of 'bcd') map.adopt(key, 0, 1_000);
    assert.equal(present(map, 'abcde'), 'bcd');
  }
});

test('does not store a large entry, and drops the value that it replaces', () => {
  const map = new BoundedMap<string>(8_000);
  for (const key of 'ab') map.set(key, 'small');
  const large = 'x'.repeat(1_000);
  map.set('a', large);
  assert.equal(
    map.derive('c', () => large),
    large,
  );
  assert.deepEqual(
    [...'abc'].map((key) => map.get(key)),
    [undefined, 'small', undefined],
  );
});

test('copies data exactly', () => {
  const data: Record<string, readonly (string | number | null)[]> = JSON.parse(
    '{"__proto__":["😀 a text that is long enough",1,null]}',
  );
  assert.deepEqual(ownData(data), data);
  assert.ok(dataBytes(data) > JSON.stringify(data).length);
});

test('keeps no text alive from which a key or a value was cut', () => {
  const map = new BoundedMap<{ readonly parts: readonly string[] }>(1e6);
  const cut = (i: number): string => `${i} `.padEnd(1e6, 'x').slice(0, 40);
  collectGarbage();
  const before = process.memoryUsage().heapUsed;
  for (let i = 0; i < 90; i += 3) {
    map.set(cut(i), { parts: [cut(i)] });
    map.derive(cut(i + 1), (key) => ({ parts: [key.slice(1)] }));
    map.adopt(cut(i + 2), { parts: [] }, 0);
  }
  collectGarbage();
  assert.ok(process.memoryUsage().heapUsed - before < 1e7);
  assert.deepEqual(map.get(cut(0)), { parts: [cut(0)] });
});
