import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { keyBehind } from '../../base/bytes.ts';
import type { KvClient, WatchStream } from '../../etcd-client/kv-client.ts';
import { FollowedRange } from '../../member/clients/followed-range.ts';
import { localClient } from '../../member/clients/local-client.ts';
import { storeOf } from '../../member/clients/planned-reads.ts';
import { startMember } from '../../member/member.ts';
import type { MemberEvent } from '../../member/observer.ts';
import {
  CompareTarget,
  decodeKeyValue,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  EMPTY_WATCH_CREATE_REQUEST,
  type WatchResponse,
} from '../../proto/gen/etcd.ts';
import type { Backend, BackendStore } from '../../storage/backend/backend.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { until } from '../kit/wait.ts';
import { compare, op, txn } from '../storage/machine/world.ts';
import { destroyClusters, RealCluster, realIo, runningCluster } from './kit.ts';

after(destroyClusters);

const TIMEOUT = { timeout: 60_000 };
const MIB = 2 ** 20;
const ALL = { ...EMPTY_RANGE_REQUEST, key: 'k', rangeEnd: 'l' };
const nameOf = (i: number): string => `k${String(i).padStart(4, '0')}`;
const put = (client: KvClient, i: number, fill: number, sizeBytes = 1000) =>
  client.put({ ...EMPTY_PUT_REQUEST, key: nameOf(i), value: new Uint8Array(sizeBytes).fill(fill) });
const get = (client: KvClient, i: number) => client.range({ ...EMPTY_RANGE_REQUEST, key: nameOf(i) });
const fillOf = (kv: Uint8Array | undefined): number | undefined => kv && decodeKeyValue(kv).value[0];
const times = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

/** Starts one member whose reads of revisions wait for `gate.wait`. */
async function alone(valueCacheBytes: number, memoryLimitBytes?: number) {
  const cluster = await RealCluster.create(1, { valueCacheBytes });
  const events: MemberEvent[] = [];
  const io = realIo(events);
  const gate = { wait: undefined as Promise<unknown> | undefined, reads: 0 };
  const open: BackendStore['open'] = async (path) => {
    const backend = await io.backends.open(path);
    const getMany = backend.getMany.bind(backend);
    backend.getMany = async (space, keys) => {
      gate.reads++;
      await gate.wait;
      return getMany(space, keys);
    };
    return backend;
  };
  const member = await startMember(cluster.config('m1'), {
    ...io,
    backends: { ...io.backends, open },
    ...(memoryLimitBytes && { memoryLimitBytes }),
  });
  cluster.members.set('m1', member);
  await cluster.leader();
  return { member, client: localClient(member), gate, events };
}

async function watchPrevious(client: KvClient, more: object = {}): Promise<WatchStream> {
  const stream = client.watch();
  stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: 'k', rangeEnd: 'l', prevKv: true, ...more });
  return stream;
}

/** Returns the responses up to `count` events or a cancellation. */
async function received(stream: WatchStream, count: number): Promise<readonly WatchResponse[]> {
  const all: WatchResponse[] = [];
  while (all.flatMap(({ events }) => events).length < count && !all.at(-1)?.canceled)
    all.push(...((await stream.next()) ?? []));
  return all;
}

test('a list does not displace the values in use, and a read of one key does', TIMEOUT, async () => {
  const { member, client } = await alone(20_000);
  await Promise.all(times(200, (i) => put(client, i, i)));
  const { writer } = member.replica;
  const reads = async (work: () => Promise<unknown>): Promise<number> => {
    const before = writer.readRows;
    await work();
    return writer.readRows - before;
  };
  assert.deepEqual([await reads(() => get(client, 0)), await reads(() => get(client, 0))], [1, 0]);
  assert.deepEqual(
    (await client.range(ALL)).kvs.map(fillOf),
    times(200, (i) => i),
  );
  assert.equal(await reads(() => Promise.all([get(client, 0), get(client, 199)])), 0);
  assert.equal(await reads(() => client.range({ ...ALL, keysOnly: true, sortOrder: 2, sortTarget: 3 })), 0);
  assert.equal(await reads(() => client.range({ ...ALL, key: nameOf(5), limit: 3, maxModRevision: 100 })), 3);
  assert.equal(await reads(() => client.deleteRange({ ...ALL, prevKv: false })), 0);
});

