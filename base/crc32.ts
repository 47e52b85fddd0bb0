/** CRC-32 (ISO 3309, reflected polynomial 0xedb88320, as in zlib, gzip and PNG), computed in native code. */

/** The part of node:zlib that this module uses. It is pure, and declared here to avoid Node's types. */
interface ZlibLike {
  crc32(bytes: Uint8Array, previous: number): number;
}
const { process } = globalThis as unknown as { process: { getBuiltinModule(id: 'node:zlib'): ZlibLike } };
const zlib = process.getBuiltinModule('node:zlib');

/**
 * Returns the checksum of `bytes` as an unsigned 32-bit integer. Calls chain: `crc32(b, crc32(a))` is the checksum of a
 * followed by b. A call costs about 0.1 µs plus 0.2 ns per byte, so it is faster than `crc32c` from about 200 bytes,
 * and four times as fast from 10 KiB.
 */
export function crc32(bytes: Uint8Array, previous = 0): number {
  // zlib treats an empty input with a null pointer as a reset and returns 0.
  return bytes.length === 0 ? previous : zlib.crc32(bytes, previous);
}
