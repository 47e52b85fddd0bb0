import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { KEELSON } from '../kit/cluster.ts';
import { createInstallation } from '../kit/installation.ts';
import { joinArgs, type Machine, WAIT } from '../kit/masters.ts';
import { output } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';
import { linkPrograms } from './doc-steps.ts';
import { ONE_PROCESS, WITHOUT_PROOFS, WITHOUT_WORKLOADS } from './lean-masters.ts';
import { ManualReader } from './manual-reader.ts';
import { type Status, untilStatus } from './master-status.ts';

/** Restores of an archive whose idle cluster still exists. The tests build on each other. */

const installation = await createInstallation(2);
after(installation.close);
const { archiveFlags: ARCHIVE, folder, machines, network } = installation;
const [source, copy] = machines as [Machine, Machine];
const OLD_MASTER = 'backup/recovery.md#An old master returns';
const reader = new ManualReader(machines, await linkPrograms(folder));

const statusOf = async (machine: Machine): Promise<Status> =>
  JSON.parse((await machine.keelson('status', '-o', 'json')).stdout);

before(async () => {
  await installation.start([source], [WITHOUT_WORKLOADS, WITHOUT_PROOFS]);
  const isArchived = async (): Promise<boolean> => {
    const names = await readdir(join(folder, 'archive/00000001'), { recursive: true });
    return [/^base\/\d/, /^files\/\d/].every((wanted) => names.some((name) => wanted.test(name)));
  };
  await eventually('a base and the keys in the archive', isArchived, WAIT);
});

test('no command restores a master beside its source without consent, and none writes anything', async () => {
  await output(source.keelson('snapshot', 'save', join(folder, 'early.db')));
  const results = await Promise.all([
    copy.keelson('server', '--restore=latest', ...ARCHIVE),
    copy.keelson('backup', 'restore', '--latest', '--data-dir=a', ...ARCHIVE),
    copy.keelson('snapshot', 'restore', join(folder, 'early.db'), `--pki=${source.dataDir}/pki`, '--data-dir=b'),
  ]);
  for (const { stderr } of results)
    assert.match(stderr, /is still running, .* Nothing was changed; --allow-data-loss accepts the loss\n$/);
  assert.deepEqual(
    results.map(({ code }) => code),
    [2, 1, 1],
  );
  const left = await readdir(copy.home, { recursive: true, withFileTypes: true });
  assert.deepEqual(
    left.filter((entry) => !entry.isDirectory()),
    [],
  );
});

test('an interrupted restore fails, and only its repetition starts a master', async () => {
  await copy.start(joinArgs(await output(source.keelson('token', 'create'))));
  await Promise.all(machines.map(({ server }) => server?.stop('SIGKILL')));
  await rename(source.dataDir, join(folder, 'killed'));
  const restore = ['server', '--restore=latest', ...ARCHIVE];
  const interrupted = source.launch([...restore, '--exit-when-ready']);
  await interrupted.waitFor(/Checking that the source has stopped/, WAIT.timeoutMs);
  assert.equal(await interrupted.stop('SIGINT'), 1);
  assert.match(interrupted.errors(), /interrupted before the master was ready; repeat this command\n$/);

  const assertRejected = async (): Promise<void> => {
    const names = await readdir(source.home, { recursive: true });
    for (const flags of [[], ['--init']]) {
      const { code, stderr } = await source.keelson('server', ...flags);
      assert.match(stderr, /the restore into \S+ is incomplete; repeat its command/);
      assert.equal(code, 2);
    }
    assert.deepEqual(await readdir(source.home, { recursive: true }), names);
  };
  // A restore is killed while it loads the data, or before it has moved that into place.
  const store = join(source.dataDir, 'store');
  await mkdir(join(store, 'restoring/backend'), { recursive: true });
  await assertRejected();
  await writeFile(join(source.dataDir, 'restore-request'), `--restore latest --backup-url file://${folder}/archive`);
  await rename(join(store, 'restoring'), join(store, 'restored'));
  await assertRejected();
  await mkdir(join(source.dataDir, 'pki'));
  for (const name of ['ca.key', 'notes.txt']) await writeFile(join(source.dataDir, 'pki', name), 'only copy');
  assert.match(await source.start(restore), /^Restored revision/m);
  const aside = (await readdir(source.dataDir)).find((name) => name.startsWith('pki.replaced-')) ?? assert.fail();
  for (const path of ['pki/notes.txt', `${aside}/ca.key`])
    assert.equal(await readFile(join(source.dataDir, path), 'utf8'), 'only copy');
});

