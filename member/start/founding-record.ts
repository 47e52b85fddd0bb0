import type { MemberId } from '../../base/brand.ts';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { Random } from '../../base/random.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';
import type { PeerFork, PeerFounding } from '../../proto/gen/peer.ts';
import { generationToWire, type MemberGeneration, UNKNOWN_GENERATION } from '../generation/generation.ts';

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
  readonly generation: MemberGeneration;
}

/** The record assumed for a directory that has none. */
export const NO_RECORD: FoundingRecord = {
  directory: 0n,
  incarnation: UNRECORDED,
  founders: new Map(),
  generation: UNKNOWN_GENERATION,
};

/** Returns the record for a founder's new directory. */
export function newFounding(random: Random): FoundingRecord {
  return { ...NO_RECORD, directory: randomId(random), incarnation: NOT_FOUNDED };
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
  const forks: PeerFork[] = [];
  const outlived: bigint[] = [];
  for (const [name = '', first = '', second = ''] of lines) {
    if (name === 'founder') founders.set(idOf(first, path) as MemberId, idOf(second, path));
    else if (name === 'fork') forks.push({ id: idOf(first, path), revision: Number(idOf(second, path)) });
    else if (name === 'outlived') outlived.push(idOf(first, path));
    else ids.set(name, idOf(first, path));
  }
  const directory = ids.get('directory');
  const incarnation = ids.get('incarnation');
  if (directory === undefined || incarnation === undefined) throw notARecord(path);
  const originMs = Number(ids.get('restored') ?? ids.get('founded') ?? 0);
  const beganMs = Number(ids.get('began') ?? 0);
  const generation = { isRestored: ids.has('restored'), originMs, forks, beganMs, outlived };
  return { directory, incarnation, founders, generation };
}

/** Durably writes the record. A reader skips the lines that it does not know, if a number follows the name. */
export async function keepFounding(disk: Disk, dataDir: string, record: FoundingRecord): Promise<void> {
  const { directory, incarnation, founders, generation } = record;
  const lines = [
    `directory ${directory.toString(16)}`,
    `incarnation ${incarnation.toString(16)}`,
    ...[...founders].map(([member, its]) => `founder ${member.toString(16)} ${its.toString(16)}`),
    `${generation.isRestored ? 'restored' : 'founded'} ${generation.originMs.toString(16)}`,
    `began ${generation.beganMs.toString(16)}`,
    ...generation.forks.map(({ id, revision }) => `fork ${id.toString(16)} ${revision.toString(16)}`),
    ...generation.outlived.map((id) => `outlived ${id.toString(16)}`),
  ];
  await disk.writeFileAtomically(pathOf(dataDir), utf8Bytes(`${lines.join('\n')}\n`));
}

/** Converts a record to its wire form. */
export function foundingToWire(record: FoundingRecord, wallMs: number): PeerFounding {
  const { directory, incarnation } = record;
  const generation = generationToWire(record.generation, wallMs);
  return { directory, incarnation, founders: foundersToWire(record), hasTakenPart: true, generation };
}

export function foundersToWire({ founders }: FoundingRecord): PeerFounding['founders'] {
  return [...founders].map(([member, directory]) => ({ member, directory }));
}

export function foundersFromWire({ founders }: PeerFounding): ReadonlyMap<MemberId, bigint> {
  return new Map(founders.map(({ member, directory }) => [member as MemberId, directory]));
}

function idOf(text: string, path: string): bigint {
  if (!/^[0-9a-f]{1,16}$/.test(text)) throw notARecord(path);
  return BigInt(`0x${text}`);
}

function notARecord(path: string): StoreError {
  return new StoreError('CORRUPT', `${path} does not say how the cluster of this member was created`);
}

function pathOf(dataDir: string): string {
  return `${dataDir}/FOUNDING`;
}
