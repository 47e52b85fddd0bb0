/** Checks and repairs a master's directory: before its member starts, before its API server starts, and while it runs. */

import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { EXIT, ExitError, UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Logger } from '../../../io/interfaces.ts';
import { RESTORING } from '../../../member/start/restored-directory.ts';
import type { Ending } from '../../process/shutdown.ts';
import { AGAIN, type Reconciler } from '../reconciler/reconciler.ts';
import { COMMON_FILE, type LocalSettings } from '../settings/local.ts';
import type { StartSettings } from '../settings/start-check.ts';
import { createDamageError } from '../state/checked-files.ts';
import {
  hasStore,
  type MasterMachine,
  placeRecord,
  REPLACE_MASTER,
  restoreRequestOf,
  restoringFileOf,
  spareRecordOf,
} from '../state/directory.ts';
import { finishReplacing, REPLACE_PKI, readKeys, SPARE_FILE, writeSpare } from '../state/keys/authorities.ts';
import { writeAdminKubeconfig } from '../state/keys/credentials.ts';
import {
  findForeignKeys,
  type KeyEvidence,
  proposeFingerprints,
  readEvidence,
  writeFingerprints,
} from '../state/keys/fingerprints.ts';
import { ensureLeaves } from '../state/keys/leaves.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { inRecordOrder, type Master, type RunningMaster } from '../state/master.ts';
import { COPY_FILE, REPLACE_COPY, readIntactCopy } from '../state/settings/copy.ts';

/** Checks that a directory without a record is empty or completely restored. Errors: UsageError; ExitError. */
export function assertNotPartial(machine: MasterMachine): void {
  if (machine.files.exists(restoringFileOf(machine)))
    throw new UsageError(
      `--data-dir: the restore into ${machine.root} is incomplete; run keelson snapshot restore again`,
    );
  // A directory of release 0.3.0 has no spare record, so only this file shows that a master has run here and lost its
  // record. If the master took the directory for a restored one, it would turn the backup off.
  const settings = join(machine.root, 'settings');
  if (hasStore(machine) && machine.files.exists(join(settings, COMMON_FILE)))
    throw createDamageError(`${machine.record} is missing`, {
      ...REPLACE_MASTER,
      text: `${REPLACE_MASTER.text}. If you have restored ${machine.store}, delete ${settings}`,
    });
}

/**
 * Checks that a directory without a record has no remains of an interrupted restore of the archive. Only `--init` may
 * continue one, and only if all data is there. Errors: UsageError.
 */
export function assertNotRestoring(machine: MasterMachine, { isInit }: { readonly isInit: boolean }): void {
  if (isInit && hasStore(machine)) return;
  if ([restoreRequestOf(machine), join(machine.store, RESTORING)].some((path) => machine.files.exists(path)))
    throw new UsageError(
      `--data-dir: the restore into ${machine.root} is incomplete; repeat its command, or move the directory away`,
    );
}

/** Repairs the shared keys in a locked directory. Errors: DiskError; ExitError that names a file. */
export async function repairKeys(machine: MasterMachine, logger: Logger): Promise<void> {
  const { disk } = machine;
  // A crash leaves temporary files, whose keys would outlast a rotation.
  for (const name of (await disk.exists(machine.pki)) ? await disk.list(machine.pki) : [])
    if (/\.\d+\.tmp$/.test(name)) await disk.removeTree(join(machine.pki, name));
  logRepairs(logger, await finishReplacing(machine));
}

/**
 * Compares a starting master's files with its store, before anything is signed or encrypted with them. A founder's keys
 * become the cluster's. Errors: ExitError that names a file; StoreError; DiskError.
 */
export async function confirmFiles(
  { machine, record, logger }: Pick<Master, 'machine' | 'record' | 'logger'>,
  kv: KvClient,
  { copy, isFresh }: StartSettings,
): Promise<void> {
  if (record.state === 'founding') {
    const keys = readKeys(machine);
    const evidence = await readEvidence(kv);
    if (findForeignKeys(keys, evidence, { isFresh: false }).length > 0)
      logger.warn(
        {},
        `the keys in ${machine.pki} are not those of the restored cluster, whose credentials are invalid`,
      );
    const origin = await writeFingerprints(
      kv,
      { ...keys, origin: keys.origin ?? evidence.fingerprints?.origin },
      record,
    );
    return void (await writeSpare(machine, { ...keys, origin }));
  }
  // A member that is fenced serves no reads. The periodic check follows when it does.
  const evidence = await readEvidence(kv).catch(() => undefined);
  if (evidence !== undefined) await confirmKeys(machine, evidence, { isFresh });
  if (readIntactCopy(machine) !== undefined) return;
  const file = join(machine.pki, COPY_FILE);
  if (copy.version > 0) return logRepairs(logger, [file]);
  if (isFresh && evidence?.settings !== undefined)
    throw createDamageError(`${file} is damaged or missing`, REPLACE_COPY);
  if (!isFresh || evidence === undefined)
    throw new ExitError(EXIT.failure, `${file} is damaged or missing; start the other masters`);
}

