import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { utf8Bytes } from '../../../base/bytes.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import { localClient } from '../../../member/clients/local-client.ts';
import { MEMBER_LIMITS } from '../../../member/limits.ts';
import { startMember } from '../../../member/member.ts';
import { takeDirectories } from '../../../member/start/data-directory.ts';
import { type RestoreOptions, restoreEtcdFile } from '../../../member/start/restore-etcd-file.ts';
import type { HashKVResponse } from '../../../proto/gen/etcd.ts';
import { ETCD_FILE_LIMITS } from '../../../storage/etcd-file/limits.ts';
import { etcdFileStatus } from '../../../storage/etcd-file/status.ts';
import { until } from '../../kit/wait.ts';
import { putOf, rangeOf } from '../../kit/writers.ts';
import { destroyClusters, RealCluster, realIo } from '../../member/kit.ts';
import { hashOfFile, memoryFile, temporaryDirectory } from './kit.ts';

after(destroyClusters);

/** A member with a history, its snapshot, and the result of restoring it. */

const LEASE = 0x7fff_0000_0000_0001n;
const COMPACTED = 6;

let folder: { readonly path: string; remove(): Promise<void> };
let cluster: RealCluster;
let kv: KvClient;
let file: string;
let hash: HashKVResponse;

before(async () => {
  folder = await temporaryDirectory();
  cluster = await RealCluster.create(1);
  await cluster.start();
  kv = cluster.client(await cluster.leader());
  await kv.leaseGrant({ ID: LEASE, TTL: 600 });
  for (let i = 0; i < 300; i++) await kv.put(putOf(`key/${i % 100}`, `value ${i}`));
  await kv.put({ ...putOf('attached', 'x'), lease: LEASE });
  await kv.put(putOf('long', 'x'.repeat(1_000_000)));
  await kv.deleteRange({ key: 'key/7', rangeEnd: '', prevKv: false });
  await kv.compact({ revision: COMPACTED, physical: true });
  hash = await kv.hashKv({ revision: 0 });
  file = join(folder.path, 'backup.db');
  await writeFile(file, await snapshotOf(kv));
});
after(async () => {
  await cluster?.destroy();
  await folder?.remove();
});

async function snapshotOf(store: KvClient): Promise<Buffer> {
  const blobs: Uint8Array[] = [];
  for await (const { blob } of store.snapshot()) blobs.push(blob);
  return Buffer.concat(blobs);
}

let restores = 0;

/** Restores into a new directory, starts the member, hands it to `look`. */
async function restored(options: Partial<RestoreOptions>, look: (store: KvClient) => Promise<void>): Promise<void> {
  const config = {
    ...cluster.config('m1'),
    dataDir: join(folder.path, `restored-${restores++}`),
    listenPeerAddresses: ['127.0.0.1:0'],
  };
  await restoreEtcdFile(config, realIo(), {
    path: file,
    skipHashCheck: false,
    bumpRevision: 0,
    dropAuth: false,
    ...options,
  });
  const member = await startMember(config, realIo());
  try {
    await until(() => member.isLeader);
    await look(localClient(member));
  } finally {
    await member.stop();
  }
}

test('the hash of everything is that of the file', async () => {
  const { hash: whole, header } = await kv.hash();
  assert.equal(whole, await hashOfFile(await snapshotOf(kv)));
  assert.equal(header?.revision, hash.header?.revision);
  await kv.put(putOf('key/1', 'another'));
  assert.notEqual((await kv.hash()).hash, whole);
  await writeFile(file, await snapshotOf(kv));
  hash = await kv.hashKv({ revision: 0 });
});

test('pieces are bounded, count down, and end with the digest', async () => {
  let total: number | undefined;
  let received = 0;
  const digest = createHash('sha256');
  let last: Uint8Array = new Uint8Array(0);
  for await (const { blob, remainingBytes, version, header } of kv.snapshot()) {
    assert.equal(version, '3.5.0');
    assert.equal(header, undefined);
    last = blob;
    if (remainingBytes === 0 && blob.length === 32) break;
    total ??= remainingBytes + blob.length;
    assert.ok(blob.length > 0 && blob.length <= ETCD_FILE_LIMITS.blobBytes);
    received += blob.length;
    assert.equal(remainingBytes, total - received);
    digest.update(blob);
  }
  assert.equal(received, total);
  assert.deepEqual(Buffer.from(last), digest.digest());
});

