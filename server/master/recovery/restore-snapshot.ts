import { dirname, join } from 'node:path';
import { assert } from '../../../base/assert.ts';
import { requireConsent } from '../../../config/consent.ts';
import { readBytes } from '../../../config/files.ts';
import type { RestoreSettings } from '../../../config/snapshot-options.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { type BackendValues, indexValues } from '../../../history/archive/current-values.ts';
import type { Disk } from '../../../io/interfaces.ts';
import { isIgnoredName } from '../../../member/start/directory-names.ts';
import { listIfFolder, removeDirectory } from '../../../member/start/own-files.ts';
import { certificatesIn } from '../../../pki/root-ca.ts';
import type { Backend } from '../../../storage/backend/backend.ts';
import { restoreSnapshot } from '../../archive/snapshot-restore.ts';
import { consentOn } from '../../host/consent.ts';
import type { Host } from '../../host/host.ts';
import { writeText } from '../state/checked-files.ts';
import { type MasterMachine, machineAt, pathsOf, restoringFileOf } from '../state/directory.ts';
import { finishReplacing, hasAuthorities, KEY_FILES, readKeys, type StoredKeys } from '../state/keys/authorities.ts';
import { evidenceIn, findForeignKeys, newestMs } from '../state/keys/fingerprints.ts';
import { readCopy } from '../state/settings/copy.ts';
import { type PlanSummary, summarizePlan } from './describe.ts';
import { setKeysAside } from './former-keys.ts';
import { findRestoreRisks, findSnapshotRisks } from './losses.ts';
import { findObstacle } from './obstacle.ts';
import { readRecords } from './point.ts';
import { type Planner, planForDirectory } from './prepare.ts';

interface MasterRestore extends RestoreSettings {
  readonly pki: string;
  readonly allowsDataLoss?: boolean;
  /** Skips the watch of the archive, which takes seconds. */
  readonly isDryRun?: boolean;
}

/**
 * Creates the directory of a first master from a snapshot and a copy of any master's pki/, and returns the plan
 * that its first start will follow.
 * It can be repeated after an interruption, and a failure leaves nothing behind.
 * Errors: UsageError; ExitError that names a damaged file of the copy; those of `restoreSnapshot`.
 */
export async function restoreMasterSnapshot(file: string, settings: MasterRestore, host: Host): Promise<PlanSummary> {
  const machine = machineAt(host, settings.dataDir);
  if (settings.initialCluster.length > 1) throw new UsageError('--pki restores one master; the others join it');
  const saved = await readSaved({ ...machine, pki: settings.pki });
  await assertEmpty(machine, host.disk);
  const isNew = !(await host.disk.exists(machine.root));
  await host.disk.makeDirectory(machine.root);
  const lock = await host.disk.lock(machine.root);
  try {
    await assertEmpty(machine, host.disk);
    return await fill(machine, { file, settings, saved });
  } finally {
    await lock.release();
    if (isNew && (await host.disk.list(machine.root)).length === 0) await host.disk.removeTree(machine.root);
  }
}

/** Returns the plan of that restore, which it tries in a temporary directory. Errors: as above. */
export const planSnapshotRestore = (file: string, settings: MasterRestore, host: Host): Promise<PlanSummary> =>
  host.withScratch((dataDir) =>
    restoreMasterSnapshot(file, { ...settings, dataDir, allowsDataLoss: true, isDryRun: true }, host),
  );

/** The operator's copy of pki/. */
interface Saved {
  readonly keys: StoredKeys;
  readonly prefix: string;
  readonly files: ReadonlyMap<string, Uint8Array>;
}

async function readSaved(folder: MasterMachine): Promise<Saved> {
  const { pki } = folder;
  if (!hasAuthorities(folder)) readBytes(join(pki, 'ca.crt'), '--pki', folder.files);
  const keys = readKeys(folder);
  const copy = readCopy(folder);
  const files = new Map<string, Uint8Array>();
  const add = async (name: string): Promise<void> => {
    const inside = await folder.disk.list(join(pki, name)).catch(() => undefined);
    if (inside === undefined) files.set(name, readBytes(join(pki, name), '--pki', folder.files));
    for (const each of inside ?? []) await add(join(name, each));
  };
  await add('');
  return { keys, prefix: (copy?.shared['etcd-prefix'] ?? '/registry').replace(/\/+$/, ''), files };
}

async function assertEmpty(machine: MasterMachine, disk: Disk): Promise<void> {
  if (!(await disk.exists(machine.root))) return;
  const marker = await disk.readFile(restoringFileOf(machine)).catch(() => undefined);
  if (marker?.length === 0) return;
  if (!(await disk.list(machine.root)).every((name) => isIgnoredName(name) || /^restoring\..*tmp$/.test(name)))
    throw new UsageError(`--data-dir: ${machine.root} is not empty; move it away first`);
}

