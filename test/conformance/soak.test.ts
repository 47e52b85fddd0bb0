import assert from 'node:assert/strict';
import { test } from 'node:test';
import { soak } from './soak/run.ts';

test('the heaps and the metrics of a master do not grow with deleted objects', { timeout: 600_000 }, async (t) => {
  assert.deepEqual(await soak(48, (line) => t.diagnostic(line)), []);
});
