import { allocateBytes } from '../../base/bytes.ts';

/** Rows of the backend's `revision` keyspace: 8 B main BE, 8 B sub BE, and a 't' when the row is a tombstone. */

const TWO_32 = 4294967296;
const TOMBSTONE = 0x74;
const SEPARATOR = 0x5f;

/** Encodes the row key of a revision. `main` and `sub` must be safe integers. */
export function encodeRevisionKey(main: number, sub: number, tombstone: boolean): Uint8Array {
  const key = allocateBytes(tombstone ? 17 : 16);
  writeUint64(key, 0, main);
  writeUint64(key, 8, sub);
  if (tombstone) key[16] = TOMBSTONE;
  return key;
}

/** Decodes a row key, or returns undefined if it is malformed. */
export function decodeRevisionKey(
  key: Uint8Array,
): { readonly main: number; readonly sub: number; readonly tombstone: boolean } | undefined {
  if (key.length !== 16 && key.length !== 17) return undefined;
  if (key.length === 17 && key[16] !== TOMBSTONE) return undefined;
  return { main: readUint64(key, 0), sub: readUint64(key, 8), tombstone: key.length === 17 };
}

/** Converts a row key to etcd's form: main, '_', sub, and 't' for a tombstone. */
export function etcdRevisionKey(key: Uint8Array): Uint8Array {
  const longer = allocateBytes(key.length + 1);
  for (let i = 0; i < 8; i++) longer[i] = key[i] as number;
  longer[8] = SEPARATOR;
  for (let i = 8; i < key.length; i++) longer[i + 1] = key[i] as number;
  return longer;
}

export function writeUint64(target: Uint8Array, offset: number, value: number): void {
  const high = Math.floor(value / TWO_32);
  for (let i = 0; i < 4; i++) {
    target[offset + i] = high >>> (24 - 8 * i);
    target[offset + 4 + i] = value >>> (24 - 8 * i);
  }
}

export function readUint64(bytes: Uint8Array, offset: number): number {
  return readUint32(bytes, offset) * TWO_32 + readUint32(bytes, offset + 4);
}

function readUint32(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16);
  return (high | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)) >>> 0;
}
