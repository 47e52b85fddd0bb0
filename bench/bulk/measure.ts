import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { countText, type Run } from '../headline/results.ts';
import { sidesAgainst, withSides } from '../servers.ts';
import { KEEP_ALIVE } from '../workloads.ts';
import { OPERATIONS, putAll, putLargeValues } from './operations.ts';
import { type Rounds, recordRow, SETTLE_MS, SIZES } from './rows.ts';

const LARGE_PUTS = 1000;
const RENEWERS = { connections: 10, clients: 100 };

/** Measures work on all keys of a store, large puts, and renewals of leases. */
export function measureBulk(run: Run): Promise<void> {
  return withSides({ sides: sidesAgainst('etcd'), members: 1 }, async (sides) => {
    for (const keys of SIZES) await measureOperations({ run, sides }, run.scaled(keys));
    await measureRates({ run, sides });
  });
}

async function measureOperations(rounds: Rounds, keys: number): Promise<void> {
  for (const { urls } of rounds.sides) await putAll({ url: urls[0] ?? '', keys });
  for (const { name, refills, run } of OPERATIONS) {
    await recordRow(rounds, { name: `${countText(keys)} keys: ${name}`, unit: 'ms' }, async (url) => {
      if (refills) await putAll({ url, keys });
      await pause(SETTLE_MS);
      const startMs = performance.now();
      const check = await run({ url, keys });
      const durationMs = performance.now() - startMs;
      check?.();
      return durationMs;
    });
  }
}

async function measureRates(rounds: Rounds): Promise<void> {
  const { scaled } = rounds.run;
  await recordRow(rounds, { name: 'puts of 100 KB, 16 clients', unit: '/s' }, async (url) => {
    await pause(SETTLE_MS);
    const startMs = performance.now();
    await putLargeValues(url, scaled(LARGE_PUTS));
    return (1000 * scaled(LARGE_PUTS)) / (performance.now() - startMs);
  });
  await recordRow(rounds, { name: `renewals of leases, ${RENEWERS.clients} clients`, unit: '/s' }, async (url) => {
    await pause(SETTLE_MS);
    const { errors, perSecond } = await KEEP_ALIVE.run([url], RENEWERS, scaled(2));
    assert.equal(errors, 0);
    return perSecond;
  });
}
