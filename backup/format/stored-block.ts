import { isCompressible } from '../../io/compressible.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';

/**
 * A Brotli stream that holds its content uncompressed: one stored meta-block, and an empty last one (RFC 7932 §9.2).
 * Encrypted or compressed values shrink by a few percent, and decoding them would be the largest cost of a restore.
 */

const HEADER_BYTES = 4;
/** The bits ISLAST and ISLASTEMPTY. */
const END = 0b11;

/** Returns `chunk` as a stored block if samples show that compression would save too little. */
export function storedIfRandom(chunk: Uint8Array): Buffer | undefined {
  return isCompressible(chunk, ARCHIVE_LIMITS.leastSaving) ? undefined : stored(chunk);
}

/** Returns `compressed`, or `chunk` as a stored block if compression saves too little. */
export function storedIfSimilar(chunk: Uint8Array, compressed: Buffer): Buffer {
  const isSimilar = compressed.length >= chunk.length * (1 - ARCHIVE_LIMITS.leastSaving);
  return (isSimilar ? stored(chunk) : undefined) ?? compressed;
}

function stored(chunk: Uint8Array): Buffer | undefined {
  const header = headerOf(chunk.length);
  if (header === undefined) return undefined;
  const stream = Buffer.concat([Buffer.alloc(HEADER_BYTES), chunk, Buffer.of(END)]);
  stream.writeUInt32LE(header);
  return stream;
}

/** Returns the content of a stored block without copying it, or undefined for any other stream. */
export function fromStored(stream: Buffer): Buffer | undefined {
  const content = stream.subarray(HEADER_BYTES, -1);
  const header = headerOf(content.length);
  return header !== undefined && stream.readUInt32LE() === header && stream.at(-1) === END ? content : undefined;
}

/**
 * Returns the header for a length of five or six nibbles. From the lowest bit: WBITS and ISLAST, which are 0; MNIBBLES;
 * MLEN - 1; ISUNCOMPRESSED.
 */
function headerOf(length: number): number | undefined {
  if (length <= 2 ** 16 || length > 2 ** 24) return undefined;
  const nibbles = length <= 2 ** 20 ? 5 : 6;
  return ((nibbles - 4) << 2) | ((length - 1) << 4) | (1 << (4 + 4 * nibbles));
}
