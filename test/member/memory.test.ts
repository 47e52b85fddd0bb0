import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { after, type TestContext, test } from 'node:test';
import { Registry } from 'prom-client';
import { WebSocket } from 'ws';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { publicClient } from '../../member/clients/local-client.ts';
import { startMember } from '../../member/member.ts';
import type { MemberEvent } from '../../member/observer.ts';
import {
  AlarmType,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  EMPTY_WATCH_CREATE_REQUEST,
  KVService,
  WatchService,
} from '../../proto/gen/etcd.ts';
import { serveEtcd } from '../../rpc/server.ts';
import { until } from '../kit/wait.ts';
import { framed, RawGrpc, resultOf } from '../rpc/raw-grpc.ts';
import { b64, exchange } from '../rpc/raw-http.ts';
import { destroyClusters, RealCluster, realIo } from './kit.ts';

after(destroyClusters);

const TIMEOUT = { timeout: 120_000 };
const MIB = 2 ** 20;
const ALL = { ...EMPTY_RANGE_REQUEST, key: 'k', rangeEnd: 'l' };

async function limitedMember(limitBytes: number) {
  const cluster = await RealCluster.create(1, { limits: { spaceCheckMs: 20, clearAlarmMs: 0 } });
  const events: MemberEvent[] = [];
  const member = await startMember(cluster.config('m1'), { ...realIo(events), memoryLimitBytes: limitBytes });
  cluster.members.set('m1', member);
  const client = publicClient(member);
  const put = (key: string, size = 0) => client.put({ ...EMPTY_PUT_REQUEST, key, value: new Uint8Array(size) });
  const causes = () =>
    events.flatMap((event) => ('advice' in event && 'cause' in event ? [`${event.type} ${event.cause}`] : []));
  const isFull = () => member.machine.alarms(AlarmType.NOSPACE).length > 0;
  return { cluster, member, client, put, causes, isFull };
}

/** Creates keys with empty values. */
async function putKeys(client: KvClient, prefix: string, count: number): Promise<void> {
  for (let i = 0; i < count; i += 100) {
    const puts = Array.from({ length: 100 }, (_, k) => ({ ...EMPTY_PUT_REQUEST, key: `${prefix}${i + k}` }));
    const success = puts.map((requestPut) => ({ request: { case: 'requestPut', requestPut } }) as const);
    await client.txn({ compare: [], success, failure: [] });
  }
}

/** Repeats a write until the store is full, and returns how many succeeded. */
async function fill(write: (i: number) => Promise<unknown>): Promise<number> {
  for (let i = 0; i < 1000; i++) {
    const error = await write(i).then(
      () => undefined,
      (failure) => failure,
    );
    if (error === undefined) continue;
    assert.equal(error.code, 'NO_SPACE');
    return i;
  }
  return assert.fail('the store never became full');
}

test('deleted keys stop writes at the limit, and a compaction returns their memory', TIMEOUT, async () => {
  const { member, client, put, causes, isFull } = await limitedMember(2 * MIB);
  const count = await fill(async (i) => {
    await put(`k${i}`.padEnd(32_000, '.'));
    await client.deleteRange({ ...ALL, prevKv: false });
  });
  assert.ok(count >= 25 && count <= 28, `${count} keys of 32 KiB in 880 KiB`);
  assert.deepEqual([...new Set(causes())], ['memoryLow history', 'shortage history']);
  await client.compact({ revision: member.machine.revision, physical: true });
  await until(() => !isFull() && member.machine.memory().spare < 32_000);
  assert.ok(member.machine.memory().history < 64_000);
  await put('k');
  member.check();
});

test('leases and roles count', TIMEOUT, async () => {
  const { cluster, member, client, causes, isFull } = await limitedMember(200_000);
  const leases = await fill((i) => client.leaseGrant({ ID: BigInt(i + 1), TTL: 600 }));
  assert.deepEqual([leases, causes()], [108, ['memoryLow leases', 'shortage leases']]);
  await Promise.all(member.machine.leaseIds().map((ID) => client.leaseRevoke({ ID })));
  await until(() => !isFull());
  const auth = cluster.auth('m1');
  const role = (i: number): string => `r${i}`.padEnd(10_000, '.');
  assert.deepEqual([await fill((i) => auth.roleAdd({ name: role(i) })), causes().at(-1)], [5, 'shortage auth']);
  for (let i = 0; i < 5; i++) await auth.roleDelete({ role: role(i) });
  assert.deepEqual(member.machine.memory(), { keys: 0, values: 0, history: 0, leases: 0, auth: 0, spare: 0 });
});

test('large deletions in one batch are applied in separate turns', TIMEOUT, async () => {
  const { member, client } = await limitedMember(1024 * MIB);
  for (const prefix of ['a', 'b']) await putKeys(client, prefix, 2100);
  const revisions = ['a', 'b'].map(async (key) => {
    const { header } = await client.deleteRange({ key, rangeEnd: `${key}~`, prevKv: false });
    return member.machine.revision - (header?.revision ?? 0);
  });
  assert.deepEqual(await Promise.all(revisions), [0, 0], 'each is answered before the next is applied');
});

