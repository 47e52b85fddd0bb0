import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { Problem } from '../../server/master/status/problems.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { createNetwork } from '../kit/hosts.ts';
import { joinArgs, Machine, WAIT } from '../kit/masters.ts';
import { eventually, output } from '../kit/process.ts';

/** Restores of an archive whose idle cluster still exists. The tests build on each other. */

const folder = await temporaryFolder();
const network = await createNetwork(2);
after(() => network.close().then(folder.remove));
const machines = network.hosts.map((host) => new Machine(host, { folder: folder.path, clients: network.outside }));
const [source, copy] = machines as [Machine, Machine];
const keyFile = join(folder.path, 'key');
const ARCHIVE = [`--backup-url=file://${folder.path}/archive`, `--backup-key-file=${keyFile}`];

before(async () => {
  for (const { home } of machines) await mkdir(home);
  await writeFile(keyFile, randomBytes(32).toString('hex'), { mode: 0o600 });
  await source.start(['server', '--init', ...ARCHIVE]);
  const isArchived = async (): Promise<true | undefined> => {
    const names = await readdir(join(folder.path, 'archive/00000001'), { recursive: true });
    return [/^base\/\d/, /^files\/\d/].every((wanted) => names.some((name) => wanted.test(name))) || undefined;
  };
  await eventually('a base and the keys in the archive', isArchived, WAIT);
});

test('a master is not restored beside its source, and writes nothing', async () => {
  const { code, stderr } = await copy.keelson('server', '--restore=latest', ...ARCHIVE);
  assert.match(stderr, /timeline 1 is still running; stop all its masters first/);
  assert.equal(code, 2);
  assert.deepEqual(await readdir(copy.home), []);
});

test('a restore that starts nothing warns of its source', async () => {
  const { code, stdout, stderr } = await copy.keelson('backup', 'restore', '--latest', '--data-dir=copy', ...ARCHIVE);
  assert.match(stderr, /timeline 1 is still running; stop it before you start the copy/);
  assert.match(stdout, /^Restored revision/);
  assert.equal(code, 0);
});

test('the status on a master from before a restore does not advise to start the others', async () => {
  await copy.start(joinArgs(await output(source.keelson('token', 'create'))));
  await Promise.all(machines.map(({ server }) => server?.stop('SIGKILL')));
  await rm(source.dataDir, { recursive: true });
  await source.start(['server', '--restore=latest', ...ARCHIVE]);
  const old = copy.host.start(process.execPath, [KEELSON, 'server'], { cwd: copy.home });
  await old.waitFor(/serving the etcd API/, WAIT.timeoutMs);
  // The status describes the cluster whose member responds first.
  const { problems } = JSON.parse((await copy.keelson('status', '-o', 'json')).stdout) as { problems: Problem[] };
  const ofMembers = problems.filter(({ kind }) => kind === 'no-quorum' || kind === 'member-down');
  assert.notEqual(ofMembers.length, 0);
  for (const { remedy } of ofMembers) assert.match(remedy, /was restored.* move its data away and join again/);
});
