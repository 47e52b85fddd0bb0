import { join } from 'node:path';
import { crc32c } from '../../base/crc32c.ts';
import type { Disk } from '../../io/interfaces.ts';
import { Reader, WireError } from '../../proto/reader.ts';
import { EtcdFileError } from './etcd-file-error.ts';

/**
 * Reads enough of etcd's WAL to find the entries that its database has not applied. A file is a sequence of frames,
 * followed by zeros:
 *
 *   frame    length 8 (little endian; the upper byte 0x80 | padding, or 0) | record | padding to 8 bytes
 *   record   1: type | 2: CRC-32C of all data so far | 3: data
 *   entry    1: type (0: a request) | 2: term | 3: index | 4: data
 *
 * Source: etcd server/storage/wal/{encoder,decoder}.go, api walpb/record.proto, raftpb/raft.proto.
 */
const RecordType = { entry: 2, crc: 4, snapshot: 5 } as const;

/** A log entry, and whether it changes the contents of a snapshot file (keys, leases, users). */
export interface EtcdLogEntry {
  readonly index: number;
  readonly isChange: boolean;
}

/**
 * Returns the entries after `applied` in the WAL in `dir`, in order. Reads only the last files.
 * Errors: EtcdFileError CORRUPT if the log is torn, which cannot happen after a clean stop; DiskError.
 */
export async function entriesBehind(disk: Disk, dir: string, applied: number): Promise<readonly EtcdLogEntry[]> {
  const names = (await disk.list(dir)).filter((name) => /^[0-9a-f]{16}-[0-9a-f]{16}\.wal$/.test(name));
  if (names.length === 0) throw new EtcdFileError('UNSUPPORTED', `${dir} contains no etcd WAL`);
  let found: EtcdLogEntry[] = [];
  for (const name of names.reverse()) {
    const path = join(dir, name);
    found = [...(await entriesOf(disk, path)), ...found];
    // The file name contains the first index in the file.
    if (Number.parseInt(name.slice(17, 33), 16) <= applied + 1) break;
  }
  // An entry replaces all previously written entries from its index on.
  const last = new Map<number, EtcdLogEntry>();
  for (const entry of found) {
    for (let index = entry.index; last.delete(index); ) index++;
    last.set(entry.index, entry);
  }
  return [...last.values()].filter(({ index }) => index > applied);
}

async function entriesOf(disk: Disk, path: string): Promise<readonly EtcdLogEntry[]> {
  const bytes = Buffer.from(await disk.readFile(path));
  const entries: EtcdLogEntry[] = [];
  let crc = 0;
  for (let at = 0; at + 8 <= bytes.length; ) {
    const length = bytes.readUIntLE(at, 6);
    const padding = bytes.readUInt8(at + 7) & 0x07;
    if (length === 0) break;
    const end = at + 8 + length;
    if (end + padding > bytes.length) throw torn(path, at);
    const fields = fieldsOf(bytes.subarray(at + 8, end));
    if (fields === undefined) throw torn(path, at);
    const data = bytesOf(fields, 3);
    const type = numberOf(fields, 1);
    if (type === RecordType.crc) crc = numberOf(fields, 2);
    else {
      crc = crc32c(data, crc);
      if (crc !== numberOf(fields, 2)) throw torn(path, at);
    }
    if (type === RecordType.entry) entries.push(entryOf(data) ?? raise(torn(path, at)));
    at = end + padding;
  }
  return entries;
}

function entryOf(data: Uint8Array): EtcdLogEntry | undefined {
  const fields = fieldsOf(data);
  if (fields === undefined) return undefined;
  const isRequest = numberOf(fields, 1) === 0;
  return { index: numberOf(fields, 3), isChange: isRequest && isChange(bytesOf(fields, 4)) };
}

/**
 * Fields of InternalRaftRequest that change nothing that an import carries over: header and id, v2 requests, reads,
 * alarms, lease checkpoints, logins, and member attributes. Source: etcd raft_internal.proto.
 */
const NO_CHANGE: ReadonlySet<number> = new Set([1, 2, 3, 10, 11, 100, 1012, 1300, 1301, 1302]);

function isChange(request: Uint8Array): boolean {
  if (request.length === 0) return false; // a new leader's empty entry
  const fields = fieldsOf(request);
  if (fields === undefined) return true;
  // Up to etcd 3.4, an entry may be a bare v2 request, whose second field is an HTTP method.
  if (/^(GET|QGET|PUT|POST|DELETE|SYNC)$/.test(Buffer.from(bytesOf(fields, 2)).toString('latin1'))) return false;
  return [...fields.keys()].some((field) => !NO_CHANGE.has(field));
}

type Fields = ReadonlyMap<number, number | Uint8Array>;

/** Returns a message's varint and length-delimited fields by number, or undefined if it is malformed or has others. */
function fieldsOf(message: Uint8Array): Fields | undefined {
  const fields = new Map<number, number | Uint8Array>();
  const reader = new Reader(message);
  try {
    for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
      const wireType = tag & 7;
      if (wireType !== 0 && wireType !== 2) return undefined;
      fields.set(tag >>> 3, wireType === 0 ? reader.uint64() : reader.bytes());
    }
    return fields;
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

function numberOf(fields: Fields, field: number): number {
  const value = fields.get(field);
  return typeof value === 'number' ? value : 0;
}

function bytesOf(fields: Fields, field: number): Uint8Array {
  const value = fields.get(field);
  return value instanceof Uint8Array ? value : new Uint8Array(0);
}

function torn(path: string, offset: number): EtcdFileError {
  return new EtcdFileError('CORRUPT', `${path}: the record at byte ${offset} is torn or damaged`);
}

function raise(error: Error): never {
  throw error;
}
