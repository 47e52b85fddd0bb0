/** CRC-32C (Castagnoli, reflected polynomial 0x82f63b78; RFC 3720 appendix B.4), computed eight bytes at a time. */

import { folded } from './crc32c-fold.ts';

const POLYNOMIAL = 0x82f63b78;
/**
 * Eight consecutive tables of 256 entries. Table k has the effect of a byte that is followed by k more. One array is
 * twice as fast as eight.
 */
const TABLES = buildTables();
/** For fewer bytes, a DataView costs more than it saves. */
const LEAST_WORDWISE_BYTES = 512;
/** For fewer bytes, folding costs more than it saves. */
const LEAST_FOLDED_BYTES = 16 * 1024;

/**
 * Returns the checksum of `bytes` as an unsigned 32-bit integer. Calls chain: `crc32c(b, crc32c(a))` is the checksum of
 * a followed by b. Bytes are read inline, because a helper would cost hundreds of calls per small value until it is
 * optimized.
 */
export function crc32c(bytes: Uint8Array, previous = 0): number {
  const tables = TABLES; // Otherwise a bundle loads it again in each iteration.
  let crc = ~previous;
  let i = 0;
  if (bytes.length >= LEAST_WORDWISE_BYTES) {
    i = bytes.length & ~7;
    crc = i < LEAST_FOLDED_BYTES ? addWords(bytes, crc) : addWords(folded(bytes.subarray(0, i), crc), 0);
  }
  for (const end = bytes.length - 7; i < end; i += 8) {
    crc ^= (bytes[i] as number) | ((bytes[i + 1] as number) << 8);
    crc ^= ((bytes[i + 2] as number) << 16) | ((bytes[i + 3] as number) << 24);
    crc =
      (tables[1792 + (crc & 0xff)] as number) ^
      (tables[1536 + ((crc >>> 8) & 0xff)] as number) ^
      (tables[1280 + ((crc >>> 16) & 0xff)] as number) ^
      (tables[1024 + (crc >>> 24)] as number) ^
      (tables[768 + (bytes[i + 4] as number)] as number) ^
      (tables[512 + (bytes[i + 5] as number)] as number) ^
      (tables[256 + (bytes[i + 6] as number)] as number) ^
      (tables[bytes[i + 7] as number] as number);
  }
  for (; i < bytes.length; i++) crc = (crc >>> 8) ^ (tables[(crc ^ (bytes[i] as number)) & 0xff] as number);
  return ~crc >>> 0;
}

/** Reads whole words, which is a third faster. It leaves out the bytes after the last multiple of eight. */
function addWords(bytes: Uint8Array, start: number): number {
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length & ~7);
  const tables = TABLES;
  let crc = start;
  for (let i = 0, end = words.byteLength; i < end; i += 8) {
    const low = crc ^ words.getInt32(i, true);
    const high = words.getInt32(i + 4, true);
    crc =
      (tables[1792 + (low & 0xff)] as number) ^
      (tables[1536 + ((low >>> 8) & 0xff)] as number) ^
      (tables[1280 + ((low >>> 16) & 0xff)] as number) ^
      (tables[1024 + (low >>> 24)] as number) ^
      (tables[768 + (high & 0xff)] as number) ^
      (tables[512 + ((high >>> 8) & 0xff)] as number) ^
      (tables[256 + ((high >>> 16) & 0xff)] as number) ^
      (tables[high >>> 24] as number);
  }
  return crc;
}

function buildTables(): Int32Array {
  const tables = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
    tables[byte] = crc;
  }
  for (let i = 256; i < tables.length; i++) {
    const shorter = tables[i - 256] as number;
    tables[i] = (shorter >>> 8) ^ (tables[shorter & 0xff] as number);
  }
  return tables;
}
