import assert from 'node:assert/strict';
import { test } from 'node:test';
import { P99, Pairs, RATE } from '../../bench/baseline/pairs.ts';

test('two builds alternate across passes, and a lower rate or a higher cost counts as worse', async () => {
  const pairs = new Pairs(1, () => undefined);
  const figures = {
    ours: { [RATE]: 89, [P99]: 20, MB: 111, ms: 50 },
    theirs: { [RATE]: 100, [P99]: 10, MB: 100, ms: 100 },
  };
  const order: string[] = [];
  for (let pass = 0; pass < 2; pass++)
    await pairs.take('put', ['ours', 'theirs'] as const, async (side) => {
      order.push(side);
      return figures[side];
    });
  assert.deepEqual(order, ['ours', 'theirs', 'theirs', 'ours']);
  const { table, worse } = pairs.report();
  assert.equal(worse, 2);
  assert.deepEqual(table.split('\n').slice(2), [
    '| put | per second | 89 | 100 | 0.89 (0.89–0.89) **worse** | 2.00 |',
    '| put | MB | 111 | 100 | 1.11 (1.11–1.11) **worse** | 2.00 |',
    '| put | ms | 50 | 100 | 0.50 (0.50–0.50) | 2.00 |',
  ]);
});
