/**
 * Shortens a long input to one with the same CRC-32C, with five XORs for every eight bytes instead of eight lookups.
 *
 * x^209 + x^144 + x^54 + x^39 + x^14 + 1 is a multiple of the checksum's polynomial. So is its 64th power, which has the
 * same exponents in words of 64 bits. Clearing a word and adding it to those 65, 155, 170, 195 and 209 words later
 * therefore changes no checksum.
 */

import { readUint32, writeUint32 } from './little-endian.ts';

const SPAN_WORDS = 209;
const DISTANCES = [65, 155, 170, 195, SPAN_WORDS];
const SPAN_BYTES = 8 * SPAN_WORDS;
/** The input is folded in blocks that fit into the processor's first cache. */
const BLOCK_BYTES = 16 * 1024;

/**
 * Returns bytes that take a CRC register from 0 to the value to which `bytes` take it from `register`. They are valid
 * until the next call. The length of `bytes` must be a multiple of eight, and at least 2 KiB.
 */
export const folded = createFolder();

/** A closure makes the arrays constants for V8, which a bundle's variables are not. */
function createFolder(): (bytes: Uint8Array, register: number) => Uint8Array {
  // The last words of the previous block, and then the present one.
  const memory = new Uint8Array(SPAN_BYTES + BLOCK_BYTES);
  const words = new BigInt64Array(memory.buffer);
  const halves = new Int32Array(memory.buffer);
  const rest = memory.subarray(SPAN_BYTES, 2 * SPAN_BYTES);

  const foldBlock = (sizeBytes: number): void => {
    const end = SPAN_WORDS + (sizeBytes >>> 3);
    for (let i = 209; i < end; i++) {
      words[i] =
        (words[i] as bigint) ^
        (words[i - 65] as bigint) ^
        (words[i - 155] as bigint) ^
        (words[i - 170] as bigint) ^
        (words[i - 195] as bigint) ^
        (words[i - 209] as bigint);
    }
    memory.copyWithin(0, sizeBytes, sizeBytes + SPAN_BYTES);
  };

  /** The words of the rest stay, so they only receive. Only V8's last compiler makes a loop over bigints fast. */
  const addToRest = (distance: number): void => {
    for (let i = 2 * SPAN_WORDS, end = i + 2 * distance; i < end; i++)
      halves[i] = (halves[i] as number) ^ (halves[i - 2 * distance] as number);
  };

  return (bytes, register) => {
    const end = bytes.length - SPAN_BYTES;
    memory.fill(0, 0, SPAN_BYTES);
    for (let at = 0; at < end; at += BLOCK_BYTES) {
      const block = bytes.subarray(at, Math.min(end, at + BLOCK_BYTES));
      memory.set(block, SPAN_BYTES);
      if (at === 0) writeUint32(rest, 0, readUint32(rest, 0) ^ register);
      foldBlock(block.length);
    }
    rest.set(bytes.subarray(end));
    for (const distance of DISTANCES) addToRest(distance);
    return rest;
  };
}
