/**
 * Cuts the power at every disk operation of each procedure that writes a master's files. The disk is the simulator's,
 * which drops what was not synced. The simulator itself covers the member's log, joins and the protocols.
 */

import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { Prng } from '../../base/prng.ts';
import { SimDisk } from '../../chaos/sim/disk.ts';
import { restoreSettings } from '../../config/snapshot-options.ts';
import { saveSnapshot } from '../../history/archive/snapshot-save.ts';
import type { Disk } from '../../io/interfaces.ts';
import { nodeFiles } from '../../io/node/files.ts';
import { checkCertificates, writeCertificates } from '../../server/archiver/certificates.ts';
import { nodeHost } from '../../server/host/node.ts';
import { restoreMasterSnapshot } from '../../server/master/recovery/restore-snapshot.ts';
import { repairKeys } from '../../server/master/start/file-check.ts';
import { loadText, parseChecked, writeChecked } from '../../server/master/state/checked-files.ts';
import {
  hasStore,
  type MasterMachine,
  type MasterPaths,
  type MasterRecord,
  machineAt,
  pathsOf,
  readRecord,
  restoringFileOf,
  writeRecord,
} from '../../server/master/state/directory.ts';
import {
  type Authorities,
  createAuthorities,
  placeAuthorities,
  readAuthorities,
  replaceAuthorities,
  rotationStages,
  SHARED_FILES,
} from '../../server/master/state/keys/authorities.ts';
import { masterLeaves, writeAdminKubeconfig } from '../../server/master/state/keys/credentials.ts';
import { ensureLeaves } from '../../server/master/state/keys/leaves.ts';
import { createSealKey } from '../../server/master/state/keys/sealing.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';
import { assertDigest, digestOf } from '../../storage/etcd-file/digest.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { startMembers } from '../kit/etcd.ts';

const folder = await temporaryFolder();
after(() => folder.remove());

const PATHS = pathsOf('/master');
const LEAVES = masterLeaves(PATHS, { apiHosts: [], storeHosts: [] }).filter(({ path }) => /admin|server/.test(path));
const KEYS = createAuthorities(Date.now());
const URLS = { apiUrl: 'https://m:1', clientUrl: 'https://m:2', peerUrl: 'https://m:3' };
const RECORD: MasterRecord = {
  formatVersion: 1,
  state: 'joining',
  name: 'm',
  address: 'm',
  ...URLS,
  others: [],
  shared: {},
};
const QUIET = { info: () => undefined, warn: () => undefined, error: () => undefined };

interface Procedure {
  readonly prepare?: (machine: MasterMachine) => Promise<unknown>;
  readonly run: (machine: MasterMachine) => Promise<unknown>;
  /** Checks the disk after a cut. `isDone` is set if the procedure had returned. */
  readonly check: (disk: SimDisk, isDone: boolean) => Promise<void>;
}

/** After each cut, the procedure must succeed when it is repeated, and its result must survive another cut. */
async function cutEverywhere({ prepare, run, check }: Procedure): Promise<void> {
  const prepared = new SimDisk({ prng: new Prng(0) });
  await prepare?.(machineOn(prepared));
  for (let step = 1, isCut = true; isCut; step++) {
    const disk = new SimDisk({ prng: new Prng(step) });
    for (const { path } of prepared.files()) {
      await disk.makeDirectory(dirname(path));
      await disk.writeFileAtomically(path, await prepared.readFile(path));
    }
    isCut = false;
    disk.tripIn(step, () => {
      isCut = true;
      disk.crash();
    });
    await run(machineOn(disk)).catch((error: unknown) => assert.ok(isCut, error as Error));
    disk.heal();
    assert.ok(isCut || step > 1, 'the procedure does not use the disk');
    if (isCut) {
      await check(disk, false);
      await run(machineOn(disk));
    }
    disk.crash('none');
    await check(disk, true);
  }
}

