import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { nodeDisk } from '../../io/node/disk.ts';
import { startMember } from '../../member/member.ts';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import type { BackendStore } from '../../storage/backend/backend.ts';
import { rocksStore } from '../../storage/backend/rocks.ts';
import { until } from '../kit/wait.ts';
import { destroyClusters, RealCluster, realIo } from './kit.ts';

after(destroyClusters);

const MIB = 1024 * 1024;
const TIMEOUT = { timeout: 60_000 };
const ALL_ROWS = { limit: 1e6, maxBytes: 1e9 };

test('deleted and compacted data is removed from disk automatically, and live data is kept', {
  timeout: 60_000,
}, async () => {
  const cluster = await RealCluster.create(1, { limits: { compactEveryBytes: 8 * MIB } });
  try {
    await cluster.start();
    await cluster.leader();
    const client = cluster.client('m1');
    const backendDir = join(cluster.config('m1').dataDir, 'backend');
    for (let i = 0; i < 400; i++)
      await client.put({ ...EMPTY_PUT_REQUEST, key: `gone/${i}`, value: randomBytes(100_000) });
    await client.put({ ...EMPTY_PUT_REQUEST, key: 'kept', value: randomBytes(1000) });
    assert.ok((await client.status()).dbSize > 35 * MIB, 'it was filled');

    const { header } = await client.deleteRange({ key: 'gone/', rangeEnd: 'gone0', prevKv: false });
    assert.ok((await client.status()).dbSize > 35 * MIB, 'history keeps what was deleted');
    await client.compact({ revision: header?.revision ?? 0, physical: false });
    await until(async () => {
      const { dbSize, dbSizeInUse } = await client.status();
      return dbSize < 2 * MIB && dbSizeInUse < 2 * MIB;
    });
    await until(async () => (await bytesIn(backendDir)) < 4 * MIB);
    const { kvs } = await client.range({ ...EMPTY_RANGE_REQUEST, key: 'kept' });
    assert.ok((kvs[0]?.length ?? 0) > 1000, 'encoded: key and value');
  } finally {
    await cluster.destroy();
  }
});

test('a compaction rewrites only the files in which much is dead, also after a restart', TIMEOUT, async () => {
  const cluster = await RealCluster.create(1);
  const backendDir = join(cluster.config('m1').dataDir, 'backend');
  try {
    await cluster.start();
    await cluster.leader();
    const value = randomBytes(500_000);
    const put = (key: string) => cluster.client('m1').put({ ...EMPTY_PUT_REQUEST, key, value });
    for (let i = 0; i < 80; i++) await put(`cold/${i}`);
    for (let i = 0; i < 50; i++) await put('hot');
    await cluster.member('m1').stop();
    await cluster.start('m1');
    await cluster.leader();
    const before = await readdir(backendDir, { recursive: true });
    const { header } = await put('cold/7');
    await cluster.client('m1').compact({ revision: header?.revision ?? 0, physical: false });
    await until(async () => (await bytesIn(backendDir)) < 82 * 500_000 + 4 * MIB);
    await until(() => (cluster.events.get('m1') ?? []).some(({ type }) => type === 'storeSwept'));
    assert.ok((await bytesIn(backendDir, before)) < 10 * MIB);
  } finally {
    await cluster.destroy();
  }
});

test('a physical compaction removes all dead rows and keeps the others', TIMEOUT, async () => {
  const cluster = await RealCluster.create(1);
  try {
    await cluster.start();
    await cluster.leader();
    const client = cluster.client('m1');
    const put = (key: string) => client.put({ ...EMPTY_PUT_REQUEST, key, value: randomBytes(500) });
    for (let round = 0; round < 4; round++) {
      for (let i = 0; i < 50; i++) await put(`k${i}`);
      await client.deleteRange({ key: `k${round}`, rangeEnd: '', prevKv: false });
    }
    await put('k2'); // here again
    const { header } = await put('k9');
    const revision = header?.revision ?? 0;
    await put('k9');
    const before = await rowsIn(cluster);
    const view = cluster.member('m1').replica.writer.backend.view();
    await client.compact({ revision, physical: true });
    assert.equal((await view.scan('revision', ALL_ROWS)).length, before, 'who reads the former rows goes on');
    await view.close();
    const after = await rowsIn(cluster);
    const swept = (cluster.events.get('m1') ?? []).find(({ type }) => type === 'storeSwept');
    assert.equal(swept?.type === 'storeSwept' && swept.rows, before - after);
    assert.equal(before, 4 * 50 + 4 + 3);
    assert.equal(after, 50 - 1 + 1, 'one for each key that is there, and one for k9 at the compact revision');
    const { kvs } = await client.range({ ...EMPTY_RANGE_REQUEST, key: 'k9', revision });
    assert.ok((kvs[0]?.length ?? 0) > 500);
    await cluster.kill('m1');
    await cluster.start('m1');
    await cluster.leader();
    const { count } = await cluster.client('m1').range({ ...EMPTY_RANGE_REQUEST, key: 'k', rangeEnd: 'l' });
    assert.equal(count, 49);
    assert.equal(await rowsIn(cluster), after);
  } finally {
    await cluster.destroy();
  }
});

