import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bytesOf } from '../../../base/bytes.ts';
import { crc32c } from '../../../base/crc32c.ts';
import { Prng } from '../../../base/prng.ts';
import { EMPTY_PUT_REQUEST } from '../../../proto/gen/etcd.ts';
import type { Checkpoint, Machine } from '../../../storage/machine/machine.ts';
import { beginRestore } from '../../../storage/machine/restore.ts';
import { Columns, packColumns } from '../../../storage/mvcc/columns.ts';
import { MVCC_LIMITS } from '../../../storage/mvcc/limits.ts';
import { entries, range, World } from './world.ts';

/** Returns everything that a machine reports about its keys and their history. */
function observe(world: World, machine: Machine): unknown {
  const before = world.machine;
  world.machine = machine;
  try {
    const at = (revision: number): unknown => {
      const answer = world.range(range('\0', '\0', { revision }));
      if (answer.type !== 'ready') return answer.type;
      return [revision, answer.count, answer.kvs.reduce((crc, kv) => crc32c(kv, crc), 0)];
    };
    const revisions = Array.from(
      { length: machine.revision - machine.compactRevision },
      (_, i) => machine.revision - i,
    );
    return {
      size: machine.size(),
      revision: machine.revision,
      reads: revisions.map(at),
      history: machine
        .history(machine.compactRevision, machine.revision, 10_000)
        .map((row) => ({ ...row, kv: crc32c(row.kv ?? (world.fetch([row])[0] as Uint8Array)) })),
      hash: world.hashKv(),
      leases: machine.leaseIds().map((id) => machine.lease(id)),
    };
  } finally {
    world.machine = before;
  }
}

/** Overwritten, deleted, created again, several in one revision, with leases, large, and compacted. */
function lived(): World {
  const world = new World();
  world.apply({ case: 'leaseGrant', leaseGrant: { ID: 7n, TTL: 60 } });
  const put = (key: string, value: string, lease = 0n): void => {
    world.apply({
      case: 'put',
      put: { key, value: bytesOf(value), lease, prevKv: false, ignoreValue: false, ignoreLease: false },
    });
  };
  for (let i = 0; i < 300; i++) put(`k${i % 70}`, `value ${i}`, i % 9 === 0 ? 7n : 0n);
  put('large', 'x'.repeat(MVCC_LIMITS.ownSlabBytes + 1));
  world.apply({ case: 'deleteRange', deleteRange: { key: 'k1', rangeEnd: 'k2', prevKv: false } });
  world.apply({ case: 'compaction', compaction: { revision: world.machine.revision - 40, physical: false } });
  world.compactFully();
  for (let i = 0; i < 60; i++) put(`k${(i * 7) % 90}`, `later ${i}`);
  world.apply({ case: 'deleteRange', deleteRange: { key: 'k3', rangeEnd: 'k4', prevKv: false } });
  return world;
}

test('a checkpoint restores the same machine as the rows', () => {
  const world = lived();
  const fromCheckpoint = world.restoredFromCheckpoint();
  assert.deepEqual(observe(world, fromCheckpoint), observe(world, world.restored()));
  assert.deepEqual(observe(world, fromCheckpoint), observe(world, world.machine));
});

test('a checkpoint during a compaction continues it', () => {
  const world = lived();
  world.apply({ case: 'compaction', compaction: { revision: world.machine.revision - 5, physical: false } });
  assert.ok(world.machine.compactionStep(10));
  const made = world.restoredFromCheckpoint();
  world.machine = made;
  world.compactFully();
  assert.deepEqual(world.deadRows(world.restored()), [], 'no dead row is left');
  assert.deepEqual(observe(world, made), observe(world, world.restored()));
});

test('a frozen index is unaffected by later writes, compactions and repacks', () => {
  const world = new World();
  const prng = new Prng(1);
  const key = (): string =>
    `k${prng
      .between(0, 5999)
      .toString()
      .padEnd(1 + prng.between(0, 2) * 9, '-')}`;
  const change = (steps: number): void => {
    for (let i = 0; i < steps; i++) {
      const from = key();
      if (i % 400 === 0)
        world.apply({
          case: 'deleteRange',
          deleteRange: { key: from, rangeEnd: `${from.slice(0, 3)}~`, prevKv: false },
        });
      else world.apply({ case: 'put', put: { ...EMPTY_PUT_REQUEST, key: from } });
      if (i % 1500 === 0)
        world.apply({ case: 'compaction', compaction: { revision: world.machine.revision, physical: false } });
      if (!world.machine.compactionStep(5)) world.repackSome(10);
    }
  };
  const state = (machine: Machine): unknown => {
    while (machine.compactionStep(1000));
    while (machine.repackStep(1000));
    machine.check();
    const { keys, history } = machine.memory();
    const rows = machine.history(machine.compactRevision, machine.revision, 10_000).map(({ kv, ...row }) => row);
    return [machine.size(), keys, history, rows, machine.range(range('\0', '\0', { countOnly: true }))];
  };
  change(6000);
  const checkpoint = world.lazyCheckpoint();
  assert.equal(checkpoint.undoBytes(), 0);
  change(6000);
  assert.ok(checkpoint.undoBytes() > 0);
  assert.deepEqual(state(world.restoredFromCheckpoint(checkpoint)), state(world.machine));
  assert.equal(checkpoint.undoBytes(), 0);
});

interface BlocksRestore {
  readonly accepted: boolean;
  block(block: Uint8Array): void;
  finish(): void;
}

