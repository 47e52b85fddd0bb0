import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { baseName, segmentName } from '../../backup/format/names.ts';
import { ARCHIVER_LIMITS } from '../../backup/limits.ts';
import { planRestore } from '../../backup/read/plan.ts';
import { FileStore } from '../../backup/stores/file-store.ts';
import { snapshotStatus } from '../../cli/run/snapshot-status.ts';
import { backupRestoreSettings } from '../../config/backup-command-options.ts';
import { archiveSettings, backupSettings } from '../../config/backup-options.ts';
import { Settings } from '../../config/settings.ts';
import { UsageError } from '../../config/usage-error.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { removeReport } from '../../server/backup/deletions.ts';
import { restoreMaster } from '../../server/backup/restore-master.ts';
import { nodeHost } from '../../server/host/node.ts';
import { planMaster } from '../../server/master/start/plan.ts';
import { machineAt } from '../../server/master/state/directory.ts';
import { archiveOn, FIXTURE_KEY, fixtureStore } from '../backup/kit.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';
import { HandClock } from '../member/hand-clock.ts';

const folder = await temporaryFolder();
after(() => folder.remove());

test('a wrong URL or key is a usage error that quotes no credential', () => {
  const cases: readonly (readonly [Record<string, string>, RegExp])[] = [
    [{ 'backup-url': '' }, /expected file:\/\/\/DIR or s3/],
    [{ 'backup-url': 'https://user:hunter2@host/b' }, /expected file:\/\/\/DIR or s3/],
    [{ 'backup-url': 'file://backup' }, /ABSOLUTE/],
    [{ 'backup-url': 's3://id:hunter2@b/x' }, /credentials belong in/],
    [{ 'backup-url': 's3://b/x' }, /no S3 credentials/],
    [{ 'backup-key-file': 'key' }, /needs --backup-url/],
    [{ 'backup-url': 'file:///a', 'backup-key-file': join(folder.path, 'absent') }, /cannot read/],
  ];
  for (const [given, message] of cases) {
    assert.throws(
      () => archiveSettings(Settings.of('member', given), { HOME: folder.path, AWS_EC2_METADATA_DISABLED: 'true' }),
      (error) => error instanceof UsageError && message.test(error.message) && !error.message.includes('hunter2'),
      JSON.stringify(given),
    );
  }
});

test('retention is opt-in, and a setting without effect or with a harmful reading is rejected', () => {
  const read = (given: Record<string, string>) => backupSettings(Settings.of('member', given), {})?.retention;
  const url = { 'backup-url': 'file:///a' };
  assert.equal(read(url), undefined);
  assert.deepEqual(read({ ...url, 'backup-keep-all': '1d' }), { allMs: 86_400_000, daily: 30, monthly: 12 });
  assert.throws(() => read({ ...url, 'backup-keep-all': '0s' }), UsageError);
  assert.throws(() => read({ ...url, 'backup-keep-daily': '3' }), /needs --backup-keep-all/);
  assert.throws(() => read({ 'backup-keep-all': '1d' }), /needs --backup-url/);
});

test('no command begins an archive without a key, unless that is declined', async () => {
  const url = `--backup-url=file://${folder.path}/new-archive`;
  const directory = `--data-dir=${folder.path}/new-data`;
  const [client, peer, api] = await freePorts(3);
  const store = [`--listen-client-urls=http://127.0.0.1:${client}`, `--listen-peer-urls=http://127.0.0.1:${peer}`];
  for (const command of [
    ['member', ...store, `--advertise-client-urls=http://127.0.0.1:${client}`],
    ['server', ...store, `--advertise-client-urls=http://127.0.0.1:${client}`, `--secure-port=${api}`],
    ['server', '--init', '--advertise-address=127.0.0.1'],
    ['up', '--port=0'],
    ['backup', 'follow', `--endpoints=http://127.0.0.1:${client}`],
  ]) {
    const { code, stderr } = await run(process.execPath, [KEELSON, ...command, url, directory]);
    assert.deepEqual([code, /^keelson: a new archive needs a key/.test(stderr)], [2, true], `${command}: ${stderr}`);
    assert.deepEqual([existsSync(`${folder.path}/new-archive`), existsSync(`${folder.path}/new-data`)], [false, false]);
  }
  const read = (given: Record<string, string>) => backupSettings(Settings.of('member', given), {})?.needsKey;
  assert.equal(read({ 'backup-url': 'file:///a', 'backup-encryption': 'false' }), undefined);
  assert.throws(() => read({ 'backup-encryption': 'false' }), /needs --backup-url/);
});