test('a read of the current state succeeds although a compaction removes its value meanwhile', TIMEOUT, async () => {
  const { member, client, gate } = await alone(0);
  await put(client, 0, 1);
  gate.wait = until(() => gate.reads > 0).then(async () => {
    gate.wait = undefined;
    await put(client, 0, 2);
    await client.compact({ revision: member.machine.revision, physical: true });
  });
  assert.deepEqual((await get(client, 0)).kvs.map(fillOf), [2]);
  assert.equal(member.fenced, undefined);
});

test('a watcher gets every previous value, also if a compaction follows each update at once', TIMEOUT, async () => {
  const { client } = await alone(0);
  await Promise.all(times(20, (i) => put(client, i, i)));
  const stream = await watchPrevious(client);
  await Promise.all(
    times(20, (i) => [put(client, i, 99), client.compact({ revision: 22 + i, physical: true })]).flat(),
  );
  const events = (await received(stream, 20)).flatMap((response) => response.events);
  assert.deepEqual(
    events.map(({ prevKv }) => fillOf(prevKv)),
    times(20, (i) => i),
  );
});

test('a later watcher gets the previous values that no one wanted at the time', TIMEOUT, async () => {
  const { client, gate } = await alone(0);
  for (let fill = 1; fill <= 5; fill++) await put(client, 0, fill);
  assert.equal(gate.reads, 0);
  const events = (await received(await watchPrevious(client, { startRevision: 2 }), 5)).flatMap((each) => each.events);
  assert.deepEqual(
    events.map(({ prevKv }) => fillOf(prevKv)),
    [undefined, 1, 2, 3, 4],
  );
});

test('no request makes a member load more than its memory', TIMEOUT, async () => {
  const { member, client } = await alone(0, 16 * MIB);
  for (let i = 0; i < 24; i++) await put(client, i, i, MIB / 2);
  const byValue = { ...ALL, limit: 1, sortOrder: 1, sortTarget: 4, keysOnly: true };
  const keepsValue = (i: number) => op.put({ ...EMPTY_PUT_REQUEST, key: nameOf(i), ignoreValue: true });
  for (const request of [
    txn([], [op.range(ALL)]),
    txn([], [op.range(byValue)]),
    txn([], [op.delete({ ...ALL, prevKv: true })]),
    txn([], times(24, keepsValue)),
    txn([compare('k', CompareTarget.VALUE, 3, { case: 'value', value: Uint8Array.of(1) }, 'l')], [keepsValue(0)]),
  ])
    await assert.rejects(client.txn(request, { memory: member.budget.claim() }), { code: 'RESPONSE_TOO_LARGE' });
  assert.equal(member.replica.writer.readRows, 0);

  const [all, plain, other] = [
    await watchPrevious(client),
    await watchPrevious(client, { prevKv: false }),
    await watchPrevious(client, { key: 'z', rangeEnd: '' }),
  ];
  await client.deleteRange({ ...ALL, prevKv: false });
  await client.put({ ...EMPTY_PUT_REQUEST, key: 'z' });
  const cancellation = (await received(all, 1)).at(-1);
  assert.match(cancellation?.cancelReason ?? '', /previous values of one revision are too large/);
  assert.equal(cancellation?.compactRevision, 27, 'clientv3 reports only a cancellation that has one');
  assert.equal((await received(plain, 24)).flatMap(({ events }) => events).length, 24);
  assert.equal((await received(other, 1)).at(-1)?.canceled, false);
  assert.ok(member.replica.writer.readRows < 16);
});