function restoreOf(world: World, of: Checkpoint): BlocksRestore {
  const restore = beginRestore();
  for (const [key, value] of entries(world.space('meta'))) restore.row('meta', bytesOf(key), bytesOf(value));
  const accepted = restore.beginBlocks(of);
  return { accepted, block: (block) => restore.block(Uint8Array.from(block)), finish: () => void restore.finish() };
}

test('a checkpoint that is ahead of the rows is ignored', () => {
  const world = lived();
  const checkpoint = world.machine.checkpoint();
  for (const other of [
    { applied: checkpoint.applied + 1 },
    { appliedTerm: checkpoint.appliedTerm + 1 },
    { compactRevision: checkpoint.compactRevision + 1 },
  ])
    assert.equal(restoreOf(world, { ...checkpoint, ...other }).accepted, false, JSON.stringify(other));
  assert.equal(restoreOf(world, checkpoint).accepted, true);
});

/** The same block with one column changed. */
function changed(block: Uint8Array, column: number, change: (bytes: Uint8Array) => Uint8Array): Uint8Array {
  const columns = Columns.open(block);
  assert.ok(columns !== undefined);
  const all = Array.from({ length: columns.count }, () => columns.bytes());
  return packColumns(all.map((bytes, i) => (i === column ? change(Uint8Array.from(bytes)) : bytes)));
}

const cutOff = (bytes: Uint8Array): Uint8Array => bytes.subarray(0, -8);
const huge = (bytes: Uint8Array): Uint8Array => bytes.fill(0xff, 0, 4);

test('an invalid block is CORRUPT', () => {
  const world = lived();
  const checkpoint = world.machine.checkpoint();
  const blocks = [...checkpoint.blocks];
  const kindOf = (head: Uint8Array): number => Columns.open(head)?.words()[0] ?? -1;
  const of = (kind: number): Uint8Array[] => blocks.filter((block) => kindOf(block) === kind);
  const [numbers, piece, changes, end] = [0, 1, 2, 3].map((kind) => of(kind)[0]);
  assert.ok(numbers && piece && changes && end);
  const keys = [numbers, ...of(1)];
  const text = (json: string) => (): Uint8Array => bytesOf(json);
  const impossible: readonly (readonly [string, readonly Uint8Array[]])[] = [
    ['nothing', [new Uint8Array(0)]],
    ['a block that is cut off', [numbers.subarray(0, -8)]],
    ['an unknown kind', [changed(numbers, 0, (bytes) => bytes.fill(7, 0, 1))]],
    ['numbers that are none', [changed(numbers, 1, text('{'))]],
    ['numbers of nothing', [changed(numbers, 1, text('{}'))]],
    ['numbers of fewer parts', [changed(numbers, 1, text('[1]'))]],
    ['numbers of another shape', [changed(numbers, 1, text('[1,2,3,4,5]')), ...of(1), end]],
    ['numbers twice', [numbers, numbers]],
    ['pieces before numbers', [piece, numbers]],
    ['a piece of an unknown part', [numbers, changed(piece, 0, (bytes) => bytes.fill(9, 4, 5))]],
    ['no pieces', [numbers, end]],
    ['a piece too few', [...keys.slice(0, -1), end]],
    ['a piece too many', [...keys, ...keys.slice(-1), end]],
    ['a piece that is cut off', [numbers, changed(piece, 1, (bytes) => bytes.subarray(0, -3)), ...keys.slice(2), end]],
    ['pieces after changes', [...keys, changes, piece]],
    ['changes of unknown keys', [...keys, changed(changes, 3, huge)]],
    ['changes out of order', [...keys, changed(changes, 1, (bytes) => bytes.fill(0x7f, 0, 8))]],
    ['details that are cut off', [...keys, changed(changes, 2, cutOff)]],
    ['the end twice', [...keys, end, end]],
  ];
  for (const [what, given] of impossible) {
    const restore = restoreOf(world, checkpoint);
    assert.throws(() => void given.map((block) => restore.block(block)), { code: 'CORRUPT' }, what);
  }
  const cut = restoreOf(world, checkpoint);
  for (const block of blocks.slice(0, -1)) cut.block(block);
  assert.throws(() => cut.finish(), { code: 'CORRUPT' });
  const whole = restoreOf(world, checkpoint);
  for (const block of blocks) whole.block(block);
  whole.finish();
});

test('a machine whose values are not loaded yet behaves as if they were', () => {
  const world = lived();
  const made = world.restoredFromCheckpoint();
  world.machine = made;
  const put = (key: string, value: string): void => {
    world.apply({
      case: 'put',
      put: { key, value: bytesOf(value), lease: 0n, prevKv: true, ignoreValue: false, ignoreLease: false },
    });
  };
  for (let i = 0; i < 300; i++) put(`k${(i * 11) % 95}`, `again ${i}`);
  world.apply({ case: 'deleteRange', deleteRange: { key: 'k5', rangeEnd: 'k6', prevKv: true } });
  world.apply({ case: 'leaseRevoke', leaseRevoke: { ID: 7n } });
  assert.deepEqual(observe(world, made), observe(world, world.restored()));
  world.apply({ case: 'compaction', compaction: { revision: made.revision - 20, physical: false } });
  world.compactFully();
  assert.deepEqual(observe(world, made), observe(world, world.restored()));
  const again = world.restoredFromCheckpoint();
  assert.ok(again !== undefined);
  assert.deepEqual(observe(world, again), observe(world, made));
});