test('a timeline is removed, unless it is the only one or still grows', async (t) => {
  const clock = new HandClock();
  const ticker = setInterval(() => clock.pass(5000), 1);
  t.after(() => clearInterval(ticker));
  const store = fixtureStore('format-2-plain');
  const archive = archiveOn(store);
  const original = [...store.objects.keys()];
  const remove = (timeline: number, isDryRun = false) =>
    removeReport(archive, { timeline, isDryRun }, { clock, printProgress: () => undefined });
  await assert.rejects(remove(1), /no timeline but 1 can be restored/);
  await assert.rejects(remove(2), /there is no timeline 2; the archive has 1/);
  const copy = await archive.claim({ number: 2, cluster: 'copy', createdMs: 0, parent: 1 });
  await archive.write(copy, baseName(2, { index: 1, revision: 1000, timeMs: 1 }), []);
  await assert.rejects(planRestore(archive, { type: 'latest' }), /choose one with --timeline/);

  // The cluster is idle, and its clock is two minutes behind.
  clock.pass(3_600_000);
  const list = store.list.bind(store);
  const [startMs, { heartbeatMs }] = [clock.wallMs(), ARCHIVER_LIMITS];
  const lastBeatMs = (): number => clock.wallMs() - ((clock.wallMs() - startMs) % heartbeatMs) - 120_000;
  store.list = async (prefix, ...rest) =>
    prefix === '00000002/log/'
      ? [{ name: segmentName(2, 2, { index: 1, revision: 1000, timeMs: lastBeatMs() }), sizeBytes: 1 }]
      : list(prefix, ...rest);
  await assert.rejects(remove(2), /a running cluster writes to timeline 2/);
  store.list = list;

  assert.match((await remove(2, true)).lines.join(), /would delete 1 object /);
  assert.equal(store.objects.size, original.length + 2);
  await remove(2);
  assert.deepEqual([...store.objects.keys()], original);
  assert.equal((await planRestore(archive, { type: 'latest' })).end.revision, 7);
});

test('a restore needs one point and one destination', () => {
  const cases: readonly (readonly [Record<string, string>, RegExp])[] = [
    [{}, /exactly one of/],
    [{ latest: 'true', 'to-revision': '3' }, /exactly one of/],
    [{ 'to-time': 'teatime' }, /invalid value "teatime" for --to-time/],
    [{ latest: 'true', 'snapshot-file': 'a', 'data-dir': 'b' }, /cannot be combined/],
  ];
  for (const [flags, message] of cases) {
    const given = new Map(Object.entries(flags));
    assert.throws(() => backupRestoreSettings(given, 0), message);
  }
});

