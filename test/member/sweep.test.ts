import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byteString, bytesOf, compareBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { Prng } from '../../base/prng.ts';
import type { Clock } from '../../io/interfaces.ts';
import { Sweep } from '../../member/background/sweep.ts';
import { type Piece, surveyExtents, worthSweeping } from '../../member/background/sweep-plan.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import { forEachRow, restoreMachine } from '../../member/start/restore-machine.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';
import { type PackedBackend, packedStore } from '../../storage/backend/packed.ts';
import type { Machine } from '../../storage/machine/machine.ts';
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
async function compacted(prng: Prng): Promise<{ readonly machine: Machine; readonly backend: PackedBackend }> {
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
    let steps = prng.pick([Number.POSITIVE_INFINITY, prng.between(1, 12)]);
    const through = state.machine.revision;
    const freeBytes = MEMBER_LIMITS.leastSweepBytes * prng.pick([1, 3]) + prng.pick([1000, 12_000, 100_000]);
    const sweep = new Sweep(state, {
      through,
      pieceBytes: prng.pick([0, 20_000]),
      freeBytes: async () => freeBytes,
      withoutWrites: (work) => work(),
      pace: async () => undefined,
      onRead: () => undefined,
      isStopped: () => --steps < 0,
    });
    const all = await surveyExtents(state, through, CLOCK);
    const extents = prng.chance(0.5) ? all : all.filter(() => prng.chance(0.7));
    const neededBytes = await sweep.run(extents);
    const { machine } = await restoreMachine(state.backend, {});
    assert.deepEqual(keysOf(machine), keysOf(state.machine), `seed ${seed}`);
    if (steps < 0 || extents !== all) continue;
    outcomes.add(neededBytes === 0);
    assert.ok(neededBytes === 0 || neededBytes > freeBytes);
    assert.equal(await hasDeadRows(state.machine, state.backend), neededBytes > 0, `seed ${seed}: dead rows are left`);
  }
  assert.equal(outcomes.size, 2);
});

test('a survey knows the dead bytes of each extent without reading it', async () => {
  const state = await compacted(new Prng(1));
  const extents = await surveyExtents(state, state.machine.revision, CLOCK);
  const expected = extents.map(() => 0);
  await forEachRow(state.backend, 'revision', (key, value) => {
    const at = extents.findIndex(({ to }) => compareBytes(key, to) < 0);
    if (key.length === 16 && !state.machine.isWanted(key, value)) expected[at] = (expected[at] ?? 0) + value.length;
  });
  assert.ok(extents.length > 5);
  assert.deepEqual(
    extents.map(({ deadBytes }) => deadBytes),
    expected,
  );
});

test('an extent is swept if a quarter of it is dead, and all are if they have many tombstones', () => {
  const MIB = 2 ** 20;
  const chosen = (...sizes: Partial<Piece>[]): readonly number[] => {
    const usual = { from: EMPTY_BYTES, to: EMPTY_BYTES, storedBytes: 20 * MIB, deadBytes: 0, tombstoneBytes: 0 };
    const extents = sizes.map((size) => ({ ...usual, hasGarbage: false, ...size }));
    return worthSweeping(extents).map((extent) => extents.indexOf(extent));
  };
  const small = { storedBytes: 1000 };
  assert.deepEqual(chosen({ deadBytes: 4 * MIB }, small, { deadBytes: 9 * MIB }, small, {}), [2, 3]);
  assert.deepEqual(chosen({ deadBytes: 7 * MIB }, { hasGarbage: true }), [1]);
  assert.deepEqual(chosen({}, {}, { tombstoneBytes: 9 * MIB }), [0, 1, 2]);
  assert.deepEqual(chosen({}, {}, {}, { tombstoneBytes: 9 * MIB }), []);
});