test('a snapshot is consistent despite concurrent writes, and other calls are served', async () => {
  const before = await kv.hashKv({ revision: 0 });
  const blobs: Uint8Array[] = [];
  for await (const { blob } of kv.snapshot()) {
    blobs.push(blob);
    await kv.put(putOf('meanwhile', String(blobs.length)));
  }
  const bytes = Buffer.concat(blobs);
  const status = await etcdFileStatus(memoryFile(bytes));
  assert.equal(status.revision, before.hashRevision);
});

test('only a few run at a time; an abandoned one frees its slot', async () => {
  const open = await Promise.all(
    Array.from({ length: MEMBER_LIMITS.maxEtcdSnapshots }, async () => {
      const iterator = kv.snapshot()[Symbol.asyncIterator]();
      await iterator.next();
      return iterator;
    }),
  );
  await assert.rejects(snapshotOf(kv), { code: 'TOO_MANY_REQUESTS' });
  for (const iterator of open) await iterator.return?.();
  assert.ok((await snapshotOf(kv)).length > 0);
});

test('a caller that cancels', async () => {
  const abort = new AbortController();
  const pieces = kv.snapshot({ signal: abort.signal })[Symbol.asyncIterator]();
  await pieces.next();
  abort.abort();
  await assert.rejects(pieces.next(), { code: 'REQUEST_CANCELED' });
  await assert.rejects(kv.snapshot({ timeoutMs: 0 })[Symbol.asyncIterator]().next(), { code: 'DEADLINE_EXCEEDED' });
});

test('restored as it was: every revision, leases with their keys, the compact revision', async () => {
  await restored({ bumpRevision: 0 }, async (store) => {
    const again = await store.hashKv({ revision: hash.hashRevision });
    assert.deepEqual(
      [again.hash, again.compactRevision, again.hashRevision],
      [hash.hash, hash.compactRevision, hash.hashRevision],
    );
    const old = await store.range({ ...rangeOf('key/50'), revision: 60 });
    assert.deepEqual(old.kvs.length, 1);
    await assert.rejects(store.range({ ...rangeOf('key/50'), revision: COMPACTED - 1 }), { code: 'COMPACTED' });
    const lease = await store.leaseTimeToLive({ ID: LEASE, keys: true });
    assert.equal(lease.grantedTTL, 600);
    assert.deepEqual(lease.keys, ['attached']);
    const [long] = (await store.range(rangeOf('long'))).kvs;
    assert.ok(long !== undefined);
    const put = await store.put(putOf('next', '1'));
    assert.equal(put.header?.revision, hash.hashRevision + 1);
    await store.leaseRevoke({ ID: LEASE });
    assert.equal((await store.range(rangeOf('attached'))).kvs.length, 0);
  });
});

test('restored with a raised revision: earlier history is compacted, and current data is kept', async () => {
  await restored({ bumpRevision: 1000 }, async (store) => {
    const raised = hash.hashRevision + 1000;
    const all = await store.range(rangeOf('\0', '\0'));
    assert.equal(all.header?.revision, raised);
    assert.equal(all.count, 101);
    await assert.rejects(store.range({ ...rangeOf('long'), revision: raised - 1 }), { code: 'COMPACTED' });
    assert.equal((await store.range({ ...rangeOf('long'), revision: raised })).count, 1);
    assert.equal((await store.put(putOf('next', '1'))).header?.revision, raised + 1);
  });
});

test('members that were restored from different files, or not at all, are of different clusters', async () => {
  const ids: (bigint | undefined)[] = [];
  const look = async (store: KvClient): Promise<void> => {
    ids.push((await store.memberList({ linearizable: true })).header?.clusterId);
  };
  await restored({ bumpRevision: 0 }, look);
  await restored({ bumpRevision: 0 }, look);
  await restored({ bumpRevision: 7 }, look);
  assert.equal(ids[0], ids[1]);
  assert.notEqual(ids[0], ids[2]);
  assert.ok(!ids.includes(cluster.member('m1').clusterId));
});