test('a master is restored only from an archive that has its keys, and otherwise nothing is written', async (t) => {
  const { path, remove } = await temporaryFolder();
  t.after(remove);
  const store = new FileStore(join(path, 'archive'));
  for (const [name, object] of fixtureStore('format-2-plain').objects) await store.put(name, [object]);
  const [client, peer, api] = await freePorts(3);
  const urls = { 'listen-client-urls': `https://127.0.0.1:${client}`, 'listen-peer-urls': `https://127.0.0.1:${peer}` };
  const withArchive = { ...urls, 'backup-url': `file://${path}/archive` };
  const cases: readonly (readonly [Record<string, string>, Record<string, string>, RegExp])[] = [
    [{ restore: 'teatime' }, withArchive, /must be latest, a revision, or a time/],
    [{ 'restore-timeline': '1' }, withArchive, /needs --restore/],
    [{ restore: 'latest', 'restore-timeline': '2' }, withArchive, /that timeline is not in the archive/],
    [{ restore: 'latest' }, urls, /needs --backup-url/],
    [{ restore: 'latest', join: 'https://127.0.0.1:1' }, withArchive, /exclude each other/],
    [{ restore: '8' }, withArchive, /revision 8 is not in the archive/],
    [{ restore: 'latest' }, withArchive, /lacks the keys of masters/],
  ];
  for (const [master, member, message] of cases) {
    const command = {
      settings: Settings.of('master', {
        ...master,
        ...member,
        'advertise-address': '127.0.0.1',
        'secure-port': String(api),
      }),
      machine: machineAt({ ...nodeHost, environment: {} }, join(path, 'master')),
    };
    await assert.rejects(
      restoreMaster(command, () => planMaster(command, assert.fail)),
      (error) => error instanceof UsageError && message.test(error.message),
    );
  }
  assert.deepEqual(await readdir(path), ['archive']);
});

test('a command that reads or prunes an archive reports a missing directory, and creates nothing', async (t) => {
  const { path, remove } = await temporaryFolder();
  t.after(remove);
  for (const line of [
    'backup list',
    'backup verify',
    'backup drill',
    'backup restore --latest --snapshot-file=a.db',
    'backup prune --keep-all=1d',
    'backup remove --timeline=1',
    'backup repair',
    'history configmap/a',
    'diff --since=1h',
    'fork',
  ]) {
    const args = [KEELSON, ...line.split(' '), `--backup-url=file://${path}/typo`];
    const { code, stdout, stderr } = await run(process.execPath, args, { cwd: path });
    assert.match(`${line}: ${stdout}${stderr}`, /no archive at this URL: the directory \S+typo does not exist/);
    assert.equal(code, line === 'backup drill' ? 1 : 2, line);
    assert.deepEqual(await readdir(path), [], line);
  }
});

test('follow warns that it will create a missing directory', async (t) => {
  const { path, remove } = await temporaryFolder();
  const flags = [`--endpoints=http://127.0.0.1:${await freePorts(1)}`, '--data-dir=copy', '--backup-encryption=false'];
  const args = [KEELSON, 'backup', 'follow', '--backup-url=file://./typo', ...flags];
  const follower = start(process.execPath, args, { cwd: path });
  t.after(() => follower.stop().then(remove));
  const hasWarned = () => /typo.*does not exist|will be created.*typo/.test(follower.errors());
  await eventually('the warning', hasWarned, { timeoutMs: 30_000, about: follower.errors });
});

test('restore writes a snapshot file, and nothing for a point outside the archive', async () => {
  const store = new FileStore(join(folder.path, 'archive'));
  for (const [name, object] of fixtureStore('format-1-encrypted').objects) await store.put(name, [object]);
  await writeFile(join(folder.path, 'key'), FIXTURE_KEY);
  const restore = (...args: readonly string[]) =>
    run(
      process.execPath,
      [KEELSON, 'backup', 'restore', '--backup-url=file://./archive', '--backup-key-file=key', ...args],
      { cwd: folder.path },
    );
  const [outside, done] = await Promise.all([
    restore('--to-revision=8', '--data-dir=data'),
    restore('--to-revision=5', '--snapshot-file=five.db', '-o', 'json'),
  ]);
  assert.equal(outside.code, 2);
  assert.match(
    outside.stderr,
    /^keelson: revision 8 is not in the archive, which has revision 1 .* to revision 7 .*\n$/,
  );
  assert.equal(done.stderr, '');
  const { revision, newRevision, keys, leases } = JSON.parse(done.stdout) as Record<string, unknown>;
  assert.deepEqual([revision, newRevision, keys, leases], [5, 2_000_000_000, 2, 1]);
  assert.equal((await snapshotStatus(join(folder.path, 'five.db'))).revision, 2_000_000_000);
  assert.deepEqual((await readdir(folder.path)).sort(), ['archive', 'five.db', 'key']);
});
