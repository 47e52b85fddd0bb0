import { crc32 } from '../../base/crc32.ts';
import { crc32c } from '../../base/crc32c.ts';
import { writeUint32 } from '../../base/little-endian.ts';
import type { Prologue } from './prologue.ts';
import { encodeRecords, sizeOfRecords, type WalRecords } from './records.ts';

/**
 * A frame stores one append atomically. Its header has 16 bytes, little endian:
 *
 *   body size | bytes of this file that were durable when the frame was written | body checksum | CRC-32C of the above
 *
 * The body is large and checksummed in one call, so it uses native CRC-32 (CRC-32C in version 1 segments), whereas
 * headers are probed at many offsets. Both checksums are seeded with the segment's salt and the frame's offset, so
 * bytes from another file or offset are never mistaken for a frame. The body is padded with zeros to a multiple of
 * eight bytes, and the checksum covers the padding.
 */
export const FRAME_HEADER_BYTES = 16;

/** A decoded frame header. */
export interface FrameHeader {
  readonly bodyBytes: number;
  readonly durableBytes: number;
  readonly bodyChecksum: number;
}

/** Frames start at multiples of this. */
export const FRAME_ALIGNMENT = 8;

/** Returns the size of the frame that holds `records`. */
export function sizeOfFrame(records: WalRecords): number {
  return FRAME_HEADER_BYTES + padded(sizeOfRecords(records));
}

/**
 * Encodes a frame into `buffer` at `at`, to be written at `offset` in the segment, and returns its size. `durableBytes`
 * is the length of the segment that is known to be durable.
 */
export function encodeFrame(
  buffer: Buffer,
  at: number,
  frame: { records: WalRecords; prologue: Prologue; offset: number; durableBytes: number },
): number {
  const start = at + FRAME_HEADER_BYTES;
  const end = encodeRecords(buffer, start, frame.records);
  const size = end - start;
  for (let i = end; i < start + padded(size); i++) buffer[i] = 0;
  const { prologue, offset } = frame;
  const seed = seedOf(prologue, offset);
  writeUint32(buffer, at, size);
  writeUint32(buffer, at + 4, frame.durableBytes);
  writeUint32(buffer, at + 8, bodyChecksum(prologue, buffer.subarray(start, start + padded(size)), seed));
  writeUint32(buffer, at + 12, crc32c(buffer.subarray(at, at + 12), seed));
  return FRAME_HEADER_BYTES + padded(size);
}

/**
 * Returns the frame header at `offset`, or undefined if there is no valid one. `segment` has the bytes of the file from
 * `base` on.
 */
export function frameHeaderAt(segment: Buffer, offset: number, prologue: Prologue, base = 0): FrameHeader | undefined {
  if (offset + FRAME_HEADER_BYTES > segment.length) return undefined;
  const bodyBytes = segment.readUInt32LE(offset);
  const durableBytes = segment.readUInt32LE(offset + 4);
  // A frame is never empty and never claims durability past its own offset. Checking this first avoids most checksums
  // during a search.
  if (bodyBytes === 0 || durableBytes > base + offset) return undefined;
  const checksum = crc32c(segment.subarray(offset, offset + 12), seedOf(prologue, base + offset));
  if (checksum !== segment.readUInt32LE(offset + 12)) return undefined;
  return { bodyBytes, durableBytes, bodyChecksum: segment.readUInt32LE(offset + 8) };
}

/** Returns the body of a valid header, or undefined if it is truncated or fails its checksum. */
export function frameBodyAt(
  segment: Buffer,
  offset: number,
  prologue: Prologue,
  header: FrameHeader,
  base = 0,
): Buffer | undefined {
  const start = offset + FRAME_HEADER_BYTES;
  const end = start + padded(header.bodyBytes);
  if (end > segment.length) return undefined;
  const checksum = bodyChecksum(prologue, segment.subarray(start, end), seedOf(prologue, base + offset));
  if (checksum !== header.bodyChecksum) return undefined;
  return segment.subarray(start, start + header.bodyBytes);
}

/** Returns the size of the whole frame that a header describes. */
export function frameBytes(header: FrameHeader): number {
  return FRAME_HEADER_BYTES + padded(header.bodyBytes);
}

function padded(sizeBytes: number): number {
  return Math.ceil(sizeBytes / FRAME_ALIGNMENT) * FRAME_ALIGNMENT;
}

/** Returns a checksum seed that is distinct for every offset in a segment, because the multiplier is odd. */
function seedOf({ salt }: Prologue, offset: number): number {
  return (salt ^ Math.imul(offset, 0x9e3779b1)) >>> 0;
}

function bodyChecksum({ version }: Prologue, body: Buffer, seed: number): number {
  return version === 1 ? crc32c(body, seed) : crc32(body, seed);
}
