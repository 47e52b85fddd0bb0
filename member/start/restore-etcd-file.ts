import { StoreError } from '../../base/store-error.ts';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { sizeOfWrite } from '../../storage/backend/write-queue.ts';
import { auditBoltFile, BoltReader } from '../../storage/etcd-file/bolt-reader.ts';
import { assertDigest, databaseBytes, digestOf } from '../../storage/etcd-file/digest.ts';
import { type Imported, type ImportOptions, importRows } from '../../storage/etcd-file/import.ts';
import { assertEtcdFile } from '../../storage/etcd-file/recognize.ts';
import type { MemberConfig } from '../config.ts';
import { beginGeneration } from '../generation/generation.ts';
import type { MemberIo } from '../member-io.ts';
import { loadingMeter } from '../progress.ts';
import { classifyDirectory, type DirectoryKind } from './classify-directory.ts';
import { lockDirectories } from './data-directory.ts';
import { keepFounding, NO_RECORD } from './founding-record.ts';
import { restoreInside } from './restored-directory.ts';
import { openMember } from './startup.ts';

export interface RestoreOptions extends ImportOptions {
  /** The snapshot file, an absolute path. */
  readonly path: string;
  /** Accepts a file with a missing or wrong SHA-256, such as a database copied from a data directory. */
  readonly skipHashCheck: boolean;
  /** Called with the restored rows, before they take effect. An error aborts the restore. */
  readonly inspect?: (backend: Backend) => Promise<void>;
  /** Called after the data is written and before it takes effect. An error aborts the restore. */
  readonly confirm?: () => Promise<void>;
}

/**
 * Founds a member of the configured cluster from an etcd snapshot file. All members must be restored from the same file
 * with the same options. Those are part of the cluster id, so mismatched members reject each other instead of serving
 * different stores. The file, the directory and the free space are checked before anything is written, and the restore
 * is atomic (restored-directory.ts).
 * Errors: EtcdFileError; INTERNAL with a message for the operator if the data directory is not empty or the
 * configuration is wrong; DiskError.
 */
export async function restoreEtcdFile(config: MemberConfig, io: MemberIo, options: RestoreOptions): Promise<Imported> {
  const file = await io.disk.open(options.path, 'read');
  try {
    await assertEtcdFile(file);
    const digest = await digestOf(file);
    if (!options.skipHashCheck) assertDigest(digest);
    // Without a matching digest, verify the file's structure.
    if (!digest.isEqual) await auditBoltFile(file, databaseBytes(await file.size()).sizeBytes);
    const token = `${config.initialClusterToken}/${digest.digest.toString('hex')}/${options.bumpRevision}`;
    const sizeBytes = await file.size();
    const reader = await BoltReader.open(file, databaseBytes(sizeBytes).sizeBytes, { audit: false });
    const loadFile = async (backend: Backend): Promise<Imported> => {
      const imported = await loadEtcdRows(reader, backend, { ...options, onBytes: loadingMeter(io, sizeBytes) });
      await options.inspect?.(backend);
      return imported;
    };
    return await restoreRows(config, io, { token, neededBytes: sizeBytes, load: loadFile, confirm: options.confirm });
  } finally {
    await file.close();
  }
}

/** The initial state of a restored member. */
export interface RestoredRows<T> {
  /** Replaces the cluster token. It must identify the rows, because it stands in for the founding protocol. */
  readonly token: string;
  readonly neededBytes: number;
  /** What the directory must have. Default: `empty`. */
  readonly into?: Extract<DirectoryKind, 'empty' | 'etcd'>;
  /** Adds the rows to the new member's backend and syncs it. */
  readonly load: (backend: Backend) => Promise<T>;
  readonly confirm?: (() => Promise<void>) | undefined;
}

/** Atomically founds a member whose store has the given rows. Errors: as for `restoreEtcdFile`, and those of `load`. */
export async function restoreRows<T>(config: MemberConfig, io: MemberIo, rows: RestoredRows<T>): Promise<T> {
  const lock = await takeEmpty(io, config, rows);
  try {
    return await restoreInside(io.disk, config.dataDir, async (dataDir) => {
      const own = { ...config, dataDir, initialClusterState: 'new', initialClusterToken: rows.token } as const;
      const result = await foundWithRows(own, io, rows.load);
      await rows.confirm?.();
      return result;
    });
  } finally {
    await lock.release();
  }
}

/** Founds a member in the usual way and adds the rows to its initial state. */
export async function foundWithRows<T>(config: MemberConfig, io: MemberIo, load: RestoredRows<T>['load']): Promise<T> {
  const { wal, backends } = await openMember(config, io, { clock: io.clock, synced: () => undefined });
  try {
    // The cluster id already identifies the initial state, so the founding protocol is not needed.
    const generation = beginGeneration(io.clock.wallMs(), { isRestored: true });
    await keepFounding(io.disk, config.dataDir, { ...NO_RECORD, generation });
    return await load(backends.backend);
  } finally {
    await wal.close();
    await backends.close();
  }
}

/** Adds the rows of an etcd file to a backend, and syncs it. Errors: EtcdFileError; DiskError. */
export async function loadEtcdRows(
  reader: BoltReader,
  backend: Backend,
  options: ImportOptions & { readonly onBytes?: (bytes: number) => void },
): Promise<Imported> {
  const rows = importRows(reader, options);
  let step = await rows.next();
  while (step.done !== true) {
    options.onBytes?.(sizeOfWrite(step.value));
    // The next batch is read while this one is written.
    [, step] = await Promise.all([backend.write(step.value), rows.next()]);
  }
  await backend.sync();
  return step.value;
}

/**
 * Locks the directory for a restore. It must be missing or empty, except for leftovers of an interrupted restore.
 * Errors: INTERNAL with a message for the operator; DiskError.
 */
async function takeEmpty(
  io: MemberIo,
  config: MemberConfig,
  { neededBytes, into = 'empty' }: RestoredRows<unknown>,
): Promise<{ release(): Promise<void> }> {
  const { disk, freeDiskBytes } = io;
  const { dataDir } = config;
  await assertKind(disk, dataDir, into);
  const lock = await lockDirectories(disk, { dataDir });
  try {
    await assertKind(disk, dataDir, into);
    const freeBytes = (await freeDiskBytes?.(dataDir)) ?? Number.POSITIVE_INFINITY;
    if (freeBytes < neededBytes)
      throw new DiskError(
        'NO_SPACE',
        dataDir,
        `the store takes ${neededBytes} bytes, ${freeBytes} are free here. Nothing was written`,
      );
    return lock;
  } catch (error) {
    await lock.release();
    throw error;
  }
}

async function assertKind(disk: Disk, dataDir: string, kind: DirectoryKind): Promise<void> {
  if ((await classifyDirectory(disk, { dataDir })).kind === kind) return;
  throw new StoreError(
    'INTERNAL',
    `the data directory ${dataDir} is not empty: a restore needs an empty or new directory`,
  );
}