test('watchers that do not fit are rejected, and cancelled ones free their memory', TIMEOUT, async () => {
  const { member, client } = await limitedMember(200_000);
  const stream = client.watch();
  for (let i = 0; i < 100; i++) stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: 'k' });
  const responses = [];
  while (responses.length < 100) responses.push(...((await stream.next()) ?? []));
  assert.equal(responses[0]?.canceled, false);
  assert.match(responses.at(-1)?.cancelReason ?? '', /ResourceExhausted desc = etcdserver: too many requests/);
  stream.close();
  await until(() => member.budget.used.connections === 0);
});

/** Serves 5 MB from a member with room for three lists of it. */
async function servedMember(t: TestContext) {
  const limited = await limitedMember(40 * MIB);
  for (let i = 0; i < 5; i++) await limited.put(`k${i}`, 1_000_000);
  const { budget } = limited.member;
  const logger = { info: () => undefined, warn: () => undefined, error: (fields: object) => assert.ifError(fields) };
  const listenUrls = ['http://127.0.0.1:0'];
  const server = await serveEtcd({ kv: limited.client, budget, listenUrls, logger, registry: new Registry() });
  const url = server.urls[0] ?? '';
  const grpc = new RawGrpc(url);
  t.after(() => {
    grpc.session.destroy();
    return server.close();
  });
  const send = (path: string, message: Uint8Array) =>
    grpc
      .open(path)
      .on('error', () => undefined)
      .end(framed(message));
  const list = (range = ALL) => send(KVService.Range.path, KVService.Range.encodeRequest(range));
  const isIdle = () => budget.used.requests + budget.used.responses === 0;
  return { ...limited, budget, url, grpc, send, list, isIdle };
}

test('unread lists are cut off for a client that reads, and no call leaves a claim behind', TIMEOUT, async (t) => {
  const { budget, url, grpc, list, isIdle } = await servedMember(t);
  const unread = [list(), list(), list()];
  // The claimed bytes also rise while a list is being read, and the next call could overtake such a list.
  let begun = 0;
  for (const stream of unread) stream.once('response', () => begun++);
  await until(() => begun === unread.length || budget.counts.cutOff > 0);
  const json = await exchange(`${url}/v3/kv/range`, {
    method: 'POST',
    body: JSON.stringify({ key: b64('k'), range_end: b64('l') }),
  });
  assert.deepEqual(
    JSON.parse(json.body).kvs.map(
      ({ value }: { value: string }) => value === Buffer.alloc(1_000_000).toString('base64'),
    ),
    [true, true, true, true, true],
  );
  assert.ok(budget.counts.cutOff > 0);
  for (const stream of unread) stream.destroy();
  await until(isIdle);

  const partial = grpc.open(KVService.Put.path).on('error', () => undefined);
  partial.write(framed(new Uint8Array(100_000)).subarray(0, 1000));
  const upload = request(`${url}/v3/kv/put`, { method: 'POST', headers: { 'content-length': 100_000 } });
  upload.on('error', () => undefined).write('{');
  await until(() => budget.used.requests > 600_000);
  upload.destroy();
  grpc.session.destroy();
  await until(isIdle);
});

test(
  'a read or a watch that finds no memory fails with the status after which clients try again',
  TIMEOUT,
  async (t) => {
    const { budget, send, list } = await servedMember(t);
    await resultOf(list({ ...ALL, countOnly: true })); // connects
    budget.claim().set('requests', budget.plan.limitBytes);
    for (const stream of [list(), send(WatchService.Watch.path, new Uint8Array(0))].map(resultOf)) {
      const { code, text } = await stream;
      assert.deepEqual([code, text], [14, 'etcdserver: the member is busy; try again']);
    }
  },
);

test('a member applies a deletion that only a larger one could accept, and cancels its watchers', TIMEOUT, async () => {
  const cluster = await RealCluster.create(2, { valueCacheBytes: 0 });
  const [large, small] = await Promise.all([
    startMember(cluster.config('m1'), realIo()),
    startMember(cluster.config('m2'), { ...realIo(), memoryLimitBytes: 4 * MIB }),
  ]);
  cluster.members.set('m1', large).set('m2', small);
  const client = publicClient(large);
  await putKeys(client, 'k', 4000);
  await publicClient(small).range({ ...ALL, countOnly: true });
  const [inside, outside] = [ALL, { key: 'x', rangeEnd: '' }].map(({ key, rangeEnd }) => {
    const stream = publicClient(small).watch();
    stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key, rangeEnd, prevKv: true });
    return stream;
  });
  await Promise.all([inside?.next(), outside?.next()]);
  assert.equal((await client.deleteRange({ ...ALL, prevKv: true })).prevKvs.length, 4000);
  const revision = (await client.put({ ...EMPTY_PUT_REQUEST, key: 'x' })).header?.revision;
  const [cancelled] = (await inside?.next()) ?? [];
  assert.deepEqual([cancelled?.canceled, cancelled?.compactRevision], [true, revision]);
  assert.equal((await outside?.next())?.[0]?.events.length, 1);
  assert.ok(small.replica.writer.readRows < 10, 'it loads no previous values');
  assert.equal((await small.hashKv(0)).hash, (await large.hashKv(0)).hash);
  small.check();
});

