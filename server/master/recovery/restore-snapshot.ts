import { randomBytes } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { assert } from '../../../base/assert.ts';
import { readBytes } from '../../../config/files.ts';
import type { RestoreSettings } from '../../../config/snapshot-options.ts';
import { UsageError } from '../../../config/usage-error.ts';
import type { Disk } from '../../../io/interfaces.ts';
import type { MemberIo } from '../../../member/member-io.ts';
import { isIgnoredName } from '../../../member/start/data-directory.ts';
import { certificatesIn } from '../../../pki/root-ca.ts';
import type { Backend } from '../../../storage/backend/backend.ts';
import { type BackendValues, indexValues } from '../../archive/current-values.ts';
import { restoreIo, restoreSnapshot } from '../../archive/snapshot-restore.ts';
import { withScratch } from '../../process/scratch.ts';
import { restoringFileOf } from '../start/file-check.ts';
import { writeText } from '../state/checked-files.ts';
import { type MasterPaths, pathsOf } from '../state/directory.ts';
import { finishReplacing, hasAuthorities, readKeys, type StoredKeys } from '../state/keys/authorities.ts';
import { collectEvidence, findForeignKeys, newestMs } from '../state/keys/fingerprints.ts';
import { readCopy } from '../state/settings/copy.ts';
import { type PlanSummary, summarizePlan } from './describe.ts';
import { findObstacle, planForDirectory } from './prepare.ts';

type MasterRestore = RestoreSettings & { readonly pki: string };

/**
 * Creates the directory of a first master from a snapshot and a copy of any master's pki/, and returns the plan
 * that its first start will follow.
 * It can be repeated after an interruption, and a failure leaves nothing behind.
 * Errors: UsageError; ExitError that names a damaged file of the copy; those of `restoreSnapshot`.
 */
export async function restoreMasterSnapshot(
  file: string,
  settings: MasterRestore,
  io = restoreIo(),
): Promise<PlanSummary> {
  const paths = pathsOf(settings.dataDir);
  if (settings.initialCluster.length > 1) throw new UsageError('--pki restores one master; the others join it');
  const saved = await readSaved(settings);
  await assertBlank(paths, io.disk);
  const isNew = !(await io.disk.exists(paths.root));
  await io.disk.makeDirectory(paths.root);
  const lock = await io.disk.lock(paths.root);
  try {
    await assertBlank(paths, io.disk);
    return await fill(paths, { file, settings, saved }, io);
  } finally {
    await lock.release();
    if (isNew && (await io.disk.list(paths.root)).length === 0) await io.disk.removeTree(paths.root);
  }
}

/** Returns the plan of that restore, which it tries in a temporary directory. Errors: as above. */
export const planSnapshotRestore = (file: string, settings: MasterRestore): Promise<PlanSummary> =>
  withScratch((dataDir) => restoreMasterSnapshot(file, { ...settings, dataDir }));

/** The operator's copy of pki/. */
interface Saved {
  readonly keys: StoredKeys;
  readonly prefix: string;
  readonly files: ReadonlyMap<string, Uint8Array>;
}

async function readSaved({ pki }: MasterRestore): Promise<Saved> {
  if (!hasAuthorities({ pki })) readBytes(join(pki, 'ca.crt'), '--pki');
  const [keys, copy] = [readKeys({ pki }), readCopy({ pki })];
  const files = new Map<string, Uint8Array>();
  for (const name of await readdir(pki, { recursive: true }))
    if ((await stat(join(pki, name))).isFile()) files.set(name, readBytes(join(pki, name), '--pki'));
  return { keys, prefix: (copy?.shared['etcd-prefix'] ?? '/registry').replace(/\/+$/, ''), files };
}

async function assertBlank(paths: MasterPaths, disk: Disk): Promise<void> {
  if (!(await disk.exists(paths.root)) || (await disk.exists(restoringFileOf(paths)))) return;
  if (!(await disk.list(paths.root)).every((name) => isIgnoredName(name) || /^restoring\..*tmp$/.test(name)))
    throw new UsageError(`--data-dir: ${paths.root} is not empty; move it away first`);
}

/** No master starts in the directory while the marker exists, and the next restore discards what it finds. */
async function fill(
  paths: MasterPaths,
  { file, settings, saved }: { readonly file: string; readonly settings: MasterRestore; readonly saved: Saved },
  io: MemberIo,
): Promise<PlanSummary> {
  const { disk } = io;
  const discard = async (): Promise<void> => {
    for (const path of [paths.store, paths.pki]) await disk.removeTree(path);
  };
  await writeText(restoringFileOf(paths), '', disk);
  await discard();
  // A new cluster ID keeps out the masters of an earlier restore, which have the same keys.
  const initialClusterToken = randomBytes(16).toString('hex');
  let outcome: PlanSummary | { readonly error: unknown } | undefined;
  const inspect = async (backend: Backend): Promise<void> => {
    outcome = await planFor(await indexValues(backend), saved, settings);
  };
  try {
    await restoreSnapshot(file, { ...settings, dataDir: paths.store, initialClusterToken, inspect }, io);
    for (const [name, content] of saved.files) {
      await disk.makeDirectory(dirname(join(paths.pki, name)));
      await disk.writeFileAtomically(join(paths.pki, name), content);
    }
    await finishReplacing(paths, disk);
  } catch (error) {
    outcome = { error };
    await discard();
  }
  await disk.syncDirectory(paths.root);
  await disk.remove(restoringFileOf(paths));
  await disk.syncDirectory(paths.root);
  assert(outcome !== undefined, 'a restore inspects its rows');
  if ('error' in outcome) throw outcome.error;
  return outcome;
}

/** The flags of the first start can still remove an obstacle, so it is only reported. */
function planFor(values: BackendValues, saved: Saved, settings: MasterRestore): Promise<PlanSummary> {
  return withScratch(async (scratch) => {
    const plan = await planForDirectory(values, { kind: 'restore', pki: settings.pki, scratch });
    await assertKeysFit(values, { ...saved, keys: { ...saved.keys, ...plan.keys } }, settings);
    const obstacle = await findObstacle(plan, values, { scratch, pki: pathsOf(settings.dataDir).pki });
    const warnings = [
      ...plan.warnings,
      ...(obstacle === undefined ? [] : [`before the first start: ${obstacle.message}`]),
    ];
    return summarizePlan({ ...plan, warnings });
  });
}

async function assertKeysFit(values: BackendValues, { keys, prefix }: Saved, { pki }: MasterRestore): Promise<void> {
  const evidence = await collectEvidence(values.under);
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