/** Returns the machine of a process that lasts until the disk's next crash. */
function machineOn(disk: SimDisk): MasterMachine {
  const read = (path: string): Buffer => {
    const content = disk.contentOf(path);
    if (content === undefined) throw Object.assign(new Error(`no such file: ${path}`), { code: 'ENOENT' });
    return Buffer.from(content);
  };
  const exists = (path: string): boolean => disk.files().some((file) => `${file.path}/`.startsWith(`${path}/`));
  const host = { ...nodeHost, disk: disk.mount(), files: { read, exists } };
  return machineAt({ ...host, withScratch: (work) => work('/scratch') }, PATHS.root);
}

/** Copies the disk's files to a real directory, for the readers that commands use. */
function exported(disk: SimDisk): MasterPaths {
  const root = join(folder.path, 'exported');
  rmSync(root, { recursive: true, force: true });
  for (const { path } of disk.files()) {
    mkdirSync(dirname(root + path), { recursive: true });
    writeFileSync(root + path, disk.contentOf(path) ?? '');
  }
  return pathsOf(root + PATHS.root);
}

async function placeKeys(machine: MasterMachine, keys = KEYS): Promise<void> {
  await placeAuthorities(machine, () => keys);
  await repairKeys(machine, QUIET);
}

/** Starts as a master does, and asserts that the files then hold one of the `allowed` sets. */
async function assertKeys(disk: SimDisk, allowed: readonly Authorities[]): Promise<void> {
  await repairKeys(machineOn(disk), QUIET);
  const texts = await Promise.all(SHARED_FILES.map((name) => loadText(join(PATHS.pki, name), disk)));
  assert.ok(allowed.some((keys) => SHARED_FILES.every((name, i) => keys[name] === texts[i])));
  assert.deepEqual(
    (await disk.list(PATHS.pki)).filter((name) => /tmp$|pending/.test(name)),
    [],
  );
}

test('the first start or a join', () =>
  cutEverywhere({
    run: (machine) => placeKeys(machine).then(() => writeRecord(machine, RECORD, undefined)),
    check: async (disk, isDone) => {
      const record = readRecord(exported(disk));
      if (!isDone && record === undefined) return;
      assert.deepEqual(record, RECORD);
      await assertKeys(disk, [KEYS]);
    },
  }));

test('a change of the record, which has two copies', () =>
  cutEverywhere({
    prepare: async (machine) => {
      const { disk } = machine;
      await disk.makeDirectory(PATHS.store);
      await disk.writeFileAtomically(join(PATHS.store, 'FORMAT'), new Uint8Array());
      await writeRecord(machine, RECORD, undefined);
    },
    run: (machine) => writeRecord(machine, { ...RECORD, state: 'promoting', name: 'n' }, RECORD),
    check: async (disk, isDone) => {
      const paths = exported(disk);
      if (isDone) rmSync(paths.record);
      assert.match(readRecord(paths)?.state ?? '', isDone ? /promoting/ : /joining|promoting/);
    },
  }));

test('a change of the settings, or a queued audit event', () =>
  cutEverywhere({
    prepare: ({ disk }) => writeChecked('/record', { version: 1 }, disk),
    run: ({ disk }) => writeChecked('/record', { version: 2 }, disk),
    check: async (disk, isDone) => {
      const version = parseChecked<{ version: number }>(await loadText('/record', disk))?.version;
      assert.ok(version === 2 || (version === 1 && !isDone));
    },
  }));

const STAGES = [KEYS, ...rotationStages(KEYS, { nowMs: Date.now(), sealKey: createSealKey() })];
for (const [i, next] of STAGES.slice(1).entries()) {
  const old = STAGES[i] ?? KEYS;
  test(`step ${i + 1} of a rotation of the CAs`, () =>
    cutEverywhere({
      prepare: (machine) => placeKeys(machine, old),
      run: (machine) => replaceAuthorities(machine, next),
      check: (disk, isDone) => assertKeys(disk, isDone ? [next] : [old, next]),
    }));
}

