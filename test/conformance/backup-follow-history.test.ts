import assert from 'node:assert/strict';
import { cp, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { stateAt } from '../../backup/read/restore.ts';
import { verifyArchive } from '../../backup/read/verify.ts';
import { FileStore } from '../../backup/stores/file-store.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { saveSnapshot } from '../../history/archive/snapshot-save.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { archiveOn, keysOf } from '../backup/kit.ts';
import { client, KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { startRealEtcd } from '../kit/etcd.ts';
import { type Running, run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';
import { putOf, rangeOf } from '../kit/writers.ts';

/** Starts an etcd, and returns the steps of a story about it and its follower. */
async function story(t: TestContext) {
  const folder = await temporaryFolder();
  const path = (name: string): string => join(folder.path, name);
  const etcd = await startRealEtcd(folder.path, 1, { args: ['--heartbeat-interval=20', '--election-timeout=200'] });
  const kv = connectKvClient({ endpoints: etcd.clientUrls });
  const archive = archiveOn(new FileStore(path('archive')));
  const url = `--backup-url=file://${path('archive')}`;
  const args = [
    KEELSON,
    'backup',
    'follow',
    url,
    '--backup-encryption=false',
    `--endpoints=${etcd.clientUrls}`,
    `--data-dir=${path('copy')}`,
  ];
  let follower: Running | undefined;
  t.after(async () => {
    await Promise.all([follower?.stop('SIGKILL'), kv.close()]);
    await etcd.stop();
    await folder.remove();
  });
  const until = (what: string, holds: () => Promise<boolean>): Promise<true> =>
    eventually(what, holds, {
      timeoutMs: 90_000,
      about: () => follower?.errors() ?? '',
    });
  const crash = () => etcd.processes[0]?.stop('SIGKILL');
  return {
    path,
    url,
    kv,
    archive,
    until,
    crash,
    save: (name: string) => saveSnapshot(path(name), { endpoints: etcd.clientUrls }),
    follow(...more: string[]): Running {
      follower = start(process.execPath, [...args, ...more]);
      return follower;
    },
    followToExit: (...more: string[]) => run(process.execPath, [...args, ...more]),
    /** Takes `a=1 b=2`. */
    async put(pairs: string): Promise<void> {
      await until('etcd answers', async () => (await kv.range(rangeOf('a', ''))).header !== undefined);
      for (const [key = '', value = ''] of pairs.split(' ').map((pair) => pair.split('=')))
        await kv.put(putOf(key, value));
    },
    /** Waits until the latest point has exactly these keys, and is in this timeline. */
    archived: (keys: string, timeline: number) =>
      until(`${keys} in timeline ${timeline}`, async () => {
        const [latest, own] = await Promise.all(
          [undefined, timeline].map((n) => stateAt(archive, { type: 'latest' }, { timeline: n })),
        );
        return [latest, own].every((state) => state !== undefined && keysOf(state.machine) === keys);
      }),
    /** Restarts etcd from a snapshot or on an empty disk. Its cluster id changes only with the token. */
    async replace(snapshot?: string, token = 'etcd-cluster'): Promise<void> {
      await crash();
      await rm(path('m0'), { recursive: true });
      if (snapshot !== undefined) {
        const restored = await run(join(dirname(client('ETCD')), 'etcdutl'), [
          ...['snapshot', 'restore', path(snapshot), `--data-dir=${path('m0')}`, '--name=m0'],
          ...[`--initial-cluster=m0=${etcd.peerUrls}`, `--initial-advertise-peer-urls=${etcd.peerUrls}`],
          `--initial-cluster-token=${token}`,
        ]);
        assert.equal(restored.code, 0, restored.stderr);
      }
      await etcd.restart(0);
    },
    restart: () => etcd.restart(0),
  };
}

test('backup follow starts a new timeline whenever its copy does not continue the history', async (t) => {
  const { path, kv, archive, save, follow, put, archived, replace } = await story(t);
  await put('a=1');
  await save('old.db');
  let follower = follow();
  await put('b=1');
  await archived('a=1 b=1', 1);

  // While follow is suspended, a rollback passes its revision, at which only one value differs.
  follower.child.kill('SIGSTOP');
  await replace('old.db');
  await put('b=2 c=1');
  follower.child.kill('SIGCONT');
  await archived('a=1 b=2 c=1', 2);

  // A rollback whose history is compacted.
  assert.equal(await follower.stop(), 0);
  await replace('old.db');
  await put('d=1 d=2 d=3');
  await kv.compact({ revision: 5, physical: true });
  follower = follow();
  await archived('a=1 d=3', 3);

  // The data directory is deleted, and a rollback reaches the same revision.
  assert.equal(await follower.stop(), 0);
  await rm(path('copy'), { recursive: true });
  await replace('old.db');
  await put('e=1 e=2 e=3');
  follower = follow();
  await archived('a=1 e=3', 4);

  // A crash continues the timeline, and an outdated data directory does not.
  await follower.stop('SIGKILL');
  await cp(path('copy'), path('outdated'), { recursive: true, filter: (name) => !name.endsWith('.socket') });
  await put('f=1');
  follower = follow();
  await archived('a=1 e=3 f=1', 4);
  assert.equal(await follower.stop(), 0);
  await rm(path('copy'), { recursive: true });
  await cp(path('outdated'), path('copy'), { recursive: true });
  follower = follow();
  await archived('a=1 e=3 f=1', 5);
  assert.equal(await follower.stop(), 0);

  await archived('a=1 e=3 f=1', 5);
  assert.equal(keysOf((await stateAt(archive, { type: 'latest' }, { timeline: 1 })).machine), 'a=1 b=1');
  assert.deepEqual((await verifyArchive(archive)).problems, []);
});

test('backup follow reports an outage, continues after a restore, and rejects a stranger', async (t) => {
  const { path, url, archive, until, crash, restart, follow, followToExit, put, archived, replace } = await story(t);
  await put('a=1');
  const status = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const reports = (code: number, ...lines: string[]) =>
    until(`${code} and ${lines}`, async () => {
      const [health, metrics] = await Promise.all([fetch(`${status}/health`), fetch(`${status}/metrics`)]);
      const [text] = await Promise.all([metrics.text(), health.text()]);
      return health.status === code && lines.every((line) => text.includes(`\nkeelson_backup_${line}`));
    });
  const follower = follow(`--listen-metrics-urls=${status}`);
  await reports(200, 'source_reachable 1', 'revision 2', 'timeline 1', 'failing 0');
  await crash();
  await reports(503, 'source_reachable 0', 'revision 2', 'failing 1');
  await restart();
  await put('b=1');
  await reports(200, 'source_reachable 1', 'revision 3', 'timeline 1', 'failing 0');

  const restore = [KEELSON, 'backup', 'restore', url, '--latest', `--snapshot-file=${path('latest.db')}`];
  assert.equal((await run(process.execPath, restore)).code, 0);
  await replace('latest.db', 'restored');
  await put('c=1');
  await archived('a=1 b=1 c=1', 2);
  assert.equal(await follower.stop(), 0);

  // On empty disks, etcd has the id of the first cluster again.
  await replace();
  await put('a=stranger');
  const rejected = await followToExit('--after-timeline=1');
  assert.equal(rejected.code, 2, rejected.stderr);
  assert.match(rejected.stderr, /shares no history with the archive.*--after-timeline 2\n/);
  assert.equal((await archive.timelines()).length, 2);
  follow('--after-timeline=2');
  await archived('a=stranger', 3);
});
