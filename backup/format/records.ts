import type { BackendOp, BackendRow, Keyspace } from '../../storage/backend/backend.ts';
import { keyspaceOf, PREFIX_OF } from '../../storage/backend/keyspaces.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { ArchiveError } from '../archive-error.ts';
import type { Point } from './names.ts';

/** The content of chunks: rows in bases, and JSON records. backup/README.md has the layouts. */

/** A point together with a fingerprint of the history that led to it. */
export interface Mark extends Point {
  readonly term: number;
  /** The state machine's rolling hash of all changes. */
  readonly hash: number;
  /** The number of keys. Format 1 does not record it, nor does an entry that is stored as a command. */
  readonly keys?: number | undefined;
  /** Set in the record of a segment that the leader did not upload. */
  readonly byFollower?: boolean;
}

export const MARK_FIELDS = {
  index: 'number',
  term: 'number',
  revision: 'number',
  hash: 'number',
  timeMs: 'number',
} as const;

export function markOf(machine: Machine, timeMs: number): Mark {
  const { applied: index, appliedTerm: term, revision } = machine;
  return { index, term, revision, hash: machine.stateHash.value, timeMs, keys: machine.size().keys };
}

/** Reports whether two marks describe the same state. Times differ between members and are ignored. */
export function isSameState(a: Mark, b: Mark): boolean {
  return a.index === b.index && a.term === b.term && a.revision === b.revision && a.hash === b.hash;
}

export type Row = Extract<BackendOp, { op: 'put' }>;

const ROW_HEADER_BYTES = 8;

/** Encodes rows of one keyspace as a chunk. */
export function encodeRows(space: Keyspace, rows: readonly BackendRow[]): Buffer {
  const sizeBytes = rows.reduce((sum, { key, value }) => sum + ROW_HEADER_BYTES + key.length + value.length, 1);
  const chunk = Buffer.allocUnsafe(sizeBytes);
  let at = chunk.writeUInt8(PREFIX_OF[space]);
  for (const { key, value } of rows) {
    at = chunk.writeUInt32LE(value.length, chunk.writeUInt32LE(key.length, at));
    chunk.set(key, at);
    chunk.set(value, at + key.length);
    at += key.length + value.length;
  }
  return chunk;
}

/** Decodes a verified chunk of the base `name`. Errors: ArchiveError NEWER. */
export function decodeRows(name: string, chunk: Buffer): readonly Row[] {
  const space = knownKeyspace(name, chunk.readUInt8());
  const { buffer, byteOffset } = chunk;
  const rows: Row[] = [];
  for (let at = 1; at < chunk.length; ) {
    const key = new Uint8Array(buffer, byteOffset + at + ROW_HEADER_BYTES, chunk.readUInt32LE(at));
    const value = new Uint8Array(buffer, key.byteOffset + key.length, chunk.readUInt32LE(at + 4));
    rows.push({ op: 'put', space, key, value });
    at += ROW_HEADER_BYTES + key.length + value.length;
  }
  return rows;
}

/** Returns the keyspace that a prefix in the object `name` stands for. Errors: ArchiveError NEWER. */
export function knownKeyspace(name: string, prefix: number): Keyspace {
  const space = prefix === PREFIX_OF.revision ? 'revision' : keyspaceOf(prefix);
  if (space === undefined) throw new ArchiveError('NEWER', `${name} has an unknown keyspace: upgrade Keelson`);
  return space;
}

export function encodeRecord(record: object): Buffer {
  return Buffer.from(JSON.stringify(record));
}

type Fields = Readonly<Record<string, 'number' | 'string'>>;
type RecordOf<F extends Fields> = { readonly [Name in keyof F]: F[Name] extends 'number' ? number : string };

/** Decodes a JSON record that has at least `fields`. Later releases may add others. Errors: ArchiveError DAMAGED. */
export function decodeRecord<F extends Fields>(name: string, chunk: Buffer | undefined, fields: F): RecordOf<F> {
  try {
    const record = JSON.parse(chunk?.toString() ?? '') as Readonly<Record<string, unknown>>;
    if (Object.entries(fields).every(([field, type]) => typeof record[field] === type)) return record as RecordOf<F>;
  } catch {
    // Reported below.
  }
  throw new ArchiveError('DAMAGED', `${name} is corrupted: its first record is invalid`);
}
