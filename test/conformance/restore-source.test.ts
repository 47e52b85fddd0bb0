import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { temporaryFolder } from '../kit/cluster.ts';
import { createNetwork } from '../kit/hosts.ts';
import { eventually } from '../kit/process.ts';
import { Load, Machine, WAIT } from './masters-kit.ts';

/** Restores of an archive whose cluster is still running. */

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
  await new Load(network.outside, [source]).startWith(source);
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
  let attempts = 0;
  // The source may stall for the short time that the command watches it.
  const restoreUntilWarned = async () => {
    const result = await copy.keelson('backup', 'restore', '--latest', `--data-dir=copy${attempts++}`, ...ARCHIVE);
    return result.code !== 0 || result.stderr.includes('still running') ? result : undefined;
  };
  const { code, stdout, stderr } = await eventually('a warning', restoreUntilWarned, WAIT);
  assert.match(stderr, /timeline 1 is still running; stop it before you start the copy/);
  assert.match(stdout, /^Restored revision/);
  assert.equal(code, 0);
});