test('a master from before a restore serves nothing, and its status does not advise to start the others', async () => {
  const { code, stderr } = await copy.keelson('server');
  assert.match(stderr, /replaced this cluster: this master belongs to generation 1, and generation 2 /);
  assert.deepEqual([code, stderr.includes('serving the etcd API')], [3, false]);
  assert.match((await copy.keelson('cluster', 'recover')).stderr, /has replaced this cluster already/);
  await output(source.keelson('backup', 'now'));
  // The founder was killed so soon that only its log has the second member.
  const plan = source.keelson('cluster', 'resume', '--dry-run', `--data-dir=${folder}/killed`);
  assert.match(await output(plan), /would let .* in the place of generation 2/);
  const { problems } = await statusOf(copy);
  const ofMembers = problems.filter(({ kind }) => kind === 'no-quorum' || kind === 'member-down');
  assert.notEqual(ofMembers.length, 0);
  for (const { remedy } of ofMembers) assert.match(remedy, /was restored.* move its data away and join again/);
});

test('a trial restore stops nothing, both sides report it, and a balancer stays with the source', async () => {
  await output(source.keelson('snapshot', 'save', join(folder, 'trial.db')));
  await reader.follow('backup/recovery.md#Set old data aside', { only: /mv/, on: copy });
  await output(
    copy.keelson('snapshot', 'restore', join(folder, 'trial.db'), `--pki=${source.dataDir}/pki`, '--allow-data-loss'),
  );
  await copy.start(['server', '--init']);
  for (const [machine, expected] of [
    [source, /is generation 2, and generation 3 .* accepts writes too/],
    [copy, /is generation 3, and generation 2 .* accepts writes too/],
  ] as const) {
    await untilStatus(machine, 'the conflict', ({ problems }) =>
      problems.some(({ kind, problem }) => kind === 'two-generations' && expected.test(problem)),
    );
  }
  await source.server?.waitFor(/generation 3 .* which was running and continues/, WAIT.timeoutMs);
  const flags = ['--listen=127.0.0.1:0', `--servers=${source.url},${copy.url}`];
  const balancer = network.outside.start(process.execPath, [KEELSON, 'balance', ...flags]);
  await balancer.waitFor(/belongs to generation 3, and another server to generation 2/, WAIT.timeoutMs);
  await balancer.stop();
  await source.server?.stop('SIGKILL');
  await source.start(['server', ONE_PROCESS]);
  await output(source.kubectl('create configmap kept'));
});

test('a master that hears of its successor only after its start stops, and one command overrides that', async () => {
  await Promise.all(machines.map(({ server }) => server?.stop()));
  await output(copy.keelson('cluster', 'recover', '--allow-data-loss'));
  await copy.start();
  await copy.server?.stop();
  await source.start();
  await copy.start();
  await source.server?.waitFor(/belongs to generation 2 .*, and generation 4 /, WAIT.timeoutMs);
  assert.equal(await source.server?.exited, 3);
  await copy.server?.stop();
  assert.equal((await source.keelson('server')).code, 3);
  await reader.configure(source, { init: true });
  await reader.follow(OLD_MASTER, { on: source });
  await output(source.kubectl('get configmap kept'));
  assert.equal((await statusOf(source)).generation, 5);
  assert.equal((await copy.keelson('server')).code, 3);
});
