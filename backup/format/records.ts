import type { Index, Term } from '../../base/brand.ts';
import type { Entry } from '../../raft/types.ts';
import type { BackendOp, BackendRow, Keyspace } from '../../storage/backend/backend.ts';
import { keyspaceOf, PREFIX_OF } from '../../storage/backend/keyspaces.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { ArchiveError } from '../archive-error.ts';
import type { Point } from './names.ts';

/** The content of chunks: entries in segments, rows in bases, and JSON records. backup/README.md has the layouts. */

/** A point together with a fingerprint of the history that led to it. */
export interface Mark extends Point {
  readonly term: number;
  /** The state machine's rolling hash of all changes. */
  readonly hash: number;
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
  return { index, term, revision, hash: machine.stateHash.value, timeMs };
}

/** Reports whether two marks describe the same state. Times differ between members and are ignored. */
export function isSameState(a: Mark, b: Mark): boolean {
  return a.index === b.index && a.term === b.term && a.revision === b.revision && a.hash === b.hash;
}

const AT = { type: 4, hash: 5, index: 9, term: 17, revision: 25, timeMs: 33 } as const;
export const ENTRY_HEADER_BYTES = 41;

/** Writes an entry and the mark after it, and returns the offset of the next entry. */
export function writeEntry(chunk: Buffer, at: number, entry: Entry, mark: Mark): number {
  chunk.writeUInt32LE(entry.data.length, at);
  chunk[at + AT.type] = entry.type === 'conf' ? 1 : 0;
  chunk.writeUInt32LE(mark.hash, at + AT.hash);
  chunk.writeDoubleLE(mark.index, at + AT.index);
  chunk.writeDoubleLE(mark.term, at + AT.term);
  chunk.writeDoubleLE(mark.revision, at + AT.revision);
  chunk.writeDoubleLE(mark.timeMs, at + AT.timeMs);
  chunk.set(entry.data, at + ENTRY_HEADER_BYTES);
  return at + ENTRY_HEADER_BYTES + entry.data.length;
}

/** Returns the offset of the entry that follows the one at `at`. */
export function entryEnd(chunk: Buffer, at: number): number {
  return at + ENTRY_HEADER_BYTES + chunk.readUInt32LE(at);
}

export function readMark(chunk: Buffer, at: number): Mark {
  return {
    index: chunk.readDoubleLE(at + AT.index),
    term: chunk.readDoubleLE(at + AT.term),
    revision: chunk.readDoubleLE(at + AT.revision),
    hash: chunk.readUInt32LE(at + AT.hash),
    timeMs: chunk.readDoubleLE(at + AT.timeMs),
  };
}

/** Returns the entry at `at`, whose mark is `mark`. */
export function readEntry(chunk: Buffer, at: number, mark: Mark): Entry {
  return {
    index: mark.index as Index,
    term: mark.term as Term,
    type: chunk[at + AT.type] === 1 ? 'conf' : 'normal',
    data: chunk.subarray(at + ENTRY_HEADER_BYTES, entryEnd(chunk, at)),
  };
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
  const space = keyspaceOf(chunk.readUInt8());
  if (space === undefined) throw new ArchiveError('NEWER', `${name} has an unknown keyspace: upgrade Keelson`);
  const rows: Row[] = [];
  for (let at = 1; at < chunk.length; ) {
    const valueAt = at + ROW_HEADER_BYTES + chunk.readUInt32LE(at);
    const end = valueAt + chunk.readUInt32LE(at + 4);
    const key = chunk.subarray(at + ROW_HEADER_BYTES, valueAt);
    rows.push({ op: 'put', space, key, value: chunk.subarray(valueAt, end) });
    at = end;
  }
  return rows;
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