/** Reports whether it had to write the spare. Errors: ExitError that names a file; DiskError. */
async function confirmKeys(machine: MasterMachine, evidence: KeyEvidence, how: { isFresh: boolean }): Promise<boolean> {
  const keys = readKeys(machine);
  const [foreign] = findForeignKeys(keys, evidence, how);
  if (foreign !== undefined)
    throw createDamageError(`${join(machine.pki, foreign)} differs from the cluster's`, REPLACE_PKI);
  await writeSpare(machine, { ...keys, origin: evidence.fingerprints?.origin ?? keys.origin });
  return !keys.hasSpare;
}

/** Returns the reconcilers that check a running master's files. They call `end` for damage that they cannot repair. */
export function fileReconcilers(
  master: RunningMaster,
  { local, end }: { readonly local: LocalSettings; readonly end: (ending: Ending) => void },
): readonly Reconciler[] {
  const { machine, server, kv } = master;
  const everyMs = MASTER_LIMITS.fileCheckMs;
  let isLost = false;
  let intact = '';
  // The member keeps writing to deleted files. A second look rules out a log that is being replaced.
  const checkLog = async (): Promise<unknown> => {
    const wasLost = isLost;
    isLost = !(await hasLog(machine));
    if (isLost && wasLost) end({ code: EXIT.failure, reason: `the data of this master, ${machine.store}, is missing` });
    return isLost && AGAIN;
  };
  const check = async (): Promise<void> => {
    try {
      if (!(await hasLog(machine))) return;
      // Verifying the certificates costs far more than reading them.
      const digest = await digestFiles(machine);
      if (digest !== intact) {
        await repairFiles(master, local);
        if (digest === (await digestFiles(machine))) intact = digest;
      }
      await compareKeys(master, kv);
    } catch (error) {
      if (!(error instanceof ExitError && error.code === EXIT.corrupt)) throw error;
      end({ ...error, reason: error.message });
    }
  };
  return [
    { name: 'store-files', inputs: { everyMs }, reconcile: checkLog },
    { name: 'files', inputs: { local: () => server.digest, everyMs }, isExclusive: true, reconcile: check },
  ];
}

/** Repairs the files of a running master. Errors: ExitError that names a file; DiskError. */
export async function repairFiles(master: Master, local: LocalSettings): Promise<void> {
  const { machine, logger } = master;
  const repaired = [...(await finishReplacing(machine))];
  repaired.push(...(await inRecordOrder(master, () => placeRecord(machine, master.record))));
  if (await local.keep(local.copy)) repaired.push(join(machine.pki, COPY_FILE));
  await local.repairFiles();
  const { issued } = await ensureLeaves(master.leaves, machine, { ignoresDates: true });
  if (issued.length > 0) await writeAdminKubeconfig(machine, master.record.apiUrl);
  logRepairs(logger, [...repaired, ...issued.map(({ path }) => `${path}.crt`)]);
}

/** Compares a running master's keys with its store. Errors: ExitError that names a file; StoreError; DiskError. */
export async function compareKeys({ machine, record, logger }: Master, kv: KvClient): Promise<void> {
  const evidence = await readEvidence(kv);
  if (await confirmKeys(machine, evidence, { isFresh: false })) logRepairs(logger, [join(machine.pki, SPARE_FILE)]);
  await proposeFingerprints(kv, { ...readKeys(machine), peerUrl: record.peerUrl }, evidence);
}

/** Returns a hash of all that `repairFiles` reads. */
async function digestFiles(machine: MasterMachine): Promise<string> {
  const { disk, files } = machine;
  const list = async (folder: string) => (await disk.list(folder).catch(() => [])).map((name) => join(folder, name));
  const digest = createHash('sha256');
  for (const path of [
    machine.record,
    spareRecordOf(machine),
    ...(await list(machine.pki)),
    ...(await list(join(machine.root, 'settings'))),
  ]) {
    try {
      digest.update(path).update(files.read(path));
    } catch {
      // A missing or unreadable file changes the hash too.
    }
  }
  return digest.digest('hex');
}

async function hasLog(machine: MasterMachine): Promise<boolean> {
  const log = join(machine.store, 'wal');
  return hasStore(machine) && machine.files.exists(log) && (await machine.disk.list(log)).length > 0;
}

function logRepairs(logger: Logger, files: readonly string[]): void {
  if (files.length > 0) logger.warn({ files }, 'repaired damaged or missing files');
}
