import { assert } from '../../base/assert.ts';
import { allocateBytes, compareBytes } from '../../base/bytes.ts';
import { crc32 } from '../../base/crc32.ts';
import { readUint32, writeUint32 } from '../../base/little-endian.ts';
import type { BackendOp, BackendRow } from './backend.ts';
import { PREFIX_OF } from './keyspaces.ts';
import { BACKEND_LIMITS } from './limits.ts';

/** The keyspace that is stored in packs. It has nearly all rows, and they are written in key order. */
export const PACKED_SPACE = 'revision';

/**
 * A pack is one database row that holds many adjacent rows of the `revision` keyspace. Its key is that of its last row,
 * so only the first pack at or after a key can contain that key. Its value has, for each row: key size 2 B, value size
 * 4 B, key, value. A CRC-32 of the keyspace, the pack's key and all preceding bytes follows. Numbers are little endian.
 */

/** The write of a pack, with the rows that it holds. */
export type PackPut = Extract<BackendOp, { op: 'put' }> & { readonly rows: readonly BackendRow[] };

const ROW_HEAD_BYTES = 6;
const CHECKSUM_BYTES = 4;
const MAX_KEY_BYTES = 0xffff;
const FIRST_CHECKSUM = crc32(Uint8Array.of(PREFIX_OF[PACKED_SPACE]));

/** Packs `rows`, which must be in key order. A pack holds about BACKEND_LIMITS.packBytes at most, or one larger row. */
export function packed(rows: readonly BackendRow[]): readonly PackPut[] {
  const packs: PackPut[] = [];
  // The packs share one allocation, because they are written together.
  const memory = allocateBytes(rows.reduce((sum, row) => sum + sizeInPack(row) + CHECKSUM_BYTES, 0));
  for (let first = 0, at = 0; first < rows.length; ) {
    let sizeBytes = sizeInPack(rows[first] as BackendRow);
    let end = first + 1;
    for (; end < rows.length; end++) {
      const more = sizeInPack(rows[end] as BackendRow);
      if (sizeBytes + more > BACKEND_LIMITS.packBytes) break;
      sizeBytes += more;
    }
    packs.push(packOf(rows.slice(first, end), memory.subarray(at, (at += sizeBytes + CHECKSUM_BYTES))));
    first = end;
  }
  return packs;
}

function sizeInPack({ key, value }: BackendRow): number {
  return ROW_HEAD_BYTES + key.length + value.length;
}

/** Returns the pack of `rows`, which fill `bytes` exactly. */
function packOf(rows: readonly BackendRow[], bytes: Uint8Array): PackPut {
  let at = 0;
  for (const { key, value } of rows) {
    assert(key.length <= MAX_KEY_BYTES, 'the key length of a packed row must fit in two bytes');
    bytes[at] = key.length;
    bytes[at + 1] = key.length >>> 8;
    writeUint32(bytes, at + 2, value.length);
    at += ROW_HEAD_BYTES;
    for (let k = 0; k < key.length; k++) bytes[at + k] = key[k] as number; // faster than set() for a few bytes
    at += key.length;
    bytes.set(value, at);
    at += value.length;
  }
  const { key } = rows.at(-1) as BackendRow;
  writeUint32(bytes, at, checksumOf(key, bytes.subarray(0, at)));
  return { op: 'put', space: PACKED_SPACE, key, value: bytes, rows };
}

/** Returns the rows of a pack as views of its bytes, or undefined if it is damaged or belongs to another key. */
export function unpacked({ key, value: bytes }: BackendRow): readonly BackendRow[] | undefined {
  const end = bytes.length - CHECKSUM_BYTES;
  if (end <= 0 || checksumOf(key, bytes.subarray(0, end)) !== readUint32(bytes, end)) return undefined;
  const rows: BackendRow[] = [];
  const { buffer, byteOffset } = bytes;
  for (let at = 0; at < end; ) {
    if (at + ROW_HEAD_BYTES > end) return undefined;
    const keyAt = at + ROW_HEAD_BYTES;
    const valueAt = keyAt + byte(bytes, at) + byte(bytes, at + 1) * 256;
    const valueBytes = readUint32(bytes, at + 2);
    at = valueAt + valueBytes;
    if (at > end) return undefined;
    rows.push({
      key: new Uint8Array(buffer, byteOffset + keyAt, valueAt - keyAt),
      value: new Uint8Array(buffer, byteOffset + valueAt, valueBytes),
    });
  }
  return compareBytes((rows.at(-1) as BackendRow).key, key) === 0 ? rows : undefined;
}

function checksumOf(key: Uint8Array, bytes: Uint8Array): number {
  return crc32(bytes, crc32(key, FIRST_CHECKSUM));
}

function byte(bytes: Uint8Array, at: number): number {
  return bytes[at] as number;
}
