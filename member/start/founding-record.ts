import type { MemberId } from '../../base/brand.ts';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { Random } from '../../base/random.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';
import type { PeerFounding } from '../../proto/gen/peer.ts';

/** The incarnation of a directory whose cluster is not founded yet. Its member neither votes nor serves. */
export const NOT_FOUNDED = 0n;

/** The incarnation of a cluster that was restored from a snapshot or founded by a version without founding records. */
export const UNRECORDED = 1n;

/**
 * A data directory's record of how its cluster was founded. Member and cluster ids derive from the configuration, so a
 * cluster founded again on empty disks has the same ids as its predecessor. Its incarnation differs, and members
 * compare that on every connection.
 */
export interface FoundingRecord {
  /** A random id chosen when the directory is created, so a wiped disk gets a new one. 0 if it is not a founder's. */
  readonly directory: bigint;
  readonly incarnation: bigint;
  /** The directory id of each founder; empty if the incarnation is UNRECORDED. */
  readonly founders: ReadonlyMap<MemberId, bigint>;
}

/** The record assumed for a directory that has none. */
export const NO_RECORD: FoundingRecord = { directory: 0n, incarnation: UNRECORDED, founders: new Map() };

/** Returns the record for a founder's new directory. */
export function newFounding(random: Random): FoundingRecord {
  return { directory: randomId(random), incarnation: NOT_FOUNDED, founders: new Map() };
}

/** Returns a random 64-bit id that is not one of the reserved values. */
export function randomId(random: Random): bigint {
  return (BigInt(random.uint32()) << 32n) | BigInt(random.uint32()) | 2n;
}

/** Reads the record, or returns undefined if there is none. Errors: CORRUPT if the file is malformed. */
export async function readFounding(disk: Disk, dataDir: string): Promise<FoundingRecord | undefined> {
  const path = pathOf(dataDir);
  if (!(await disk.exists(path))) return undefined;
  const lines = utf8Text(await disk.readFile(path))
    .trim()
    .split('\n')
    .map((line) => line.split(' '));
  const founders = new Map<MemberId, bigint>();
  const ids = new Map<string, bigint>();
  for (const [name = '', first = '', second = ''] of lines) {
    if (name === 'founder') founders.set(idOf(first, path) as MemberId, idOf(second, path));
    else ids.set(name, idOf(first, path));
  }
  const [directory, incarnation] = [ids.get('directory'), ids.get('incarnation')];
  if (directory === undefined || incarnation === undefined) throw notARecord(path);
  return { directory, incarnation, founders };
}

/** Durably writes the record. */
export async function keepFounding(disk: Disk, dataDir: string, record: FoundingRecord): Promise<void> {
  const { directory, incarnation, founders } = record;
  const lines = [
    `directory ${directory.toString(16)}`,
    `incarnation ${incarnation.toString(16)}`,
    ...[...founders].map(([member, its]) => `founder ${member.toString(16)} ${its.toString(16)}`),
  ];
  await disk.writeFileAtomically(pathOf(dataDir), utf8Bytes(`${lines.join('\n')}\n`));
}

/** Durably removes the record. */
export async function dropFounding(disk: Disk, dataDir: string): Promise<void> {
  await disk.removeTree(pathOf(dataDir));
  await disk.syncDirectory(dataDir);
}

/** Converts a record to its wire form. */
export function foundingToWire(record: FoundingRecord): PeerFounding {
  const founders = [...record.founders].map(([member, directory]) => ({ member, directory }));
  return { directory: record.directory, incarnation: record.incarnation, founders, hasTakenPart: false };
}

export function foundersFromWire({ founders }: PeerFounding): ReadonlyMap<MemberId, bigint> {
  return new Map(founders.map(({ member, directory }) => [member as MemberId, directory]));
}

function idOf(text: string, path: string): bigint {
  if (!/^[0-9a-f]{1,16}$/.test(text)) throw notARecord(path);
  return BigInt(`0x${text}`);
}

function notARecord(path: string): StoreError {
  return new StoreError('CORRUPT', `${path} does not say how the cluster of this member was founded`);
}

function pathOf(dataDir: string): string {
  return `${dataDir}/FOUNDING`;
}
