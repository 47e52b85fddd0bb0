import { FRAME_ALIGNMENT, frameBodyAt, frameBytes, frameHeaderAt } from './frame.ts';
import { decodePrologue, PROLOGUE_BYTES, type Prologue } from './prologue.ts';
import { decodeRecords, type WalRecord } from './records.ts';
import type { Span } from './spans.ts';
import { corrupt } from './wal-error.ts';

/** The decoded contents of a segment. */
export interface SegmentContent {
  readonly prologue: Prologue;
  readonly records: readonly WalRecord[];
  /** The frames that have entries. */
  readonly frames: readonly Span[];
  /** The offset of the next frame. */
  readonly endBytes: number;
  /** Whether the head is the segment's only frame. */
  readonly isFresh: boolean;
  /** Whether the segment is complete and has, or is about to get, a successor. */
  readonly isSealed: boolean;
  /** The end of the non-zero bytes after `endBytes`, which are a torn tail to be zeroed; 0 if there are none. */
  readonly tornEndBytes: number;
}

/**
 * Decodes a segment. Only the last segment (`isLast`) may end in a torn write; any other must be sealed.
 *
 * A damaged frame at the end counts as a torn write unless the header of a later frame proves that it was durable.
 * Frames written together may reach the disk in any order, so a valid frame after a damaged one proves nothing by
 * itself.
 * Errors: CORRUPT, FORMAT.
 */
export function readSegment(bytes: Buffer, file: string, place: { sequence: number; isLast: boolean }): SegmentContent {
  const prologue = decodePrologue(bytes, file, place.sequence);
  const read = readFrames(bytes, file, prologue);
  const { endBytes, isSealed } = read;
  if (endBytes === PROLOGUE_BYTES) throw corrupt(file, endBytes, 'the first record of the segment is damaged');
  if (isSealed) return { ...read, prologue, tornEndBytes: 0 };
  if (!place.isLast)
    throw corrupt(file, endBytes, 'a record is damaged, and a later segment proves that it was durable');
  const tornEndBytes = endOfContent(bytes, endBytes);
  const proof = proofOfDurability(bytes, { from: endBytes, to: tornEndBytes, prologue });
  if (proof !== undefined) {
    throw corrupt(file, endBytes, `a record is damaged, and the one at byte ${proof} proves that it was durable`);
  }
  return { ...read, prologue, tornEndBytes };
}

function readFrames(
  bytes: Buffer,
  file: string,
  prologue: Prologue,
): Omit<SegmentContent, 'prologue' | 'tornEndBytes'> {
  const records: WalRecord[] = [];
  const frames: Span[] = [];
  let at = PROLOGUE_BYTES;
  for (let count = 0; ; count++) {
    const header = frameHeaderAt(bytes, at, prologue);
    const body = header && frameBodyAt(bytes, at, prologue, header);
    if (header === undefined || body === undefined)
      return { records, frames, endBytes: at, isSealed: false, isFresh: count === 1 };
    const decoded = decodeRecords(body);
    if (decoded === undefined) throw corrupt(file, at, 'a record with a valid checksum cannot be decoded');
    const end = at + frameBytes(header);
    let frame: Span | undefined;
    for (const record of decoded) {
      records.push(record);
      if (record.type !== 'entry') continue;
      frame ??= { first: record.entry.index, last: 0, offset: at, end };
      frame.last = record.entry.index;
    }
    if (frame !== undefined) frames.push(frame);
    at = end;
    if (decoded.at(-1)?.type === 'seal') return { records, frames, endBytes: at, isSealed: true, isFresh: false };
  }
}

const ZEROS = Buffer.alloc(64 * 1024);

/** Returns the offset after the last non-zero byte, or 0 if there is none from `from` on. */
function endOfContent(bytes: Buffer, from: number): number {
  let end = bytes.length;
  while (end > from) {
    const start = Math.max(from, end - ZEROS.length);
    if (bytes.compare(ZEROS, 0, end - start, start, end) !== 0) break;
    end = start;
  }
  while (end > from && bytes[end - 1] === 0) end--;
  return end > from ? end : 0;
}

/** Returns the offset of a frame that records more than `from` durable bytes, or undefined if there is none. */
function proofOfDurability(bytes: Buffer, range: { from: number; to: number; prologue: Prologue }): number | undefined {
  for (let at = range.from; at < range.to; at += FRAME_ALIGNMENT) {
    const header = frameHeaderAt(bytes, at, range.prologue);
    if (header !== undefined && header.durableBytes > range.from) return at;
  }
  return undefined;
}
