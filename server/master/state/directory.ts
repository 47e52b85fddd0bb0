import { join } from 'node:path';
import { assert } from '../../../base/assert.ts';
import { readBytes } from '../../../config/files.ts';
import { UsageError } from '../../../config/usage-error.ts';
import type { KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import { type Disk, DiskError, type FileReader } from '../../../io/interfaces.ts';
import { nodeFiles } from '../../../io/node/files.ts';
import { classifyDirectory, type DataDirectory } from '../../../member/start/classify-directory.ts';
import { describeStrange } from '../../../member/start/data-directory.ts';
import type { Host } from '../../host/host.ts';
import { lockedDirectory } from '../../process/locked-directory.ts';
import type { Step } from './adoption.ts';
import {
  type Advice,
  createDamageError,
  loadText,
  parseChecked,
  readTextIfAny,
  writeChecked,
} from './checked-files.ts';
import type { KnownGenerations } from './generation/generation.ts';

/** The state that a master persists in DIR/master.json. */
export interface MasterRecord {
  readonly formatVersion: 1;
  /**
   * `founding`: creates the cluster. `joining`: has credentials and has never voted, so its store may be discarded.
   * `promoting`: may have become a voter. `member`: set-up is complete.
   */
  readonly state: 'founding' | 'joining' | 'promoting' | 'member';
  readonly name: string;
  readonly address: string;
  readonly apiUrl: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  /** The client URLs of the other masters, as last seen. */
  readonly others: readonly string[];
  /** Those of `others` that have split off, by a recovery as another cluster. No command may reach them. */
  readonly seceded?: readonly string[] | undefined;
  /** All members as last seen, in the form of --initial-cluster. A damaged database is repaired from them. */
  readonly peers?: string;
  /** The CA hash of the token that it joined with, which stays in its command line after the CA is rotated. */
  readonly tokenCaHash?: string;
  /** The hexadecimal id of the member that a reinstalled master removes before it joins. */
  readonly predecessor?: string | undefined;
  /** Set until the cluster has recorded a new address. `hosts` are the addresses to which others may have moved. */
  readonly move?: { readonly fromApiUrl: string; readonly hosts: readonly string[] } | undefined;
  /** The flags that must be equal on all masters. */
  readonly shared: Readonly<Record<string, string>>;
  /** Set if --apiserver-workers defaults to `auto`. An older master keeps one process, for which its memory was sized. */
  readonly sizesWorkers?: true;
  /** The last step that it has taken in an adopted cluster. */
  readonly adoption?: Step | undefined;
  readonly kubeadm?: KubeadmRecord;
  /** The name of this field is part of the stored format. */
  readonly lineage?: KnownGenerations | undefined;
}

/** The kubeadm master that a master has replaced. */
export interface KubeadmRecord {
  readonly directory: string;
  /** The settings in its manifests that belong to the machine. */
  readonly settings: Readonly<Record<string, string>>;
  /** The static Pods that keep running. */
  readonly kept: readonly string[];
  /** For a stacked etcd, this machine's entry in --initial-cluster, and the client URLs of all members. */
  readonly etcdPeer: string | undefined;
  readonly etcdUrls: readonly string[];
}

/** The paths in a master's data directory, and the means to read them. */
export interface MasterPaths {
  readonly files: FileReader;
  readonly root: string;
  readonly record: string;
  readonly pki: string;
  readonly store: string;
  readonly kubeconfig: string;
  readonly token: string;
}

/** Returns the paths in the absolute directory `root`. */
export const pathsOf = (root: string, files = nodeFiles): MasterPaths => ({
  files,
  root,
  record: join(root, 'master.json'),
  pki: join(root, 'pki'),
  store: join(root, 'store'),
  kubeconfig: join(root, 'kubeconfig'),
  token: join(root, 'token'),
});

/** A machine with a master's directory. Every procedure does all its I/O through one. */
export type MasterMachine = Host & MasterPaths;

/** Returns the machine whose master has the absolute directory `root`. */
export const machineAt = (host: Host, root: string): MasterMachine => ({ ...host, ...pathsOf(root, host.files) });

/** A `pki/`, which may be a copy outside a master's directory. */
export type PkiFolder = Pick<MasterPaths, 'pki' | 'files'>;

/** A record as it is on disk. Releases up to 0.3.0 wrote no `stamp`. */
interface StoredRecord extends MasterRecord {
  /** `id` is random for each directory, and `serial` counts the changes. */
  readonly stamp?: { readonly id: string; readonly serial: number } | undefined;
}

/**
 * Returns the path of the record's second copy. It is among the member's data, so that it is moved and discarded with
 * that.
 */
export const spareRecordOf = ({ store }: MasterPaths): string => join(store, 'master-spare.json');

/** Returns the record, or undefined if there is none. Errors: UsageError; ExitError if no copy is usable. */
export function readRecord(paths: MasterPaths): MasterRecord | undefined {
  const stored = chooseRecord(
    paths,
    [paths.record, spareRecordOf(paths)].map((path) => readTextIfAny(path, paths.files)),
  );
  return stored && withoutStamp(stored);
}

/** Returns the newer of the intact copies. Errors: as for `readRecord`. */
function chooseRecord(paths: MasterPaths, texts: readonly (string | undefined)[]): StoredRecord | undefined {
  const [main, spare] = texts.map((text) => parseRecord(paths, text));
  if (main === undefined && spare === undefined && texts.some((text) => text !== undefined))
    throw createDamageError(`${paths.record} is ${texts[0] === undefined ? 'missing' : 'damaged'}`, REPLACE_MASTER);
  if (main?.stamp === undefined || spare?.stamp === undefined) return spare ?? main;
  if (main.stamp.id === spare.stamp.id) return main.stamp.serial >= spare.stamp.serial ? main : spare;
  throw createDamageError(
    `${paths.record} describes the master ${main.name}, but ${spareRecordOf(paths)} describes ${spare.name}`,
    { text: 'delete the file that is of another master' },
  );
}

/** The remedy for a master without a usable record. */
export const REPLACE_MASTER: Advice = {
  action: 'rejoin',
  text: 'put it back from a backup of this master, or remove this master and join again with an empty directory',
};

function parseRecord(paths: MasterPaths, text: string | undefined): StoredRecord | undefined {
  const record = parseChecked<StoredRecord>(text);
  if (record === undefined) return undefined;
  if (record.formatVersion > 1) throw new UsageError(`--data-dir: ${paths.record} is of a newer version`);
  const urls = [record.apiUrl, record.clientUrl, record.peerUrl, record.others].flat();
  return record.formatVersion === 1 && urls.every((url) => URL.canParse(url)) ? record : undefined;
}

const withoutStamp = ({ stamp: _, ...record }: StoredRecord): MasterRecord => record;

/** Returns the record. Errors: UsageError, also if there is none. */
export function requireRecord(paths: MasterPaths): MasterRecord {
  const record = readRecord(paths);
  if (record !== undefined) return record;
  throw new UsageError(
    `--data-dir: ${paths.root} is not the directory of a master, or this user may not read it; name the directory of keelson server --init or --join`,
    { reason: 'no-master' },
  );
}

/** Replaces the `previous` record durably, and returns the new one. Errors: DiskError; AssertionError. */
export async function writeRecord(
  paths: MasterMachine,
  record: MasterRecord,
  previous: MasterRecord | undefined,
): Promise<MasterRecord> {
  assert(
    mayEnter(record.state, previous?.state, paths),
    `a master that is ${previous?.state ?? 'new'} cannot become ${record.state}`,
  );
  await placeRecord(paths, record);
  return record;
}

type State = MasterRecord['state'];

/**
 * Reports whether a master's record may change from `previous` to `state`. A master that has voted must not reach
 * `joining` with its data, which a join discards.
 */
function mayEnter(state: State, previous: State | undefined, paths: MasterPaths): boolean {
  if (state === previous) return true;
  switch (state) {
    case 'founding':
      return previous === undefined;
    case 'joining':
      // A rebuild has moved the data away. After `promoting`, the join has found that the cluster lacks the member.
      return previous === undefined || previous === 'promoting' || !hasStore(paths);
    case 'promoting':
      return previous === 'joining';
    case 'member':
      return previous === 'founding' || previous === 'promoting';
  }
}

/** Gives both copies the record, and returns those that differed. Errors: DiskError. */
export async function placeRecord(paths: MasterMachine, record: MasterRecord): Promise<string[]> {
  const { disk, random } = paths;
  const files = [paths.record, ...((await disk.exists(join(paths.store, 'FORMAT'))) ? [spareRecordOf(paths)] : [])];
  const texts = await Promise.all(files.map((path) => loadText(path, disk)));
  const copies = texts.flatMap((text) => parseRecord(paths, text) ?? []);
  const isCurrent = (copy: StoredRecord): boolean => JSON.stringify(withoutStamp(copy)) === JSON.stringify(record);
  const id = (copies.find(isCurrent) ?? copies.at(-1))?.stamp?.id ?? random.uuid();
  const serials = copies.map((copy) => (copy.stamp?.id === id ? copy.stamp.serial + Number(!isCurrent(copy)) : 0));
  const stored: StoredRecord = { ...record, stamp: { id, serial: Math.max(0, ...serials) } };
  const written: string[] = [];
  for (const path of files) if (await writeChecked(path, stored, disk)) written.push(path);
  return written;
}

/** Reports whether a member has been started or restored in the directory. */
export const hasStore = (paths: MasterPaths): boolean => paths.files.exists(join(paths.store, 'FORMAT'));

/**
 * Checks that the directory is usable. Errors: UsageError if another kind of server keeps its data in the directory, or
 * the store's folder has something else.
 */
export async function assertNotForeign(
  { root, store, files }: MasterPaths,
  disk: Disk,
  { isJoining = false } = {},
): Promise<void> {
  // The caller reports a directory that cannot be read, with more advice.
  const classify = (dataDir: string): Promise<DataDirectory | undefined> =>
    classifyDirectory(disk, { dataDir }).catch((error: unknown) => {
      if (error instanceof DiskError) return undefined;
      throw error;
    });
  const reject = (dir: string, owner: string, hint = ''): never => {
    throw new UsageError(`--data-dir: ${dir} holds the data of ${owner}; choose another${hint}`);
  };
  const outer = await classify(root);
  const inner = await classify(store);
  if (outer?.isUsed)
    reject(
      root,
      'a member that was started without --init or --join',
      '. To restore a master from a snapshot, add --pki to the restore',
    );
  if (files.exists(join(root, 'cluster.json'))) reject(root, 'keelson up');
  if (outer?.hasEtcd) reject(root, 'etcd');
  if (inner?.kind === 'etcd' && isJoining) reject(store, 'etcd');
  if (inner?.kind === 'strange') throw new UsageError(`--data-dir: ${describeStrange(store, inner)}`);
}

/** Returns how to reach the store: through this master, or else through the others. Errors: UsageError. */
export function storeAccess(
  { pki, files }: PkiFolder,
  { clientUrl, others, seceded = [] }: Pick<MasterRecord, 'clientUrl' | 'others' | 'seceded'>,
): KvClientOptions {
  const read = (name: string): Buffer => readBytes(join(pki, name), '--data-dir', files);
  return {
    endpoints: [clientUrl, ...others.filter((url) => !seceded.includes(url))],
    tls: { ca: read('store-ca.crt'), cert: read('store-client.crt'), key: read('store-client.key') },
  };
}

/** Returns the path of a marker that exists while `keelson snapshot restore` fills the directory. */
export const restoringFileOf = ({ root }: MasterPaths): string => join(root, 'restoring');

/** Returns the file that has the flags of `keelson server --restore` until the first start is complete. */
export const restoreRequestOf = ({ root }: MasterPaths): string => join(root, 'restore-request');

/** Runs a command's `work` on a stopped master, with its directory locked. Errors: UsageError; those of `work`. */
export async function whileStopped<T>(paths: MasterMachine, work: (record: MasterRecord) => Promise<T>): Promise<T> {
  requireRecord(paths);
  const lock = await lockedDirectory(paths.root, paths.disk, ', as with sudo systemctl stop keelson-server');
  try {
    return await work(requireRecord(paths));
  } finally {
    await lock.release();
  }
}
