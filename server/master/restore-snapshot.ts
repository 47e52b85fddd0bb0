import { randomBytes } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readBytes } from '../../config/files.ts';
import type { RestoreSettings } from '../../config/snapshot-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { Disk } from '../../io/interfaces.ts';
import type { MemberIo } from '../../member/member-io.ts';
import { isIgnoredName } from '../../member/start/data-directory.ts';
import { certificatesIn } from '../../pki/root-ca.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { type BackendValues, indexValues } from '../archive/current-values.ts';
import { restoreIo, restoreSnapshot } from '../archive/snapshot-restore.ts';
import { writeText } from './checked-files.ts';
import { type MasterPaths, pathsOf } from './directory.ts';
import { restoringFileOf } from './file-check.ts';
import { finishReplacing, hasAuthorities, readKeys, type StoredKeys } from './keys/authorities.ts';
import { collectEvidence, findForeignKeys, newestMs } from './keys/fingerprints.ts';
import { readCopy } from './settings/copy.ts';

type MasterRestore = RestoreSettings & { readonly pki: string };

/**
 * Creates the directory of a first master from a snapshot and a copy of any master's pki/, and returns the revision.
 * It can be repeated after an interruption, and a failure leaves nothing behind.
 * Errors: UsageError; ExitError that names a damaged file of the copy; those of `restoreSnapshot`.
 */
export async function restoreMasterSnapshot(file: string, settings: MasterRestore, io = restoreIo()): Promise<number> {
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
): Promise<number> {
  const { disk } = io;
  const discard = async (): Promise<void> => {
    for (const path of [paths.store, paths.pki]) await disk.removeTree(path);
  };
  await writeText(restoringFileOf(paths), '', disk);
  await discard();
  // A new cluster ID keeps out the masters of an earlier restore, which have the same keys.
  const initialClusterToken = randomBytes(16).toString('hex');
  const inspect = (backend: Backend): Promise<void> => assertKeysFit(backend, saved, settings);
  let outcome: { readonly revision: number } | { readonly error: unknown };
  try {
    outcome = await restoreSnapshot(file, { ...settings, dataDir: paths.store, initialClusterToken, inspect }, io);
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
  if ('error' in outcome) throw outcome.error;
  return outcome.revision;
}

async function assertKeysFit(backend: Backend, { keys, prefix }: Saved, { pki }: MasterRestore): Promise<void> {
  const values = await indexValues(backend);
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
