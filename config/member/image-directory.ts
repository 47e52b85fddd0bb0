/** Finds the data directory of a member in the image, where etcd's, Bitnami's or an earlier image has left its data. */

import { readFileSync, statSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { classifyDirectory } from '../../member/start/classify-directory.ts';
import { hasEarlierDefaults } from '../../member/start/metadata.ts';
import type { Notice } from '../settings-file.ts';
import { UsageError } from '../usage-error.ts';
import type { Input } from '../values.ts';
import { assertSupported } from './image-sources.ts';
import { findStrayStores } from './image-strays.ts';
import { BITNAMI, ETCD_WORKING_DIR } from './image-table.ts';
import type { LoadedSettings, MemberSources } from './sources.ts';

const OPEN =
  'the image would serve the network without authentication: set ETCD_ROOT_PASSWORD_FILE, or name the addresses in ETCD_LISTEN_CLIENT_URLS, or accept the risk with ALLOW_NONE_AUTHENTICATION=yes';

/** The file system of a container. */
export interface Container {
  readonly disk: Disk;
  readonly workingDir: string;
  /** The mount points, apart from the root and the kernel's file systems. */
  readonly volumes: readonly string[];
  /** Reports whether a path is on another mount than the root. */
  isOnVolume(path: string): boolean;
}

/** A possible data directory. `other` is etcd's data, or a directory that this user may not read. */
interface Place {
  readonly path: string;
  readonly holds: 'member' | 'other' | 'begun' | 'nothing';
}

/**
 * Sets the data directory to the one that has a store, or else to one on a volume. Outside the image, it changes
 * nothing. Errors: UsageError if the choice is ambiguous, if a store would be founded while its data is elsewhere,
 * or if it would be open to the network by default.
 */
export async function withImageDirectory(sources: MemberSources, container = thisContainer()): Promise<LoadedSettings> {
  const { settings, image } = sources;
  if (image === undefined) return sources;
  const given = image.inputs.findLast(({ name }) => name === 'data-dir');
  const paths = candidatesFor(given, settings.get('name'), container);
  const places = await Promise.all([...new Set([...paths, BITNAMI.dataDir])].map((path) => inspect(path, container)));
  const found = chooseStore(places.filter(({ path }) => paths.includes(path)));
  const strays = places.filter(({ path, holds }) => path !== found && (holds === 'other' || holds === 'member'));
  const dataDir = found ?? (await chooseNew(given, settings.get('name'), container));
  const isNamed = given !== undefined && dataDir !== BITNAMI.dataDir;
  const nearby = await findStrayStores(dataDir, { ...container, isNamed });
  const unused = [...new Set([...strays.map(({ path }) => path), ...nearby])];
  // With a point to restore, no empty store is founded, and the damaged one may stay mounted.
  if (found === undefined && unused.length > 0 && !settings.given('restore-to'))
    throw new UsageError(
      `--data-dir: ${dataDir} has no data, but ${unused[0]} has: make that the data directory, or move its data out of the container`,
    );
  if (found === undefined) assertSupported(image.environment, { isEmpty: true });
  const isMember = places.some(({ path, holds }) => path === found && holds === 'member');
  // An upgrade must not stop a cluster that an earlier image has opened. `keelson status` reports it.
  if (image.isOpen && !(isMember && (await hasEarlierDefaults(container.disk, dataDir)))) throw new UsageError(OPEN);
  const log = image.inputs.findLast(({ name }) => name === 'wal-dir');
  const walDir = log && (await placeRelative(log.text, container));
  const notices = [...sources.notices, ...noticesOf(dataDir, { given, unused, container })];
  return { settings: settings.with({ 'data-dir': dataDir, 'wal-dir': walDir }), notices };
}

/** Returns the directories that the setting has meant in any of the images. The first is that of release 0.6.0. */
function candidatesFor(given: Input | undefined, name: string, { workingDir }: Container): readonly string[] {
  const bases = ['/', workingDir, ETCD_WORKING_DIR, BITNAMI.workingDir];
  const inBases = bases.map((base) => resolve(base, given?.text ?? `${name}.etcd`));
  if (given === undefined) return [BITNAMI.dataDir, ETCD_WORKING_DIR, ...inBases];
  return isOverwritten(given) ? [...inBases, BITNAMI.dataDir] : inBases;
}

/** Bitnami's scripts overwrite this variable. */
const isOverwritten = ({ source }: Input): boolean => source.place === 'ETCD_DATA_DIR';

async function inspect(path: string, { disk }: Container): Promise<Place> {
  try {
    const { kind, isUsed, hasEtcd } = await classifyDirectory(disk, { dataDir: path });
    if (kind === 'begun') return { path, holds: 'begun' };
    return { path, holds: hasEtcd && kind !== 'member' ? 'other' : isUsed ? 'member' : 'nothing' };
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return { path, holds: error.code === 'NOT_DIRECTORY' ? 'nothing' : 'other' };
  }
}

/** Keelson's store has the later writes, so it takes precedence over etcd's. */
function chooseStore(places: readonly Place[]): string | undefined {
  const having = (holds: Place['holds']): readonly string[] =>
    places.filter((place) => place.holds === holds).map(({ path }) => path);
  const members = having('member');
  const others = having('other');
  if (members.length === 0 && others.length > 1)
    throw new UsageError(
      `${others.join(' and ')} have data: name one of them with the flag --data-dir, instead of a variable`,
    );
  return members[0] ?? others[0] ?? having('begun')[0];
}

async function chooseNew(given: Input | undefined, name: string, container: Container): Promise<string> {
  const isBitnami = hasBitnamiVolume(container) || (await container.disk.exists(BITNAMI.dataDir));
  if (given !== undefined) {
    const isOutside = isOverwritten(given) && !resolve('/', given.text).startsWith('/bitnami');
    return isOutside && hasBitnamiVolume(container) ? BITNAMI.dataDir : placeRelative(given.text, container);
  }
  if (isBitnami) return BITNAMI.dataDir;
  return (await findExisting(`${name}.etcd`, container)) ?? ETCD_WORKING_DIR;
}

const hasBitnamiVolume = ({ isOnVolume }: Container): boolean => BITNAMI.volumes.some(isOnVolume);

/** A relative path is in the image's volume, as in etcd's image, unless it exists elsewhere or is on another volume. */
async function placeRelative(path: string, container: Container): Promise<string> {
  if (isAbsolute(path)) return resolve(path);
  const own = resolve(container.workingDir, path);
  const isLost = container.workingDir === '/' && !container.isOnVolume(`/${own.split('/')[1]}`);
  return (await findExisting(path, container)) ?? (isLost ? resolve(ETCD_WORKING_DIR, path) : own);
}

/** Skips the image's own empty folders, such as /data, which are lost with the container unless a volume is there. */
async function findExisting(path: string, { disk, workingDir, isOnVolume }: Container): Promise<string | undefined> {
  for (const base of [workingDir, '/', ETCD_WORKING_DIR, BITNAMI.workingDir]) {
    const each = resolve(base, path);
    const names = await disk.list(each).catch(() => undefined);
    const exists = await disk.exists(each).catch(() => false);
    if (exists && (names?.length !== 0 || isOnVolume(each))) return each;
  }
  return undefined;
}

function noticesOf(
  dataDir: string,
  facts: { readonly given: Input | undefined; readonly unused: readonly string[]; readonly container: Container },
): readonly Notice[] {
  const { given, unused, container } = facts;
  const isReplaced = given !== undefined && isAbsolute(given.text) && resolve(given.text) !== dataDir;
  const warnings = [
    [isReplaced, "ETCD_DATA_DIR has no effect, as in Bitnami's image", {}],
    [unused.length > 0, 'other directories have data that this member does not serve', { unused }],
    [hasBitnamiVolume(container) && !dataDir.startsWith('/bitnami'), 'the data is not in the volume at /bitnami', {}],
  ] as const;
  return warnings
    .filter(([applies]) => applies)
    .map(([, message, fields]) => ({ level: 'warn', message, fields: { 'data-dir': dataDir, ...fields } }));
}

function thisContainer(): Container {
  const attempt = <T>(read: () => T): T | undefined => {
    try {
      return read();
    } catch {
      return undefined;
    }
  };
  const deviceOf = (path: string): number | undefined => attempt(() => statSync(path).dev);
  // A folder of the root's own file system can be mounted too.
  const volumes = (attempt(() => readFileSync('/proc/self/mountinfo', 'utf8')) ?? '')
    .split('\n')
    .flatMap((line) => line.split(' ')[4] ?? [])
    .filter((path) => !/^\/($|(proc|sys|dev)(\/|$))/.test(path));
  return {
    disk: nodeDisk,
    workingDir: attempt(() => process.cwd()) ?? '/',
    volumes,
    isOnVolume: (path) => (deviceOf(path) ?? deviceOf('/')) !== deviceOf('/') || volumes.includes(path),
  };
}