test('nothing is left of a restore that failed, and nothing is written into a directory that is not empty', async () => {
  const bytes = await snapshotOf(kv);
  const dataDir = join(folder.path, 'refused');
  const config = { ...cluster.config('m1'), dataDir };
  const attempt = async (name: string, content: Buffer, options: Partial<RestoreOptions> = {}): Promise<void> => {
    const path = join(folder.path, name);
    await writeFile(path, content);
    await restoreEtcdFile(config, realIo(), {
      path,
      skipHashCheck: false,
      bumpRevision: 0,
      dropAuth: false,
      ...options,
    });
  };
  const flipped = Buffer.from(bytes);
  flipped.writeUInt32LE(1, 2 * 4096); // the first page claims to be another
  await assert.rejects(attempt('flipped.db', flipped), { code: 'DIGEST' });
  await assert.rejects(attempt('flipped.db', flipped, { skipHashCheck: true }), { code: 'CORRUPT' });
  await assert.rejects(attempt('bare.db', bytes.subarray(0, -32)), {
    code: 'DIGEST',
    message: 'snapshot missing hash but --skip-hash-check=false',
  });
  await assert.rejects(attempt('short.db', bytes.subarray(0, 8192), { skipHashCheck: true }), { code: 'CORRUPT' });
  assert.deepEqual(
    (await readdir(folder.path)).filter((name) => name.startsWith('refused')),
    [],
  );
  const io = { ...realIo(), freeDiskBytes: async () => 1000 };
  const whole = { path: file, skipHashCheck: false, bumpRevision: 0, dropAuth: false };
  await assert.rejects(restoreEtcdFile(config, io, whole), { code: 'NO_SPACE' });
  assert.deepEqual(await readdir(dataDir), []);
  await attempt('bare.db', bytes.subarray(0, -32), { skipHashCheck: true });
  await assert.rejects(attempt('bare.db', bytes), /is not empty/);
  assert.deepEqual(
    (await readdir(folder.path)).filter((name) => name.startsWith('refused')),
    ['refused'],
  );
});

test('an interrupted restore starts over, and no member starts on its remains', async () => {
  const dataDir = join(folder.path, 'interrupted');
  await mkdir(join(dataDir, 'restoring', 'wal'), { recursive: true });
  await writeFile(join(dataDir, 'restoring', 'FORMAT'), 'keelson 5\n');
  await writeFile(join(dataDir, 'restoring', 'wal', 'next.tmp'), utf8Bytes('half'));
  await mkdir(join(dataDir, 'lost+found'));
  const config = { ...cluster.config('m1'), dataDir };
  await assert.rejects(startMember(config, realIo()), /a restore into .*interrupted was interrupted: run it again/);
  const options = { path: file, skipHashCheck: false, bumpRevision: 0, dropAuth: false };
  const done = await restoreEtcdFile(config, realIo(), options);
  assert.equal(done.revision, hash.hashRevision);
  assert.deepEqual(await readdir(dataDir), ['DEFAULTS', 'FORMAT', 'FOUNDING', 'backend', 'lost+found', 'wal']);
});

test('a restore that was interrupted after writing all data is finished by the next start, wherever it stopped', async () => {
  const dataDir = join(folder.path, 'whole');
  const config = { ...cluster.config('m1'), dataDir };
  const options = { path: file, skipHashCheck: false, bumpRevision: 0, dropAuth: false };
  await restoreEtcdFile(config, realIo(), options);
  const inOrder = ['wal', 'backend', 'FORMAT'];
  for (const [i, name] of inOrder.entries()) {
    await mkdir(join(dataDir, 'restored'), { recursive: true });
    for (const each of inOrder.slice(0, i + 1)) await rename(join(dataDir, each), join(dataDir, 'restored', each));
    await (await takeDirectories(nodeDisk, config)).release();
    assert.deepEqual(await readdir(dataDir), ['DEFAULTS', 'FORMAT', 'FOUNDING', 'backend', 'wal'], name);
  }
});

test('a restored member may start late, but is rejected when it is restored again alone', async (t) => {
  const three = await RealCluster.create(3);
  t.after(() => three.destroy());
  const restore = async (name: string): Promise<void> => {
    const config = three.config(name);
    await rm(config.dataDir, { recursive: true, force: true });
    await restoreEtcdFile(config, realIo(), { path: file, skipHashCheck: false, bumpRevision: 0, dropAuth: false });
  };
  for (const name of three.names) await restore(name);
  await three.start('m1', 'm2');
  await three.client(await three.leader()).put(putOf('since', 'the restore'));
  await three.start('m3');
  const { machine } = three.member('m1');
  await until(() => machine.members().every(({ clientURLs }) => clientURLs.length > 0));

  await three.kill('m3');
  await restore('m3');
  await assert.rejects(three.start('m3'), /"m3"\) was restored from a backup, but .* keelson cluster rebuild /);

  // With the others restored as well, the same directory is good.
  for (const name of ['m1', 'm2']) {
    await three.kill(name);
    await restore(name);
  }
  await three.start();
  await three.leader();
  assert.equal((await three.client('m3').range(rangeOf('since'))).count, 0);
});
