import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { stateAt } from '../../backup/read/restore.ts';
import { verifyArchive } from '../../backup/read/verify.ts';
import { FileStore } from '../../backup/stores/file-store.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { decodeKeyValue } from '../../proto/gen/etcd.ts';
import { archiveOn } from '../backup/kit.ts';
import { client, KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { startRealEtcd } from '../kit/etcd.ts';
import { type Running, run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';
import { putOf, rangeOf } from '../kit/writers.ts';

const PATIENT = { timeoutMs: 90_000 };
const ALL = rangeOf('\0', '\0');

test('backup follow gives a real etcd an archive in which every revision equals its own', async (t) => {
  const folder = await temporaryFolder();
  const etcd = await startRealEtcd(folder.path);
  const kv = connectKvClient({ endpoints: etcd.clientUrls });
  let follower: Running | undefined;
  t.after(async () => {
    await Promise.all([follower?.stop('SIGKILL'), kv.close()]);
    await etcd.stop();
    await folder.remove();
  });
  const url = `--backup-url=file://${join(folder.path, 'archive')}`;
  const archive = archiveOn(new FileStore(join(folder.path, 'archive')));
  const args = [
    KEELSON,
    'backup',
    'follow',
    url,
    '--backup-encryption=false',
    `--endpoints=${etcd.clientUrls}`,
    `--data-dir=${folder.path}/copy`,
  ];
  /** Waits until the archive has etcd's revision, and returns that. */
  const archived = async (): Promise<number> => {
    const revision = (await kv.range(ALL)).header?.revision ?? 0;
    const about = (): string => follower?.errors() ?? '';
    await eventually('the archive', () => stateAt(archive, { type: 'revision', revision }), { ...PATIENT, about });
    return revision;
  };

  await kv.put(putOf('before', '1'));
  follower = start(process.execPath, args);
  const first = await archived();
  const { ID } = await kv.leaseGrant({ ID: 0n, TTL: 600 });
  const leased = await kv.put({ ...putOf('leased', 'x'), lease: ID });
  await Promise.all(Array.from({ length: 20 }, (_, i) => kv.put(putOf(`k${i % 5}`, `${i}`))));
  await kv.deleteRange({ key: 'k1', rangeEnd: 'k4', prevKv: false });
  await archived();
  assert.equal(await follower.stop(), 0);

  // A restart continues without a gap.
  await kv.leaseRevoke({ ID });
  await kv.put(putOf('k1', 'again'));
  follower = start(process.execPath, args);
  const last = await archived();
  for (let revision = first; revision <= last; revision++) {
    const { machine } = await stateAt(archive, { type: 'revision', revision }, { timeline: 1 });
    const restored = machine.range(ALL);
    assert.ok(restored.type === 'ready');
    const { kvs } = await kv.range({ ...ALL, revision });
    const [actual, expected] = [restored.kvs, kvs].map((all) => all.map((kv) => decodeKeyValue(Buffer.from(kv))));
    assert.deepEqual(actual, expected, `revision ${revision}`);
    if (revision === leased.header?.revision) assert.equal(machine.lease(ID)?.grantedTtlSeconds, 600);
  }
  assert.equal(await follower.stop(), 0);

  // After a compaction that it missed, it starts a new timeline.
  for (const value of ['1', '2', '3']) await kv.put(putOf('missed', value));
  await kv.compact({ revision: last + 3, physical: true });
  follower = start(process.execPath, args);
  await archived();
  assert.equal(await follower.stop(), 0);
  assert.equal((await archive.timelines()).length, 2);
  assert.deepEqual((await verifyArchive(archive)).problems, []);

  // A watch does not report a new user.
  follower = start(process.execPath, args);
  const added = await run(client('ETCDCTL'), [`--endpoints=${etcd.clientUrls}`, 'user', 'add', 'newcomer:secret']);
  assert.equal(added.code, 0, added.stderr);
  const hasUser = async () =>
    (await stateAt(archive, { type: 'latest' })).machine.auth.userNames().includes('newcomer');
  await eventually('the user', hasUser, PATIENT);
  assert.equal(await follower.stop(), 0);

  const file = join(folder.path, 'restored.db');
  const restore = await run(process.execPath, [
    KEELSON,
    'backup',
    'restore',
    url,
    '--latest',
    `--snapshot-file=${file}`,
  ]);
  assert.equal(restore.code, 0, restore.stderr);
  const etcdutl = join(dirname(client('ETCD')), 'etcdutl');
  const again = await run(etcdutl, ['snapshot', 'restore', file, `--data-dir=${folder.path}/again`]);
  assert.equal(again.code, 0, again.stderr);
});
