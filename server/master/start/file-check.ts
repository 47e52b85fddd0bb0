/** Checks and repairs a master's directory: before its member starts, before its API server starts, and while it runs. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { EXIT, ExitError, UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Logger } from '../../../io/interfaces.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import type { Ending } from '../../process/shutdown.ts';
import type { Task } from '../reconciler/reconciler.ts';
import { COMMON_FILE, type LocalSettings } from '../settings/local.ts';
import type { StartSettings } from '../settings/start-check.ts';
import { createDamageError } from '../state/checked-files.ts';
import { hasStore, type MasterPaths, placeRecord, REPLACE_MASTER } from '../state/directory.ts';
import { finishReplacing, REPLACE_PKI, readKeys, SPARE_FILE, writeSpare } from '../state/keys/authorities.ts';
import { writeAdminKubeconfig } from '../state/keys/credentials.ts';
import {
  findForeignKeys,
  type KeyEvidence,
  proposeFingerprints,
  readEvidence,
  writeFingerprints,
} from '../state/keys/fingerprints.ts';
import { ensureLeaves, type Leaf } from '../state/keys/leaves.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { COPY_FILE, REPLACE_COPY, readIntactCopy } from '../state/settings/copy.ts';
import { inRecordOrder, type Master } from './voter.ts';

/** Exists while `keelson snapshot restore` fills the directory. */
export const restoringFileOf = ({ root }: MasterPaths): string => join(root, 'restoring');

/** Checks that a directory without a record is blank or completely restored. Errors: UsageError; ExitError. */
export function assertNotPartial(paths: MasterPaths): void {
  if (existsSync(restoringFileOf(paths)))
    throw new UsageError(
      `--data-dir: the restore into ${paths.root} is incomplete; run keelson snapshot restore again`,
    );
  // Release 0.3.0 kept no spare of the record. A master that took itself for restored would turn the backup off.
  const settings = join(paths.root, 'settings');
  if (hasStore(paths) && existsSync(join(settings, COMMON_FILE)))
    throw createDamageError(
      `${paths.record} is missing`,
      `${REPLACE_MASTER}. If you have restored ${paths.store}, delete ${settings}`,
    );
}

/** Repairs the shared keys in a locked directory. Errors: DiskError; ExitError that names a file. */
export async function repairKeys(paths: MasterPaths, logger: Logger, disk = nodeDisk): Promise<void> {
  // A crash leaves temporary files, whose keys would outlast a rotation.
  for (const name of (await disk.exists(paths.pki)) ? await disk.list(paths.pki) : [])
    if (/\.\d+\.tmp$/.test(name)) await disk.removeTree(join(paths.pki, name));
  logRepairs(logger, await finishReplacing(paths, disk));
}

/**
 * Compares a starting master's files with its store, before anything is signed or encrypted with them. A founder's keys
 * become the cluster's. Errors: ExitError that names a file; StoreError; DiskError.
 */
export async function confirmFiles(
  { paths, record, logger }: Pick<Master, 'paths' | 'record' | 'logger'>,
  kv: KvClient,
  { copy, isFresh }: StartSettings,
): Promise<void> {
  if (record.state === 'founding') {
    const [keys, evidence] = [readKeys(paths), await readEvidence(kv)];
    if (findForeignKeys(keys, evidence, { isFresh: false }).length > 0)
      logger.warn({}, `the keys in ${paths.pki} are not those of the restored cluster, whose credentials are invalid`);
    const origin = await writeFingerprints(kv, { ...keys, origin: keys.origin ?? evidence.fingerprints?.origin });
    return void (await writeSpare(paths, { ...keys, origin }));
  }
  // A member that is fenced serves no reads. The periodic check follows when it does.
  const evidence = await readEvidence(kv).catch(() => undefined);
  if (evidence !== undefined) await confirmKeys(paths, evidence, { isFresh });
  if (readIntactCopy(paths) !== undefined) return;
  const file = join(paths.pki, COPY_FILE);
  if (copy.version > 0) return logRepairs(logger, [file]);
  if (isFresh && evidence?.settings !== undefined)
    throw createDamageError(`${file} is damaged or missing`, REPLACE_COPY);
  if (!isFresh || evidence === undefined)
    throw new ExitError(EXIT.failure, `${file} is damaged or missing; start the other masters`);
}