test('a page that does not fit is shortened, also at an old revision; a whole range is not', TIMEOUT, async () => {
  const { member, client } = await alone(0, 16 * MIB);
  for (let i = 0; i < 200; i++) await put(client, i, i, MIB / 16);
  const { revision: earlier } = member.machine;
  const list = async (revision: number): Promise<readonly (number | undefined)[]> => {
    const fills: (number | undefined)[] = [];
    for (let more = true; more; ) {
      const memory = member.budget.claim();
      const page = await client.range({ ...ALL, key: nameOf(fills.length), limit: 10_000, revision }, { memory });
      memory.close();
      assert.equal(page.count, 200 - fills.length);
      fills.push(...page.kvs.map(fillOf));
      ({ more } = page);
    }
    return fills;
  };
  const all = times(200, (i) => i);
  assert.deepEqual(await list(0), all);
  await assert.rejects(client.range(ALL, { memory: member.budget.claim() }), { code: 'RESPONSE_TOO_LARGE' });
  for (let i = 0; i < 200; i++) await put(client, i, 0, 1);
  assert.deepEqual(await list(earlier), all);
});

test('a lease takes no more keys than its expiry can delete', TIMEOUT, async () => {
  const { client } = await alone(0, 16 * MIB);
  const { ID: lease } = await client.leaseGrant({ ID: 0n, TTL: 600 });
  const attach = (i: number) => op.put({ ...EMPTY_PUT_REQUEST, key: nameOf(i), lease });
  for (let first = 0; first < 2800; first += 100)
    await client.txn(
      txn(
        [],
        times(100, (i) => attach(first + i)),
      ),
    );
  await assert.rejects(client.txn(txn([], [attach(2800)])), { code: 'LEASE_TOO_LARGE' });
  await assert.rejects(client.put({ ...EMPTY_PUT_REQUEST, key: 'z', lease }), { code: 'LEASE_TOO_LARGE' });
  assert.equal((await client.txn(txn([], [attach(0)]))).succeeded, true);
});

test('a memory limit that is lowered in place shrinks the cache', TIMEOUT, async () => {
  const cluster = await RealCluster.create(1);
  const io = { ...realIo(), memoryLimitBytes: 1024 * MIB, readMemoryLimit: () => 32 * MIB };
  const member = await startMember(cluster.config('m1'), io);
  cluster.members.set('m1', member);
  await cluster.leader();
  for (let i = 0; i < 40; i++) await put(localClient(member), i, i, MIB / 2);
  await until(() => member.budget.plan.limitBytes === 32 * MIB && member.machine.memory().values < 10 * MIB);
});

test('a watcher is cancelled if its previous values are within the headroom, but never fit', TIMEOUT, async () => {
  const { member, client } = await alone(0, 64 * MIB);
  for (let i = 0; i < 12; i++) await put(client, i, i, MIB / 2);
  const { header } = await client.deleteRange({ ...ALL, prevKv: false });
  let freeBytes = 6 * MIB;
  member.budget.fits = (_, bytes) => bytes <= freeBytes;
  const watchDeletion = () => watchPrevious(client, { startRevision: header?.revision });
  assert.match((await received(await watchDeletion(), 1)).at(-1)?.cancelReason ?? '', /too large/);
  assert.ok(member.replica.writer.readRows <= 4 * 12);

  const { readRows } = member.replica.writer;
  const patient = await watchDeletion();
  await until(() => member.replica.writer.readRows > readRows);
  await sleep(200);
  freeBytes = 16 * MIB;
  assert.equal((await received(patient, 12)).flatMap(({ events }) => events).length, 12);
});

test('the entries that an archiver retains take the place of cached values', TIMEOUT, async () => {
  const { member, client } = await alone(64 * MIB, 64 * MIB);
  for (let i = 0; i < 8; i++) await put(client, i, i, MIB / 2);
  assert.ok(member.machine.memory().values >= 4 * MIB);
  member.replica.follow({ applied: () => undefined, replaced: () => undefined, memoryBytes: () => 16 * MIB });
  await until(() => member.machine.memory().values < 2 * MIB);
});