/**
 * Restores a snapshot and its keys into a master's directory. A marker exists meanwhile: no master starts in the
 * directory, and the next restore discards what it finds.
 */
async function fill(
  machine: MasterMachine,
  { file, settings, saved }: { readonly file: string; readonly settings: MasterRestore; readonly saved: Saved },
): Promise<PlanSummary> {
  const { disk } = machine;
  const names = [...saved.files.keys()];
  await writeText(restoringFileOf(machine), '', disk);
  await removeDirectory(disk, machine.store);
  let isPlacing = false;
  // A new cluster ID keeps out the masters of an earlier restore, which have the same keys.
  const initialClusterToken = machine.random.hex(16);
  let outcome: PlanSummary | { readonly error: unknown } | undefined;
  const inspect = async (backend: Backend): Promise<void> => {
    outcome = await planFor(await indexValues(backend), saved, { ...settings, host: machine });
  };
  try {
    await restoreSnapshot(
      file,
      { ...settings, dataDir: machine.store, initialClusterToken, inspect },
      await machine.openStorage(),
    );
    await setKeysAside(machine, names);
    isPlacing = true;
    for (const [name, content] of saved.files) {
      await disk.makeDirectory(dirname(join(machine.pki, name)));
      await disk.writeFileAtomically(join(machine.pki, name), content);
    }
    await finishReplacing(machine);
  } catch (error) {
    outcome = { error };
    await removeDirectory(disk, machine.store);
    if (isPlacing) await removeCopied(machine, names);
  }
  await disk.syncDirectory(machine.root);
  await disk.remove(restoringFileOf(machine));
  await disk.syncDirectory(machine.root);
  assert(outcome !== undefined, 'a restore inspects its rows');
  if ('error' in outcome) throw outcome.error;
  return outcome;
}

/** Deletes the files that a failed restore has written to `pki/`, and that folder if it has no others. */
async function removeCopied({ disk, pki }: MasterMachine, names: readonly string[]): Promise<void> {
  for (const name of new Set([...names, ...KEY_FILES])) await disk.removeTree(join(pki, name));
  if ((await listIfFolder(disk, pki))?.length === 0) await disk.removeTree(pki);
}

/**
 * Returns the plan for the restored data. An obstacle is only a warning here, because the flags of the first start can
 * still remove it.
 */
function planFor(
  values: BackendValues,
  saved: Saved,
  { host, ...settings }: MasterRestore & Pick<Planner, 'host'>,
): Promise<PlanSummary> {
  return host.withScratch(async (scratch) => {
    const plan = await planForDirectory(values, { host, kind: 'restore', pki: settings.pki, scratch });
    await assertKeysFit(values, { ...saved, keys: { ...saved.keys, ...plan.keys } }, settings);
    await requireConsent(consentOn(host, 'allow-data-loss', settings.allowsDataLoss), () =>
      settings.isDryRun ? findRestoreRisks(plan) : findSnapshotRisks(plan, host),
    );
    const obstacle = await findObstacle(plan, values, { host, scratch, pki: pathsOf(settings.dataDir).pki });
    const warnings = [
      ...plan.warnings,
      ...(obstacle === undefined ? [] : [`before the first start: ${obstacle.message}`]),
    ];
    return summarizePlan({ ...plan, warnings });
  });
}

async function assertKeysFit(values: BackendValues, { keys, prefix }: Saved, { pki }: MasterRestore): Promise<void> {
  const evidence = evidenceIn(await readRecords(values.under));
  const createdMs = await readPublishedMs(values, prefix);
  const [foreign] = findForeignKeys(keys, evidence, { isFresh: false, createdMs });
  if (foreign === undefined) return;
  throw new UsageError(
    `--pki: ${join(pki, foreign)} does not belong to this snapshot: it is of another cluster, is damaged, or was replaced by a rotation. Use a copy of pki/ that is as new as the snapshot. Nothing was restored`,
  );
}

/** Returns the date of the newest CA that the cluster published to its Pods, for a snapshot without fingerprints. */
async function readPublishedMs(values: BackendValues, prefix: string): Promise<number | undefined> {
  for await (const { value } of values.under(`${prefix}/configmaps/kube-system/kube-root-ca.crt`)) {
    try {
      return newestMs(certificatesIn(Buffer.from(value).toString().replaceAll('\\n', '\n')));
    } catch {
      // Users can edit it.
    }
  }
  return undefined;
}