test('a large deletion that nobody watches has no events, and a later watcher gets them', TIMEOUT, async () => {
  const { member, client } = await limitedMember(400 * MIB);
  await putKeys(client, 'k', 10_100);
  const startRevision = (await client.deleteRange({ ...ALL, prevKv: false })).header?.revision ?? 0;
  assert.equal(member.watches.hub.stats.recentBytes, 0);
  const stream = client.watch();
  stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: ALL.key, rangeEnd: ALL.rangeEnd, startRevision, prevKv: true });
  const events = [];
  while (events.length === 0) events.push(...((await stream.next()) ?? []).flatMap((response) => response.events));
  assert.equal(events.filter(({ prevKv }) => prevKv?.length).length, 10_100);
  stream.close();
});

test('a response that can never fit is rejected before anything is read or written', TIMEOUT, async (t) => {
  const { member, send, isIdle } = await servedMember(t);
  const { revision } = member.machine;
  const read = { request: { case: 'requestRange', requestRange: ALL } } as const;
  const write = { request: { case: 'requestPut', requestPut: { ...EMPTY_PUT_REQUEST, key: 'a' } } } as const;
  for (const first of [read, write]) {
    const txn = { compare: [], success: [first, read, read, read, read, read], failure: [] };
    const { code, text } = await resultOf(send(KVService.Txn.path, KVService.Txn.encodeRequest(txn)));
    assert.deepEqual(
      [code, text],
      [8, "etcdserver: the range is too large for the member's memory; read or delete it in parts"],
    );
  }
  assert.equal(member.machine.revision, revision);
  await until(isIdle);
});

test('many rejected large writes leave their connection open', TIMEOUT, async (t) => {
  const { budget, send, list } = await servedMember(t);
  const other = budget.claim();
  other.set('requests', budget.plan.limitBytes / 9 - 100_000);
  const put = KVService.Put.encodeRequest({ ...EMPTY_PUT_REQUEST, key: 'a', value: new Uint8Array(1_000_000) });
  for (let i = 0; i < 60; i++) {
    const stream = send(KVService.Put.path, put);
    const [headers] = await once(stream, 'response');
    assert.equal(headers['grpc-message'], 'etcdserver: too many requests');
    stream.destroy();
  }
  assert.equal((await resultOf(list({ ...ALL, countOnly: true }))).code, 0);
});

test('JSON that would not fit once it is parsed is rejected', TIMEOUT, async (t) => {
  const { url } = await servedMember(t);
  const statusOf = async (items: number) =>
    (await exchange(`${url}/v3/kv/txn`, { body: `{"unknown":[${'[],'.repeat(items)}0]}` })).status;
  assert.deepEqual([await statusOf(20_000), await statusOf(100_000)], [200, 429]);
});

test('a long response reaches a WebSocket as one message', TIMEOUT, async (t) => {
  const { url, isIdle } = await servedMember(t);
  const socket = new WebSocket(`${url}/v3/watch`);
  const messages: string[] = [];
  socket.on('message', (text) => messages.push(String(text)));
  await once(socket, 'open');
  socket.send(JSON.stringify({ create_request: { key: b64('k3'), start_revision: 1 } }));
  const { result } = JSON.parse(await until(() => messages[1]));
  assert.ok(result.events[0].kv.value === Buffer.alloc(1_000_000).toString('base64'));
  socket.terminate();
  await until(isIdle);
});

test('the estimate of a range covers its keys and values, and not much more', TIMEOUT, async (t) => {
  const { member, client } = await servedMember(t);
  for (const change of [
    {},
    { limit: 2 },
    { keysOnly: true },
    { countOnly: true },
    { limit: 1, sortOrder: 2, sortTarget: 3 },
    { key: 'k1', rangeEnd: '' },
  ]) {
    const requestRange = { ...ALL, ...change };
    const actual = (await client.range(requestRange)).kvs.reduce((sum, { length }) => sum + length, 0);
    // A value that is not cached counts again, for its read from the backend.
    member.machine.limitCache(0);
    const copies = requestRange.keysOnly ? 1 : 2;
    const estimate = member.machine.responseBytes({ request: { case: 'requestRange', requestRange } });
    assert.ok(
      estimate >= copies * actual && estimate < copies * actual + 2000,
      `${JSON.stringify(change)}: ${estimate} for ${actual}`,
    );
  }
});
