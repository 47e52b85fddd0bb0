import assert from 'node:assert/strict';
import { readdir, readFile, readlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { utf8Bytes } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import type { MemberConfig } from '../../member/config.ts';
import { AlarmType, EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST, EMPTY_WATCH_CREATE_REQUEST } from '../../proto/gen/etcd.ts';
import type { Backend, BackendStore } from '../../storage/backend/backend.ts';
import { rocksStore } from '../../storage/backend/rocks.ts';
import type { StateHash } from '../../storage/machine/state-hash.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { until } from '../kit/wait.ts';
import { destroyClusters, RealCluster, runningCluster } from './kit.ts';

after(destroyClusters);

const TIMEOUT = { timeout: 60_000 };
const LIMITS = { stateHashMs: 100, compactEveryEntries: 50, catchUpEntries: 10 };

async function running(t: TestContext, config: Partial<MemberConfig> = {}): Promise<RealCluster> {
  const cluster = await RealCluster.create(3, { limits: LIMITS, ...config });
  t.after(() => cluster.destroy());
  await cluster.start();
  await cluster.leader();
  return cluster;
}

async function putAll(cluster: RealCluster, count: number, at?: string): Promise<void> {
  const name = at ?? (await cluster.leader());
  const value = utf8Bytes('x'.repeat(100));
  for (let i = 0; i < count; i++) await cluster.client(name).put({ ...EMPTY_PUT_REQUEST, key: `key${i}`, value });
}

async function assertEqual(cluster: RealCluster): Promise<void> {
  const hashes = await until(async () => {
    const revisions = cluster.names.map((name) => cluster.member(name).machine.revision);
    if (new Set(revisions).size > 1) return undefined;
    return Promise.all(cluster.names.map(async (name) => (await cluster.client(name).hashKv({ revision: 0 })).hash));
  });
  assert.equal(new Set(hashes).size, 1);
}

const accused = (cluster: RealCluster, name: string): readonly bigint[] =>
  cluster
    .member(name)
    .machine.alarms(AlarmType.CORRUPT)
    .map(({ memberID }) => memberID);

const isCorrupt = (error: unknown): boolean => error instanceof StoreError && error.code === 'CORRUPT';

/**
 * Resolves when the member's log starts after most of its backend's data, so that rows lost there are no longer in the
 * log.
 */
async function shortened(cluster: RealCluster, name: string): Promise<void> {
  await until(() => cluster.events.get(name)?.some((event) => event.type === 'logCompacted' && event.index > 140));
}

/** Resolves with the first reason for which a member could not repair itself. */
async function delayOf(cluster: RealCluster, name: string): Promise<string> {
  return (await until(() => cluster.events.get(name)?.find((event) => event.type === 'rebuildDelayed'))).reason;
}

/** The state after an error of the machine or its memory. */
function diverge(cluster: RealCluster, name: string): void {
  (cluster.member(name).machine.stateHash as StateHash).value ^= 1;
}

/** Changes one byte, after this share of its size, in every table file and log of the member's database. */
async function damageDatabase(dataDir: string, share = 1 / 3): Promise<void> {
  const backend = join(dataDir, 'backend');
  const current = (await readFile(join(backend, 'CURRENT'), 'utf8')).split(/\s/)[0] ?? '';
  const dir = join(backend, current);
  for (const name of (await readdir(dir)).filter((each) => /\.(sst|log)$/.test(each))) {
    const bytes = await readFile(join(dir, name));
    if (bytes.length === 0) continue;
    const at = Math.floor(bytes.length * share);
    bytes[at] = (bytes[at] ?? 0) ^ 0x10;
    await writeFile(join(dir, name), bytes);
  }
}

test(
  'a diverged follower fences itself while the others continue, fetches their state once it has space, and is cleared',
  TIMEOUT,
  async (t) => {
    const cluster = await running(t);
    await putAll(cluster, 20);
    await until(() => cluster.names.every((name) => cluster.member(name).machine.stateHash.decided !== undefined));
    const leader = await cluster.leader();
    const [wrong = '', other = ''] = cluster.names.filter((name) => name !== leader);
    const { id } = cluster.member(wrong);
    const repair = cluster.delayRepair(wrong);
    diverge(cluster, wrong);
    await putAll(cluster, 5);
    await until(() => cluster.member(wrong).fenced !== undefined);
    await until(() => cluster.names.every((name) => accused(cluster, name).length > 0));
    assert.deepEqual(accused(cluster, leader), [id]);
    await assert.rejects(
      cluster.client(wrong).range({ ...EMPTY_RANGE_REQUEST, key: 'key1', serializable: true }),
      isCorrupt,
    );
    await assert.rejects(cluster.client(wrong).put({ ...EMPTY_PUT_REQUEST, key: 'a' }), isCorrupt);
    assert.deepEqual((await cluster.client(wrong).status()).errors, [`memberID:${id} alarm:CORRUPT `]);
    assert.deepEqual((await cluster.client(other).status()).errors, [], 'nothing is wrong with this one');
    await putAll(cluster, 5, other);

    assert.match(await delayOf(cluster, wrong), /no space for a copy of the data: free 2\d MiB/);
    await repair();
    await until(() => cluster.names.every((name) => accused(cluster, name).length === 0));
    await putAll(cluster, 5, wrong);
    await assertEqual(cluster);
    assert.equal(cluster.member(wrong).fenced, undefined);
  },
);

test('fenced members hand the leadership to the healthy one, not to each other', TIMEOUT, async (t) => {
  const cluster = await running(t);
  const leader = await cluster.leader();
  const others = cluster.names.filter((name) => name !== leader);
  const [second = '', healthy = ''] = others.sort((a, b) => (cluster.member(a).id < cluster.member(b).id ? -1 : 1));
  const { term } = cluster.member(leader).raftStatus();
  for (const name of [second, leader]) {
    cluster.delayRepair(name);
    cluster
      .member(name)
      .replica.writer.readRevisions([{ main: 1, sub: 9 }], 0)
      .catch(() => undefined);
    await until(() => cluster.member(name).fenced !== undefined);
  }
  await until(() => cluster.member(healthy).isLeader);
  assert.ok(cluster.member(healthy).raftStatus().term <= term + 4);
});

test('a diverged leader steps down and repairs itself, not the healthy majority', TIMEOUT, async (t) => {
  const cluster = await running(t);
  await putAll(cluster, 5);
  await until(() => cluster.names.every((name) => cluster.member(name).machine.stateHash.decided !== undefined));
  const wrong = await cluster.leader();
  diverge(cluster, wrong);
  await putAll(cluster, 3).catch(() => undefined); // the leader may have fenced itself before the last one
  await until(() => cluster.events.get(wrong)?.some(({ type }) => type === 'rebuilt'));
  const next = await until(async () => {
    const leader = await cluster.leader();
    return leader === wrong ? undefined : leader;
  });
  await putAll(cluster, 5, next);
  assert.ok(cluster.events.get(wrong)?.some((event) => event.type === 'steppedDown' && event.reason === 'corrupt'));
  for (const name of cluster.names) assert.equal(cluster.member(name).fenced, undefined);
  await assertEqual(cluster);
});

test(
  'a backend that is damaged on disk is rebuilt from another member at startup; the member keeps its identity',
  TIMEOUT,
  async (t) => {
    const cluster = await running(t);
    await putAll(cluster, 200);
    const leader = await cluster.leader();
    const [name = ''] = cluster.names.filter((each) => each !== leader);
    const { id } = cluster.member(name);
    await shortened(cluster, name);
    await cluster.member(name).stop();
    cluster.members.delete(name);
    await damageDatabase(cluster.config(name).dataDir);
    await putAll(cluster, 30);
    await cluster.start(name);
    const rebuilt = cluster.events.get(name)?.find((event) => event.type === 'rebuilt');
    assert.ok(rebuilt?.type === 'rebuilt');
    assert.match(rebuilt.aside ?? '', /damaged-1$/);
    assert.equal(cluster.member(name).id, id);
    await putAll(cluster, 5, name);
    await assertEqual(cluster);
  },
);

test('a row that is corrupted under a running member is not served: the member fences itself', TIMEOUT, async (t) => {
  const cluster = await running(t, { limits: { ...LIMITS, stateHashMs: 600_000 } });
  await putAll(cluster, 3);
  const leader = await cluster.leader();
  const [name = ''] = cluster.names.filter((each) => each !== leader);
  const repair = cluster.delayRepair(name);
  const client = cluster.client(name);
  const old = cluster.member(leader).machine.revision;
  await until(() => cluster.member(name).machine.revision === old);
  await cluster.client(leader).put({ ...EMPTY_PUT_REQUEST, key: 'key2', value: utf8Bytes('new') });
  await until(() => cluster.member(name).machine.revision > old);
  const { backend } = cluster.member(name).replica.writer;
  await cluster.member(name).replica.writer.reached(cluster.member(name).machine.applied);
  const view = backend.view();
  const rows = await view.scan('revision', { limit: 1000, maxBytes: 1e9 });
  await view.close();
  // The row of the old value goes missing, as if the database had lost a block.
  const lost = rows.at(-2);
  assert.ok(lost);
  await backend.write([{ op: 'delete', space: 'revision', key: lost.key }]);
  await assert.rejects(client.range({ ...EMPTY_RANGE_REQUEST, key: 'key2', revision: old, serializable: true }));
  await until(() => cluster.member(name).fenced !== undefined);
  await until(() => accused(cluster, leader).includes(cluster.member(name).id));
  await assert.rejects(client.range({ ...EMPTY_RANGE_REQUEST, key: 'key1', serializable: true }), isCorrupt);

  await cluster.kill(name);
  await cluster.start(name);
  assert.match(cluster.member(name).fenced ?? '', /is missing|has the alarm/);
  await repair();
  assert.equal((await cluster.client(name).range({ ...EMPTY_RANGE_REQUEST, key: 'key2', revision: old })).count, 1);
  await until(async () => !(await readdir(join(cluster.config(name).dataDir, 'backend'))).includes('DAMAGED'));
});

test('a member whose RocksDB accepts no more writes repairs itself, and serves watches again', TIMEOUT, async (t) => {
  const cluster = await RealCluster.create(3, { limits: { ...LIMITS, compactEveryEntries: 10_000 } });
  t.after(() => cluster.destroy());
  const [name = '', other = ''] = cluster.names;
  const rocks = rocksStore(nodeDisk);
  const raw: Backend[] = [];
  const open: BackendStore['open'] = async (path) => raw[raw.push(await rocks.open(path)) - 1] as Backend;
  cluster.backends.set(name, { ...rocks, open });
  await cluster.start();
  await cluster.leader();
  const { writer } = cluster.member(name).replica;
  await putAll(cluster, 200, name);
  await writer.reached(cluster.member(name).machine.applied);
  await writer.sync();
  await damageDatabase(cluster.config(name).dataDir, 0);
  // The compaction of two overlapping files finds the damage, and puts RocksDB into its error state.
  const keys = [1, 10_000].map((revision) => encodeRevisionKey(revision, 0, false));
  await raw[0]?.write(
    keys.map((key) => ({ op: 'delete', space: 'revision', key })),
    { sync: true },
  );
  await assert.rejects(writer.backend.reclaim({}), { code: 'CORRUPT' });
  await assert.rejects(writer.sync(), { code: 'CORRUPT' });
  await cluster.client(other).put({ ...EMPTY_PUT_REQUEST, key: 'more' });
  const rebuilt = await until(() => cluster.events.get(name)?.find((event) => event.type === 'rebuilt'));
  assert.match(rebuilt.reason, /RocksDB/);
  const stream = cluster.client(name).watch();
  stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: 'key0' });
  assert.equal((await stream.next())?.[0]?.created, true);
  await putAll(cluster, 5, name);
  assert.equal((await stream.next())?.[0]?.events.length, 1);
  stream.close();
  await assertEqual(cluster);
  await until(async () => (await readdir(join(cluster.config(name).dataDir, 'backend'))).join() === '2,CURRENT');
  if (process.platform !== 'linux') return;
  const files = (await readdir('/proc/self/fd')).map((fd) => readlink(`/proc/self/fd/${fd}`).catch(() => ''));
  const damaged = join(cluster.config(name).dataDir, 'backend', '1');
  assert.deepEqual(
    (await Promise.all(files)).filter((path) => path.startsWith(damaged)),
    [],
    'its space is freed',
  );
});

test('the only member stays fenced, keeps its data and says why', TIMEOUT, async () => {
  const cluster = await runningCluster(1);
  const { replica, machine, config } = cluster.member('m1');
  await assert.rejects(replica.writer.readRevisions([{ main: 0, sub: 1 }], machine.compactRevision));
  assert.match(await delayOf(cluster, 'm1'), /no other member to copy from: restore a backup/);
  assert.equal(cluster.member('m1').machine, machine);
  assert.ok((await readdir(join(config.dataDir, 'backend'))).includes('1'));
});

test(
  'a damaged member cannot be repaired while all others are down: it reports that, and starts when one returns',
  TIMEOUT,
  async (t) => {
    const cluster = await running(t);
    await putAll(cluster, 200);
    for (const name of cluster.names) await shortened(cluster, name);
    for (const name of cluster.names) await cluster.member(name).stop();
    cluster.members.clear();
    const [name = '', ...others] = cluster.names;
    await damageDatabase(cluster.config(name).dataDir);
    await assert.rejects(cluster.start(name), /is damaged.*its log is intact.*Start it again once another member runs/);
    await cluster.start(...others);
    await cluster.start(name);
    await putAll(cluster, 5, name);
    await assertEqual(cluster);
  },
);