test('a reader blocks neither the next compaction nor a stop', { timeout: 30_000 }, async () => {
  const cluster = await RealCluster.create(1);
  try {
    await cluster.start();
    await cluster.leader();
    const client = cluster.client('m1');
    await putTimes(client, 9);
    assert.equal(await rowsIn(cluster), 9);
    const view = cluster.member('m1').replica.writer.backend.view();
    await client.compact({ revision: 5, physical: true });
    await client.compact({ revision: 10, physical: true });
    assert.equal(await rowsIn(cluster), 1);
    assert.equal((await view.scan('revision', ALL_ROWS)).length, 9);
    await cluster.member('m1').stop();
  } finally {
    await cluster.destroy();
  }
});

test('beside a writer, a nearly full disk is freed in steps that each fit', { timeout: 120_000 }, async () => {
  const cluster = await RealCluster.create(1, { limits: { minFreeDiskBytes: MIB } });
  const config = cluster.config('m1');
  const backendDir = join(config.dataDir, 'backend');
  const spareBytes = 30 * MIB;
  /** The size of the files that each reclaim has written. */
  const written: number[] = [];
  const store = watched(async (reclaim) => {
    const before = await readdir(backendDir, { recursive: true });
    await reclaim();
    written.push(await bytesIn(backendDir, before));
  });
  try {
    const io = { ...realIo(), backends: store, freeDiskBytes: async () => spareBytes };
    cluster.members.set('m1', await startMember(config, io));
    await cluster.leader();
    const client = cluster.client('m1');
    const value = randomBytes(100_000);
    for (let i = 0; i < 800; i++) await client.put({ ...EMPTY_PUT_REQUEST, key: `${i % 3}/${i}`, value });
    const { header } = await client.deleteRange({ key: '0/', rangeEnd: '00', prevKv: false });
    let isCompacted = false;
    const compaction = client.compact({ revision: header?.revision ?? 0, physical: true }).finally(() => {
      isCompacted = true;
    });
    while (!isCompacted) await client.put({ ...EMPTY_PUT_REQUEST, key: 'lease' });
    await compaction;
    assert.ok(written.length > 2 && Math.max(...written) < spareBytes, `${written}`);
    assert.ok((await bytesIn(backendDir)) < 60 * MIB);
    assert.equal((await client.range({ ...EMPTY_RANGE_REQUEST, key: '0', rangeEnd: '3', countOnly: true })).count, 533);
  } finally {
    await cluster.destroy();
  }
});

/** Each but the last becomes history. */
async function putTimes(client: ReturnType<RealCluster['client']>, times: number): Promise<void> {
  for (let i = 0; i < times; i++) await client.put({ ...EMPTY_PUT_REQUEST, key: 'k', value: randomBytes(100) });
}

/** RocksDB, whose reclaims run inside `around`. */
function watched(around: (run: () => Promise<void>) => Promise<void>): BackendStore {
  const store = rocksStore(nodeDisk);
  return {
    ...store,
    open: async (path, order) => {
      const backend = await store.open(path, order);
      const reclaim = backend.reclaim.bind(backend);
      backend.reclaim = (range) => around(() => reclaim(range));
      return backend;
    },
  };
}

/** Returns the number of revision rows in the backend of m1. */
async function rowsIn(cluster: RealCluster): Promise<number> {
  const { writer, machine } = cluster.member('m1').replica;
  await writer.reached(machine.applied);
  const view = writer.backend.view();
  const rows = await view.scan('revision', ALL_ROWS);
  await view.close();
  return rows.length;
}

/** The size of the files in the directory, apart from `except`. */
async function bytesIn(dir: string, except: readonly string[] = []): Promise<number> {
  const entries = (await readdir(dir, { recursive: true })).filter((entry) => !except.includes(entry));
  const sizes = await Promise.all(entries.map((entry) => stat(join(dir, entry)).catch(() => undefined)));
  return sizes.reduce((sum, each) => sum + (each?.isFile() ? each.size : 0), 0);
}
