import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SlabPool } from '../../../net/http2/frame-writer.ts';
import { HTTP2_LIMITS } from '../../../net/http2/limits.ts';
import { collect } from '../../kit/collect.ts';

const { maxFreeSlabs, maxSpareSlabs } = HTTP2_LIMITS;

/** Creates a pool, and returns a function that takes `count` slabs, releases them, and returns how many were new. */
function bursts(): (count: number) => number {
  const pool = new SlabPool();
  const seen = new WeakSet<object>();
  return (count) => {
    const slabs = Array.from({ length: count }, () => pool.take());
    assert.equal(new Set(slabs).size, count);
    const made = slabs.filter((slab) => !seen.has(slab));
    for (const slab of made) seen.add(slab);
    for (const slab of slabs) pool.give(slab);
    return made.length;
  };
}

test('a second burst uses the slabs of the first, up to a bound', () => {
  const burst = bursts();
  const count = maxFreeSlabs + maxSpareSlabs + 5;
  assert.deepEqual([burst(count), burst(count)], [count, 5]);
});

test('a garbage collection frees the spare slabs, and keeps the usual ones', async () => {
  const burst = bursts();
  burst(maxFreeSlabs + 10);
  await nextTurn();
  collect();
  assert.equal(burst(maxFreeSlabs + 10), 10);
});
