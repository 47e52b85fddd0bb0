import assert from 'node:assert/strict';
import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { nodeDisk } from '../../io/node/disk.ts';
import type { MemberConfig } from '../../member/config.ts';
import { startMember } from '../../member/member.ts';
import { classifyDirectory } from '../../member/start/classify-directory.ts';
import { takeDirectories } from '../../member/start/data-directory.ts';
import { scanDirectory } from '../../member/start/own-files.ts';
import { rejoinId, setDirectoryAside } from '../../member/start/rejoin.ts';
import { putOf, rangeOf } from '../kit/writers.ts';
import { temporaryDirectory } from '../storage/etcd-file/kit.ts';
import { destroyClusters, RealCluster, realIo } from './kit.ts';

after(destroyClusters);

/** A member that finds an incomplete or foreign data directory reports it and leaves it unchanged. */

let folder: { readonly path: string; remove(): Promise<void> };
let cluster: RealCluster;

before(async () => {
  folder = await temporaryDirectory();
  cluster = await RealCluster.create(1);
});
after(async () => {
  await cluster?.destroy();
  await folder?.remove();
});

async function directory(name: string, files: readonly string[]): Promise<MemberConfig> {
  const dataDir = join(folder.path, name);
  for (const file of files) {
    await mkdir(join(dataDir, file, '..'), { recursive: true });
    await writeFile(join(dataDir, file), file.endsWith('FORMAT') ? 'keelson 5\n' : '');
  }
  return { ...cluster.config('m1'), dataDir };
}

/**
 * The names in the directory, its classification, and the error with which a member rejects it (undefined if it
 * starts).
 */
const DIRECTORIES: readonly (readonly [readonly string[], string, RegExp | undefined])[] = [
  [['lost+found/x', '.snapshot/x', 'fixtures/peer/cert.pem'], 'empty', undefined],
  [['member/snap/db'], 'etcd', /is an etcd data directory.*keelson snapshot import --from .* --name m1 /],
  [['member/notes.txt'], 'strange', /is not a Keelson data directory and is not empty \(it has member\)/],
  [['new_member_envs', 'member_id'], 'empty', undefined],
  [['notes.txt', 'backup.db'], 'strange', /\(it has backup\.db\): choose .*, or move those files away/],
  [['a/x', 'b/x', 'c/x', 'd/x', 'e/x'], 'strange', /\(it has a, b, c and 2 more\): choose an empty directory/],
  [['snapshots/monday.db'], 'strange', /is not empty \(it has snapshots\)/],
  [['member/snap/db', 'wal/notes.txt'], 'strange', /has the data of etcd, but cannot be used with wal: move that/],
  [['member/snap/db', 'FORMAT'], 'strange', /has the data of etcd, but cannot be used with FORMAT/],
  [['restoring/FORMAT', 'restoring/backend/CURRENT'], 'empty', /a restore into .* was interrupted: run it again/],
];

test('a directory that holds something else is named, and nothing is written into it', async () => {
  for (const [i, [files, kind, refusal]] of DIRECTORIES.entries()) {
    const config = await directory(`kind-${i}`, files);
    assert.equal((await classifyDirectory(nodeDisk, config)).kind, kind);
    const before = await readdir(config.dataDir, { recursive: true });
    if (refusal === undefined) await (await takeDirectories(nodeDisk, config)).release();
    else await assert.rejects(startMember(config, realIo()), refusal);
    assert.deepEqual(await readdir(config.dataDir, { recursive: true }), before);
  }
});

test('a path that cannot be a directory is named, even if the system reports that it does not exist', {
  timeout: 10_000,
}, async () => {
  const { dataDir } = await directory('paths', ['file']);
  const file = join(dataDir, 'file');
  for (const path of [file, join(file, 'below'), ...(process.platform === 'linux' ? ['/proc/keelson/m1'] : [])]) {
    const config = { ...cluster.config('m1'), dataDir: path };
    await assert.rejects(startMember(config, realIo()), (error: Error) =>
      error.message.startsWith(`${path}: a member cannot keep its data here: `),
    );
  }
});

test('a database whose log is lost is not reinitialized', async () => {
  await cluster.start();
  await cluster.client('m1').put(putOf('key', 'value'));
  await cluster.members.get('m1')?.stop();
  const config = cluster.config('m1');
  const [wal, aside] = [join(config.dataDir, 'wal'), join(folder.path, 'wal-aside')];
  await rename(wal, aside);
  await assert.rejects(startMember(config, realIo()), {
    code: 'CORRUPT',
    message: /wal has no log, and the database in .* has applied \d+ entries: the log is lost\. Nothing was changed/,
  });
  await rename(aside, wal);
  await cluster.start('m1');
  const { kvs } = await cluster.client('m1').range(rangeOf('key'));
  assert.equal(kvs.length, 1);
  await cluster.members.get('m1')?.stop();
  const unknown = (await scanDirectory(nodeDisk, config.dataDir)).flatMap(({ foreign }) => foreign);
  assert.deepEqual(unknown, [], 'directory-names.ts must list every file of a member');
});

test('data is moved aside inside its directory, and a move that was interrupted is finished by the next start', async () => {
  const files = ['FORMAT', 'REJOIN', 'backend/CURRENT', 'wal/0000000000000001.wal', 'notes.txt'];
  for (const moved of [0, 1, 3, 4]) {
    const { dataDir } = await directory(`aside-${moved}`, files);
    const walDir = join(folder.path, `aside-wal-${moved}`);
    await mkdir(walDir);
    await writeFile(join(walDir, '0000000000000001.wal'), '');
    const log = { ...cluster.config('m1'), dataDir, walDir };
    if (moved === 0) assert.equal(await setDirectoryAside(nodeDisk, log, 0xabn), join(dataDir, 'damaged-1'));
    else {
      let left = moved;
      const failing = {
        ...nodeDisk,
        rename: (from: string, to: string): Promise<void> =>
          from.includes('.tmp') || left-- > 0 ? nodeDisk.rename(from, to) : Promise.reject(new Error('killed')),
      };
      await assert.rejects(setDirectoryAside(failing, log, 0xabn), /killed/);
      await (await takeDirectories(nodeDisk, log)).release();
    }
    assert.equal(await rejoinId(nodeDisk, dataDir), 0xabn);
    assert.deepEqual(await readdir(dataDir), ['REJOIN', 'damaged-1', 'notes.txt']);
    assert.deepEqual(await readdir(join(dataDir, 'damaged-1')), ['FORMAT', 'REJOIN', 'backend', 'wal']);
    assert.deepEqual(await readdir(walDir), ['damaged-1']);
    assert.equal(await setDirectoryAside(nodeDisk, log, 0xabn), undefined);
    await rm(dataDir, { recursive: true });
  }
});
