import type { Index, Term } from '../../base/brand.ts';
import type { Entry } from '../../raft/types.ts';
import type { BackendOp } from '../../storage/backend/backend.ts';
import { PREFIX_OF } from '../../storage/backend/keyspaces.ts';
import type { EntryWrites } from '../../storage/machine/machine.ts';
import { knownKeyspace, type Mark } from './records.ts';

/**
 * The entries in a chunk of a segment. Each has the mark after it, and either the rows that it wrote or its command.
 * backup/README.md has the layout.
 */

const TYPE = { normal: 0, conf: 1, hashedWrites: 2, unhashedWrites: 3 } as const;
const AT = { type: 4, hash: 5, index: 9, term: 17, revision: 25, timeMs: 33, data: 41, keys: 41, writes: 45 } as const;
const WRITE_AT = { keyBytes: 1, valueBytes: 5, key: 9 } as const;
/** Added to the prefix of a keyspace. */
const DELETE = 0x80;

/** Returns the encoded size of an entry that is stored as its writes. */
export function writesBytes({ rows }: EntryWrites): number {
  let sizeBytes: number = AT.writes;
  for (const row of rows) sizeBytes += WRITE_AT.key + row.key.length + (row.op === 'put' ? row.value.length : 0);
  return sizeBytes;
}

export function writeWrites(chunk: Buffer, start: number, { rows, isHashed }: EntryWrites, mark: Mark): void {
  chunk.writeUInt32LE(mark.keys ?? 0, start + AT.keys);
  let at = start + AT.writes;
  for (const row of rows) {
    const valueAt = at + WRITE_AT.key + row.key.length;
    const valueBytes = row.op === 'put' ? row.value.length : 0;
    chunk[at] = PREFIX_OF[row.space] + (row.op === 'put' ? 0 : DELETE);
    chunk.writeUInt32LE(row.key.length, at + WRITE_AT.keyBytes);
    chunk.writeUInt32LE(valueBytes, at + WRITE_AT.valueBytes);
    chunk.set(row.key, at + WRITE_AT.key);
    if (row.op === 'put') chunk.set(row.value, valueAt);
    at = valueAt + valueBytes;
  }
  chunk.writeUInt32LE(at - start - AT.data, start);
  chunk[start + AT.type] = isHashed ? TYPE.hashedWrites : TYPE.unhashedWrites;
  writeMark(chunk, start, mark);
}

/** Returns the encoded size of an entry that is stored as its command. */
export function commandBytes({ data }: Entry): number {
  return AT.data + data.length;
}

export function writeCommand(chunk: Buffer, at: number, { type, data }: Entry, mark: Mark): void {
  chunk.writeUInt32LE(data.length, at);
  chunk[at + AT.type] = TYPE[type];
  writeMark(chunk, at, mark);
  chunk.set(data, at + AT.data);
}

function writeMark(chunk: Buffer, at: number, mark: Mark): void {
  chunk.writeUInt32LE(mark.hash, at + AT.hash);
  chunk.writeDoubleLE(mark.index, at + AT.index);
  chunk.writeDoubleLE(mark.term, at + AT.term);
  chunk.writeDoubleLE(mark.revision, at + AT.revision);
  chunk.writeDoubleLE(mark.timeMs, at + AT.timeMs);
}

/** Returns the offset of the entry that follows the one at `at`. */
export function entryEnd(chunk: Buffer, at: number): number {
  return at + AT.data + chunk.readUInt32LE(at);
}

export function isCommand(chunk: Buffer, at: number): boolean {
  return chunk.readUInt8(at + AT.type) <= TYPE.conf;
}

export function readMark(chunk: Buffer, at: number): Mark {
  return {
    index: chunk.readDoubleLE(at + AT.index),
    term: chunk.readDoubleLE(at + AT.term),
    revision: chunk.readDoubleLE(at + AT.revision),
    hash: chunk.readUInt32LE(at + AT.hash),
    timeMs: chunk.readDoubleLE(at + AT.timeMs),
    keys: isCommand(chunk, at) ? undefined : chunk.readUInt32LE(at + AT.keys),
  };
}

/** Returns the command at `at`, whose mark is `mark`. */
export function readCommand(chunk: Buffer, at: number, mark: Mark): Entry {
  return {
    index: mark.index as Index,
    term: mark.term as Term,
    type: chunk[at + AT.type] === TYPE.conf ? 'conf' : 'normal',
    data: chunk.subarray(at + AT.data, entryEnd(chunk, at)),
  };
}

/** Returns the writes at `start` as views of a verified chunk of the segment `name`. Errors: ArchiveError NEWER. */
export function readWrites(name: string, chunk: Buffer, start: number): EntryWrites {
  const { buffer, byteOffset } = chunk;
  const rows: BackendOp[] = [];
  for (let at = start + AT.writes, end = entryEnd(chunk, start); at < end; ) {
    const prefix = chunk.readUInt8(at);
    const space = knownKeyspace(name, prefix % DELETE);
    const keyBytes = chunk.readUInt32LE(at + WRITE_AT.keyBytes);
    const valueBytes = chunk.readUInt32LE(at + WRITE_AT.valueBytes);
    const keyAt = byteOffset + at + WRITE_AT.key;
    const key = new Uint8Array(buffer, keyAt, keyBytes);
    if (prefix >= DELETE) rows.push({ op: 'delete', space, key });
    else rows.push({ op: 'put', space, key, value: new Uint8Array(buffer, keyAt + keyBytes, valueBytes) });
    at += WRITE_AT.key + keyBytes + valueBytes;
  }
  return { rows, isHashed: chunk[start + AT.type] === TYPE.hashedWrites };
}