test('a repair of the keys', () =>
  cutEverywhere({
    prepare: async (machine) => {
      const { disk } = machine;
      await placeKeys(machine);
      await disk.remove(join(PATHS.pki, 'ca.key'));
      await disk.writeFileAtomically(join(PATHS.pki, 'seal.key'), Buffer.from(createSealKey()));
    },
    run: (machine) => repairKeys(machine, QUIET),
    check: async (disk) => assert.deepEqual(readAuthorities(machineOn(disk)), KEYS),
  }));

test('a renewal of the certificates and the kubeconfig', () =>
  cutEverywhere({
    prepare: (machine) => placeKeys(machine).then(() => ensureLeaves(LEAVES, machine)),
    run: (machine) =>
      ensureLeaves(LEAVES, machine, { isForced: true }).then(() => writeAdminKubeconfig(machine, URLS.apiUrl)),
    check: async (disk, isDone) => {
      const { issued } = await ensureLeaves(LEAVES, machineOn(disk));
      if (!isDone) return;
      assert.deepEqual(issued, []);
      const certificate = Buffer.from(await disk.readFile(join(PATHS.pki, 'admin.crt'))).toString('base64');
      assert.ok((await loadText(PATHS.kubeconfig, disk))?.includes(certificate));
    },
  }));

test('the keys of a restore from the archive', () => {
  const files = new Map(SHARED_FILES.map((name) => [`master/${name}`, Buffer.from(KEYS[name])]));
  return cutEverywhere({
    run: ({ disk }) => writeCertificates(files, PATHS.pki, disk),
    check: async (disk, isDone) =>
      isDone ? assertKeys(disk, [KEYS]) : checkCertificates(files, exported(disk).pki, nodeFiles),
  });
});

/** The simulated disk cannot sync a file's move to another directory, so this makes it durable at once. */
function withMoves(disk: Disk): Disk {
  const rename = async (from: string, to: string): Promise<void> => {
    const content = await disk.readFile(from).catch(() => undefined);
    if (content === undefined || dirname(from) === dirname(to)) return disk.rename(from, to);
    await disk.writeFileAtomically(to, content);
    await disk.remove(from);
  };
  return { ...disk, rename };
}

test('snapshot save, and snapshot restore --pki', async (t) => {
  const store = await startMembers(1);
  t.after(() => store.stop());
  const source = { endpoints: store.clientUrls };
  const whole = new SimDisk({ prng: new Prng(0) });
  await saveSnapshot('/backup.db', source, whole);
  const snapshot = await whole.readFile('/backup.db');
  await cutEverywhere({
    run: async ({ disk }) => (await disk.exists('/backup.db')) || saveSnapshot('/backup.db', source, disk),
    check: async (disk, isDone) => {
      if (isDone || (await disk.exists('/backup.db')))
        assertDigest(await digestOf(await disk.open('/backup.db', 'read')));
    },
  });

  const pki = '/saved';
  const settings = { ...restoreSettings(new Map([['data-dir', PATHS.root]])), pki };
  const isComplete = async (disk: Disk): Promise<boolean> =>
    (await disk.exists(join(PATHS.store, 'FORMAT'))) && !(await disk.exists(restoringFileOf(PATHS)));
  await cutEverywhere({
    prepare: async (machine) => {
      await placeAuthorities({ ...machine, pki }, () => KEYS);
      await machine.disk.writeFileAtomically('/backup.db', snapshot);
    },
    run: async (machine) => {
      const { disk } = machine;
      const io = {
        ...(await machine.openStorage()),
        disk: withMoves(disk),
        backends: new MemoryBackends(),
        freeDiskBytes: async () => undefined,
      };
      // A cut during the last sync leaves a complete directory, which a second restore must not discard.
      await ((await isComplete(disk))
        ? disk.syncDirectory(PATHS.root)
        : restoreMasterSnapshot('/backup.db', settings, {
            ...machine,
            disk: io.disk,
            openStorage: async () => io,
            printProgress: () => undefined,
          }));
    },
    check: async (disk, isDone) => {
      if (!isDone && !(await isComplete(disk))) return;
      const paths = exported(disk);
      assert.ok(hasStore(paths) && (await isComplete(disk)));
      assert.deepEqual(readAuthorities(paths), KEYS);
    },
  });
});
