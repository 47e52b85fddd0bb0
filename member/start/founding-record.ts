import type { MemberId } from '../../base/brand.ts';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { Random } from '../../base/random.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';
import type { PeerFounding } from '../../proto/gen/peer.ts';

/** The incarnation of a directory that has founded nothing yet: its member neither votes nor serves. */
export const NOT_FOUNDED = 0n;

/** The incarnation of clusters that were founded by a version that noted none, or restored from a snapshot. */
export const UNRECORDED = 1n;

/**
 * What a data directory says of the founding of its cluster. The ids of members and clusters follow from the
 * configuration, so a cluster that is founded again on empty disks has the ids of the one before it. The incarnation
 * differs: members compare it on every connection.
 */
export interface FoundingRecord {
  /**
   * Drawn when the directory was made: a disk that comes back empty has another one. 0 in directories that founded
   * nothing.
   */
  readonly directory: bigint;
  readonly incarnation: bigint;
  /** The directory of each founder, by member; empty when the incarnation is UNRECORDED. */
  readonly founders: ReadonlyMap<MemberId, bigint>;
}

/** Of a directory without a record. */
export const NO_RECORD: FoundingRecord = { directory: 0n, incarnation: UNRECORDED, founders: new Map() };

/** The record of a new directory of a founder. */
export function newFounding(random: Random): FoundingRecord {
  return { directory: randomId(random), incarnation: NOT_FOUNDED, founders: new Map() };
}

/** A number that no other member draws, above those with a meaning. */
export function randomId(random: Random): bigint {
  return (BigInt(random.uint32()) << 32n) | BigInt(random.uint32()) | 2n;
}

/** Undefined when the directory has none. Errors: CORRUPT when the file is not one. */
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

/** Durable when it resolves. */
export async function keepFounding(disk: Disk, dataDir: string, record: FoundingRecord): Promise<void> {
  const { directory, incarnation, founders } = record;
  const lines = [
    `directory ${directory.toString(16)}`,
    `incarnation ${incarnation.toString(16)}`,
    ...[...founders].map(([member, its]) => `founder ${member.toString(16)} ${its.toString(16)}`),
  ];
  await disk.writeFileAtomically(pathOf(dataDir), utf8Bytes(`${lines.join('\n')}\n`));
}

/** From now on the directory is one without a record. */
export async function dropFounding(disk: Disk, dataDir: string): Promise<void> {
  await disk.removeTree(pathOf(dataDir));
  await disk.syncDirectory(dataDir);
}

/** As another member hears it. */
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
