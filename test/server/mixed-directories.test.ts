import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import fc from 'fast-check';
import type { Index, Term } from '../../base/brand.ts';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import { createMemoryDisk } from '../../io/memory/disk.ts';
import type { MemberConfig } from '../../member/config.ts';
import type { MemberIo } from '../../member/member-io.ts';
import { classifyDirectory } from '../../member/start/classify-directory.ts';
import { takeDirectories } from '../../member/start/data-directory.ts';
import { keepFounding, NO_RECORD } from '../../member/start/founding-record.ts';
import { listIfFolder, removeDirectory, scanDirectory } from '../../member/start/own-files.ts';
import { markSplitOff } from '../../member/start/removed.ts';
import { restoreRows } from '../../member/start/restore-etcd-file.ts';
import { openMember } from '../../member/start/startup.ts';
import { encodeLogCommand } from '../../proto/command.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { clearEmptyDirectory, inspectDirectory, prepareToJoin } from '../../server/declared/directory.ts';
import { assertNotForeign, pathsOf } from '../../server/master/state/directory.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';
import { removeStaleSnapshots } from '../../storage/snapshots/files.ts';
import { realIo } from '../member/kit.ts';

/** Whatever a data directory has, Keelson changes only its own files, and founds no store beside another. */

const DIR = '/master/store';
const CONFIG: MemberConfig = {
  name: 'a',
  dataDir: DIR,
  listenPeerAddresses: [],
  advertisePeerUrls: ['http://a:2380'],
  advertiseClientUrls: [],
  initialCluster: [{ name: 'a', peerUrls: ['http://a:2380'] }],
  initialClusterState: 'new',
  initialClusterToken: 'token',
  serverVersion: '3.6.0',
  limits: { walSegmentBytes: 65_536, walAllocateStepBytes: 4096 },
};

const createIo = (): MemberIo => ({ ...realIo(), disk: createMemoryDisk(), backends: new MemoryBackends() });

/** Creates a member's files as its first start does. */
async function createMember(io: MemberIo, state: 'unfounded' | 'keyless' | 'logged' | 'full'): Promise<void> {
  await io.disk.makeDirectory(DIR);
  await io.disk.removeTree(join(DIR, 'REJOIN'));
  await io.backends.remove(join(DIR, 'backend', '1'));
  const { wal, backends } = await openMember(CONFIG, io, { clock: io.clock, synced: () => undefined });
  const row = { op: 'put', space: 'revision', key: new Uint8Array(17).fill(1), value: utf8Bytes('value') } as const;
  if (state === 'full') await backends.backend.write([row], { sync: true });
  const data = encodeLogCommand(1n, { case: 'put', put: EMPTY_PUT_REQUEST });
  const entry = { index: 2 as Index, term: 1 as Term, type: 'normal', data } as const;
  if (state === 'logged') await wal.append({ entries: [entry] }, { sync: true });
  await Promise.all([wal.close(), backends.close()]);
  if (state !== 'unfounded') await keepFounding(io.disk, DIR, NO_RECORD);
}

/** Writes a file unless its place is taken, and reports whether it did. */
async function place({ disk }: MemberIo, path: string): Promise<boolean> {
  const full = join(DIR, path);
  for (let at = dirname(full); at !== '/'; at = dirname(at))
    if ((await disk.exists(at)) && (await listIfFolder(disk, at)) === undefined) return false;
  if (await disk.exists(full)) return false;
  await disk.makeDirectory(dirname(full));
  await disk.writeFileAtomically(full, utf8Bytes(path));
  return true;
}

const ETCD = ['member/snap/db', 'member/wal/0000000000000000-0000000000000000.wal'];
const FOLDERS = ['', 'snapshots', 'wal', 'backend', 'backend/2024', 'restoring', 'restored', 'restored/wal'].concat([
  'damaged-1',
  'damaged-2/backend',
  'checkpoint',
  'checkpoint.new',
  'fixtures',
  'backups',
  'FORMAT',
  'wal.old',
]);
const FILES = ['monday.db', '2024-01-01.snap', 'notes.txt', '.keep', '1.wal', 'FORMAT.txt', 'REMOVED.md'];
/** Only the content distinguishes these from Keelson's, and only in a directory without a member. */
const LOOKALIKES = ['FORMAT', 'FOUNDING', 'REJOIN', 'ASIDE', 'REMOVED', 'checkpoint', 'backend/CURRENT'].concat([
  'backend/1/CURRENT',
  'wal/0000000000000001.wal',
  'snapshots/0000000000000001-0000000000000001.snap',
  'restored/FORMAT',
]);

