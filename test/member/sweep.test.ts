import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byteString, bytesOf } from '../../base/bytes.ts';
import { Prng } from '../../base/prng.ts';
import type { Clock } from '../../io/interfaces.ts';
import { Sweep } from '../../member/background/sweep.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import { forEachRow, restoreMachine } from '../../member/start/restore-machine.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';
import { packedStore } from '../../storage/backend/packed.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { deleteRange, entries, put, range, World } from '../storage/machine/world.ts';

const CLOCK: Clock = {
  nowMs: () => 0,
  wallMs: () => 0,
  turn: async () => {},
  after: (_delayMs, fire) => {
    queueMicrotask(fire);
    return () => undefined;
  },
};

/** Returns a compacted machine, and a packed backend that still has all its rows, each in a pack of its own. */
async function compacted(prng: Prng): Promise<{ readonly machine: Machine; readonly backend: Backend }> {
  const world = new World();
  for (let i = 0; i < 120; i++) {
    const key = `k${prng.between(0, 25)}`;
    if (prng.chance(0.3)) world.apply({ case: 'deleteRange', deleteRange: deleteRange(key) });
    else world.apply({ case: 'put', put: put(key, 'v'.repeat(prng.pick([10, 2000]))) });
  }
  world.apply({ case: 'compaction', compaction: { revision: world.machine.revision, physical: false } });
  const backend = await packedStore(new MemoryBackends(), assert.ifError).open('/db');
  for (const [space, rows] of world.rows)
    for (const [key, value] of entries(rows))
      await backend.write([{ op: 'put', space, key: bytesOf(key), value: bytesOf(value) }]);
  world.compactFully();
  return { machine: world.machine, backend };
}

function keysOf(machine: Machine): unknown {
  const plan = machine.range(range('\0', '\0'));
  return plan.type === 'ready' ? plan.kvs.map(byteString) : plan;
}

async function hasDeadRows(machine: Machine, backend: Backend): Promise<boolean> {
  let found = false;
  await forEachRow(backend, 'revision', (key, value) => {
    found ||= !machine.isWanted(key, value);
  });
  return found;
}

test('whichever extents a sweep leaves out, and wherever it stops, no key changes or reappears', async () => {
  const outcomes = new Set<boolean>();
  for (let seed = 1; seed <= 40; seed++) {
    const prng = new Prng(seed);
    const state = await compacted(prng);
    let steps = prng.pick([Number.POSITIVE_INFINITY, prng.between(1, 150)]);
    const to = encodeRevisionKey(state.machine.revision + 1, 0, false);
    const sweep = new Sweep(state, {
      clock: CLOCK,
      to,
      sweepRows: 3,
      restShare: 0,
      isStopped: () => --steps < 0,
      onBytes: () => undefined,
    });
    const freeBytes = MEMBER_LIMITS.leastSweepBytes + prng.pick([1000, 7000, 100_000]);
    const neededBytes = await sweep.byExtents({ freeBytes: async () => freeBytes, withoutWrites: (work) => work() });
    const { machine } = await restoreMachine(state.backend, {});
    assert.deepEqual(keysOf(machine), keysOf(state.machine), `seed ${seed}`);
    if (steps < 0) continue;
    outcomes.add(neededBytes === 0);
    assert.ok(neededBytes === 0 || neededBytes > freeBytes);
    assert.equal(
      machine.compactionStep(1000) && (await hasDeadRows(machine, state.backend)),
      neededBytes > 0,
      `seed ${seed}: dead rows are left`,
    );
  }
  assert.equal(outcomes.size, 2);
});