/** Reports whether it had to write the spare. Errors: ExitError that names a file; DiskError. */
async function confirmKeys(paths: MasterPaths, evidence: KeyEvidence, how: { isFresh: boolean }): Promise<boolean> {
  const keys = readKeys(paths);
  const [foreign] = findForeignKeys(keys, evidence, how);
  if (foreign !== undefined)
    throw createDamageError(`${join(paths.pki, foreign)} differs from the cluster's`, REPLACE_PKI);
  await writeSpare(paths, { ...keys, origin: evidence.fingerprints?.origin ?? keys.origin });
  return !keys.hasSpare;
}

/** The parts of a running master that its files depend on. */
export interface FileOwners {
  readonly kv: KvClient;
  readonly local: LocalSettings;
  readonly leaves: () => readonly Leaf[];
}

/** Returns the task that checks a running master's files, and the ending for damage that it cannot repair. */
export function watchFiles(
  master: Master,
  owners: FileOwners & { readonly server: { readonly digest: string } },
): { readonly task: Task; readonly ended: Promise<Ending> } {
  let end: (ending: Ending) => void;
  const ended = new Promise<Ending>((resolve) => {
    end = resolve;
  });
  let last = { digest: '', atMs: 0 };
  let isLost = false;
  const run = async (): Promise<void> => {
    const { digest } = owners.server;
    const isDue = digest !== last.digest || performance.now() >= last.atMs + MASTER_LIMITS.fileCheckMs;
    if (!isDue || master.record.state === 'founding') return;
    // The member keeps writing to deleted files. A second look rules out a log that is being replaced.
    const wasLost = isLost;
    isLost = !hasLog(master.paths);
    if (isLost && wasLost)
      end({ code: EXIT.failure, reason: `the data of this master, ${master.paths.store}, is missing` });
    if (isLost) return;
    last = { digest, atMs: performance.now() };
    await checkFiles(master, owners).catch((error: unknown) => {
      if (!(error instanceof ExitError && error.code === EXIT.corrupt)) throw error;
      end({ code: error.code, reason: error.message });
    });
  };
  return { task: { failure: 'cannot check the files of the master', run }, ended };
}

/**
 * Repairs the files of a running master. It must not overlap a change of the keys or the settings.
 * Errors: ExitError that names a file; StoreError; DiskError.
 */
export async function checkFiles(master: Master, { kv, local, leaves }: FileOwners): Promise<void> {
  const { paths, logger } = master;
  const repaired = [...(await finishReplacing(paths))];
  repaired.push(...(await inRecordOrder(master, () => placeRecord(paths, master.record))));
  if (await local.keep(local.copy)) repaired.push(join(paths.pki, COPY_FILE));
  await local.repairFiles();
  const { issued } = await ensureLeaves(leaves(), { ignoresDates: true });
  if (issued.length > 0) await writeAdminKubeconfig(paths, master.record.apiUrl);
  logRepairs(logger, [...repaired, ...issued.map(({ path }) => `${path}.crt`)]);
  const evidence = await readEvidence(kv);
  if (await confirmKeys(paths, evidence, { isFresh: false })) logRepairs(logger, [join(paths.pki, SPARE_FILE)]);
  await proposeFingerprints(kv, { ...readKeys(paths), peerUrl: master.record.peerUrl }, evidence);
}

function hasLog(paths: MasterPaths): boolean {
  const log = join(paths.store, 'wal');
  return hasStore(paths) && existsSync(log) && readdirSync(log).length > 0;
}

function logRepairs(logger: Logger, files: readonly string[]): void {
  if (files.length > 0) logger.warn({ files }, 'repaired damaged or missing files');
}