/** Each starts with the check that the product makes first. */
const PROCEDURES = {
  start: async (io) => {
    await (await takeDirectories(io.disk, CONFIG)).release();
    await removeStaleSnapshots(io.disk, join(DIR, 'snapshots'));
    return true;
  },
  found: async (io) => {
    await (await takeDirectories(io.disk, CONFIG)).release();
    if ((await inspectDirectory(io.disk, CONFIG)).type !== 'empty') return false;
    await clearEmptyDirectory(io.disk, CONFIG);
    await createMember(io, 'keyless');
    return true;
  },
  rejoin: async (io) => {
    await (await takeDirectories(io.disk, CONFIG)).release();
    for (const id of [1n, 2n]) {
      await prepareToJoin(io, CONFIG, id);
      assert.equal((await scanDirectory(io.disk, DIR)).filter(({ role }) => role === 'state').length, 0);
      if (id === 1n) await createMember(io, 'full');
    }
    return true;
  },
  restore: (io) => restoreRows(CONFIG, io, { token: 'a', neededBytes: 0, load: async () => true }),
  import: (io) => restoreRows(CONFIG, io, { token: 'a', neededBytes: 0, into: 'etcd', load: async () => false }),
  'join a master': async (io) => {
    await assertNotForeign(pathsOf('/master'), io.disk, { isJoining: true });
    await removeDirectory(io.disk, DIR);
    return true;
  },
} satisfies Record<string, (io: MemberIo) => Promise<boolean>>;

test('no procedure changes a foreign file, or lets an empty store serve beside other data', async () => {
  const situations = fc.record({
    own: fc.constantFrom(undefined, undefined, 'unfounded', 'full') as fc.Arbitrary<'unfounded' | 'full' | undefined>,
    hasEtcd: fc.boolean(),
    files: fc.array(
      fc.tuple(fc.constantFrom(...FOLDERS), fc.constantFrom(...FILES)).map((parts) => join(...parts)),
      { maxLength: 3 },
    ),
    lookalikes: fc.subarray(LOOKALIKES, { maxLength: 1 }),
    procedure: fc.constantFrom(...(Object.keys(PROCEDURES) as (keyof typeof PROCEDURES)[])),
  });
  const property = fc.asyncProperty(situations, async ({ own, hasEtcd, files, lookalikes, procedure }) => {
    const io = createIo();
    if (own !== undefined) await createMember(io, own);
    if (own === 'full') await markSplitOff(io.disk, DIR, 7n);
    const foreign: string[] = [];
    for (const path of [...(hasEtcd ? ETCD : []), ...files, ...(own === undefined ? lookalikes : [])])
      if (await place(io, path)) foreign.push(path);
    const proceeds = await PROCEDURES[procedure](io).catch((error: unknown) => {
      if (error instanceof StoreError || (error as Error).name === 'UsageError') return false;
      throw error;
    });
    for (const path of foreign) assert.equal(utf8Text(await io.disk.readFile(join(DIR, path))), path);
    const hasOtherData = foreign.some((path) => /\.(db|wal|snap)$|CURRENT/.test(path) && !path.startsWith('fixtures'));
    if (own === undefined ? hasOtherData : own === 'unfounded' && hasEtcd) assert.ok(!proceeds, 'it must not proceed');
  });
  await fc.assert(property, { numRuns: 1500 });
});

test("etcd's data is imported beside its owner's backups", async () => {
  const io = createIo();
  for (const path of [...ETCD, 'snapshots/monday.db', 'backups/tuesday.db']) await place(io, path);
  await PROCEDURES.import(io);
  assert.equal((await classifyDirectory(io.disk, CONFIG)).kind, 'member');
});

test('data that was set aside is replaced only by other data with keys', async () => {
  const io = createIo();
  const rejoin = async (id: bigint): Promise<readonly string[]> => {
    await prepareToJoin(io, CONFIG, id);
    return (await io.disk.list(DIR)).filter((name) => name !== 'REJOIN');
  };
  await createMember(io, 'full');
  assert.deepEqual(await rejoin(1n), ['damaged-1']);
  assert.deepEqual(await rejoin(2n), ['damaged-1']);
  await createMember(io, 'keyless');
  assert.deepEqual(await rejoin(3n), ['damaged-1']);
  await createMember(io, 'full');
  await io.disk.writeFileAtomically(join(DIR, 'backend', 'CURRENT'), utf8Bytes('damaged'));
  assert.deepEqual(await rejoin(4n), ['damaged-1', 'damaged-2']);
  await createMember(io, 'full');
  assert.deepEqual(await rejoin(5n), ['damaged-3']);
  await createMember(io, 'logged');
  assert.deepEqual(await rejoin(6n), ['damaged-1']);
  assert.deepEqual(await inspectDirectory(io.disk, CONFIG), { type: 'member' });
});
