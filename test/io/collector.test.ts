import assert from 'node:assert/strict';
import { test } from 'node:test';
import { growthFor } from '../../io/node/collector.ts';

test('a small heap may grow by 64 MB, a large one as V8 decides', () => {
  const growth = [4, 16, 22, 40, 64, 65, 1000].map((megabytes) => growthFor(megabytes * 1024 * 1024));
  assert.deepEqual(growth, [400, 400, 300, 175, 100, 0, 0]);
});
