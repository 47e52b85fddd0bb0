import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index } from '../../base/brand.ts';
import { Prng } from '../../base/prng.ts';
import { SimDisk } from '../../chaos/sim/disk.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import { SnapshotReceiver, type SnapshotReceiverOptions } from '../../member/log/snapshot-receiver.ts';
import { SnapshotSender } from '../../member/log/snapshot-sender.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import type { Backend, BackendOp } from '../../storage/backend/backend.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import { World } from '../storage/machine/world.ts';
import { HandClock } from './hand-clock.ts';

const SNAPSHOTS = '/data/snapshots';
const CHUNK_BYTES = 500;
const FROM_START = { index: 0 as Index, offset: 0, maxBytes: CHUNK_BYTES, minIndex: 0 as Index };

/** Returns the parts of a member that snapshots need, after it has applied a lease and `puts` puts. */
async function memberWith(puts: number) {
  const disk = new SimDisk({ prng: new Prng(1) });
  const clock = new HandClock();
  const backends = await BackendDirectory.open(disk, '/data/backend', new MemoryBackends());
  const world = new World();
  const ops: BackendOp[] = [];
  const write = world.write.bind(world);
  world.write = (written) => {
    ops.push(...written);
    write(written);
  };
  if (puts > 0) world.apply({ case: 'leaseGrant', leaseGrant: { ID: 7n, TTL: 60 } });
  for (let i = 0; i < puts; i++)
    world.apply({
      case: 'put',
      put: { ...EMPTY_PUT_REQUEST, key: `k${i % 10}`, value: Buffer.alloc(50, i), lease: 7n },
    });
  await backends.backend.write(ops);
  let state: { readonly machine: Machine; readonly backend: Backend } = {
    machine: world.machine,
    backend: backends.backend,
  };
  const refused: string[] = [];
  const replica = {
    machine: world.machine,
    writer: { backend: backends.backend, size: () => backends.backend.size() },
    replace: async (load: () => Promise<typeof state>) => {
      state = await load();
    },
  } as unknown as SnapshotReceiverOptions['replica'];
  const sender = new SnapshotSender({
    clock,
    disk,
    dir: SNAPSHOTS,
    clusterId: 1n,
    budget: { passed: () => undefined },
    replica,
    isInLog: () => true,
  });
  const transfer = new SnapshotReceiver({
    clock,
    clusterId: 1n,
    backends,
    replica,
    cacheBytes: 200,
    sendingMs: 0,
    reserve: async () => undefined,
    onProgress: () => undefined,
    onRefused: ({ message }) => refused.push(message),
  });
  return { disk, clock, sender, transfer, world, refused, backend: backends.backend, machine: () => state.machine };
}

type TestMember = Awaited<ReturnType<typeof memberWith>>;

/** Sends a snapshot, in full or only `chunks` chunks, and returns the receiver's result. */
async function send(from: TestMember, to: TestMember, chunks = Number.POSITIVE_INFINITY, damage = -1) {
  let wanted = FROM_START;
  for (let i = 0; i < chunks; i++) {
    const part = await from.sender.readFor(wanted);
    assert.ok(part !== undefined);
    if (i === damage) part.data[20] = (part.data[20] ?? 0) ^ 1;
    const checked = await to.transfer.keep([part]);
    if (part.done) return checked;
    wanted = { ...wanted, index: part.meta.index, offset: part.offset + part.data.length };
  }
  return undefined;
}

test('a snapshot is installed with its machine as it was', async () => {
  const [leader, follower] = [await memberWith(100), await memberWith(0)];
  const checked = await send(leader, follower);
  assert.ok(checked?.isWhole === true);
  follower.transfer.applied((checked.meta.index - 1) as Index);
  await follower.transfer.install(checked.meta);
  const [there, here] = [leader.world.machine, follower.machine()];
  assert.deepEqual([here.applied, here.revision, here.size()], [there.applied, there.revision, there.size()]);
  assert.deepEqual(here.lease(7n), there.lease(7n));
});

test('a snapshot releases its view when it has not been read for a while', async () => {
  const leader = await memberWith(100);
  const part = await leader.sender.readFor(FROM_START);
  leader.clock.pass(MEMBER_LIMITS.snapshotIdleMs - 1);
  const next = { ...FROM_START, index: part?.meta.index ?? FROM_START.index, offset: CHUNK_BYTES };
  assert.ok((await leader.sender.readFor(next)) !== undefined);
  leader.clock.pass(MEMBER_LIMITS.snapshotIdleMs - 1);
  assert.ok((await leader.sender.readFor(next)) !== undefined);
  leader.clock.pass(MEMBER_LIMITS.snapshotIdleMs);
  assert.equal(await leader.sender.readFor(next), undefined);
  await leader.backend.unread();
  assert.ok((await leader.sender.readFor(FROM_START)) !== undefined, 'the next follower gets a new one');
  await leader.sender.close();
  assert.equal(leader.clock.timers, 0);
});

test('a snapshot that the log has overtaken is discarded, complete or not', async () => {
  const [leader, follower] = [await memberWith(100), await memberWith(0)];
  const meta = (await leader.sender.readFor(FROM_START))?.meta;
  assert.ok(meta !== undefined);
  for (const chunks of [3, Number.POSITIVE_INFINITY]) {
    await send(leader, follower, chunks);
    follower.transfer.applied(meta.index);
    await follower.transfer.keep([]); // runs after the earlier requests
    await assert.rejects(follower.transfer.install(meta), /no snapshot at index 101 has arrived/);
    const next: Parameters<SnapshotReceiver['keep']>[0][number] = {
      meta,
      offset: 3 * CHUNK_BYTES,
      data: new Uint8Array(1),
      done: false,
    };
    await follower.transfer.keep([next]);
    assert.equal((await follower.transfer.keep([{ ...next, done: true }]))?.isWhole, false);
  }
});

test('only the first fault of a damaged snapshot is reported, once', async () => {
  const [leader, follower] = [await memberWith(100), await memberWith(0)];
  assert.equal((await send(leader, follower, undefined, 1))?.isWhole, false);
  assert.equal(follower.refused.length, 1);
  assert.match(follower.refused[0] ?? '', /is damaged/);
  assert.equal((await send(leader, follower))?.isWhole, true, 'the next one counts');
});

test('a received state caches only its share of values, and counts until it is installed', async () => {
  const [leader, follower] = [await memberWith(100), await memberWith(20)];
  const checked = await send(leader, follower);
  assert.ok(checked?.isWhole === true);
  assert.ok(follower.transfer.incomingBytes > 1000);
  await follower.transfer.install(checked.meta);
  assert.equal(follower.transfer.incomingBytes, 0);
  assert.ok(follower.machine().memory().values <= 200 && follower.machine().cacheState().uncachedBytes > 0);
  const [there, here] = [leader.world.machine, follower.machine()];
  assert.deepEqual([here.applied, here.size(), here.lease(7n)], [there.applied, there.size(), there.lease(7n)]);
});