test('a followed range has its values, although the cache keeps none', TIMEOUT, async () => {
  const { member, client } = await alone(0);
  const followed = new FollowedRange(storeOf(member), ALL);
  assert.deepEqual(followed.kvs, []);
  for (const fill of [1, 2]) {
    await put(client, 0, fill);
    assert.equal(followed.kvs, undefined);
    assert.deepEqual((await until(() => followed.kvs)).map(fillOf), [fill]);
  }
});

/** Three members without cached values, of which a follower has a fault in the row of the first key. */
async function damaged(fault: 'a changed bit' | 'a missing row', limits: object = {}) {
  const cluster = await RealCluster.create(3, { valueCacheBytes: 0, limits: { checkpointEveryBytes: 0, ...limits } });
  const raw = new Map<string, Backend>();
  for (const name of cluster.names) {
    const stores = new MemoryBackends();
    const open: BackendStore['open'] = async (path) => raw.set(name, await stores.open(path)).get(name) as Backend;
    cluster.backends.set(name, {
      open,
      remove: (path) => stores.remove(path),
      rename: (from, to) => stores.rename(from, to),
    });
  }
  await cluster.start();
  const leader = await cluster.leader();
  const name = cluster.names.find((each) => each !== leader) as string;
  for (let i = 0; i < 5; i++) await put(cluster.client(leader), i, i, 10_000);
  await until(() => cluster.events.get(name)?.some((event) => event.type === 'checkpointSaved' && event.revision >= 2));
  const repair = cluster.delayRepair(name);
  const [backend, key] = [raw.get(name) as Backend, encodeRevisionKey(2, 0, false)];
  const [pack] = await backend.view().scan('revision', { from: key, to: keyBehind(key), limit: 1, maxBytes: 1 });
  const value = Uint8Array.from(pack?.value ?? [], (byte, i) => (i === 5000 ? byte ^ 1 : byte));
  await backend.write([
    fault === 'a missing row' ? { op: 'delete', space: 'revision', key } : { op: 'put', space: 'revision', key, value },
  ]);
  return { cluster, leader, name, repair };
}

for (const fault of ['a changed bit', 'a missing row'] as const) {
  test(`${fault} is not served, and is repaired`, TIMEOUT, async () => {
    const { cluster, name, repair } = await damaged(fault);
    await assert.rejects(get(cluster.client(name), 0), { code: 'CORRUPT' });
    assert.notEqual(cluster.member(name).fenced, undefined);
    const client = localClient(await repair());
    assert.deepEqual((await until(() => get(client, 0).catch(() => undefined))).kvs.map(fillOf), [0]);
  });

  test(`${fault} fences a member before an entry that depends on it`, TIMEOUT, async () => {
    const { cluster, leader, name, repair } = await damaged(fault);
    const { header } = await cluster.client(leader).put({ ...EMPTY_PUT_REQUEST, key: nameOf(0), ignoreValue: true });
    await until(() => cluster.member(name).fenced);
    assert.ok(cluster.member(name).machine.revision < (header?.revision ?? 0));
    const member = await repair();
    await until(() => member.machine.revision === header?.revision);
  });
}

test('damage to a row that no one reads is found in the background', TIMEOUT, async () => {
  const { cluster, name, repair } = await damaged('a changed bit', { scrubEveryMs: 100 });
  assert.match(await until(() => cluster.member(name).fenced), /is damaged/);
  await repair();
});

test('a member that receives a snapshot has all values, whatever the caches', TIMEOUT, async () => {
  const cluster = await runningCluster(3, {
    valueCacheBytes: 3000,
    limits: { compactEveryEntries: 20, catchUpEntries: 2, followerLogBytes: 0 },
  });
  const leader = await cluster.leader();
  const name = cluster.names.find((each) => each !== leader) as string;
  await cluster.kill(name);
  await Promise.all(times(100, (i) => put(cluster.client(leader), i, i)));
  await until(() => cluster.events.get(leader)?.some(({ type }) => type === 'logCompacted'));
  await cluster.start(name);
  await until(() => cluster.events.get(name)?.some(({ type }) => type === 'snapshotInstalled'));
  assert.deepEqual(
    (await cluster.client(name).range(ALL)).kvs.map(fillOf),
    times(100, (i) => i),
  );
});
