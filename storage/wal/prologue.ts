import { crc32c } from '../../base/crc32c.ts';
import { corrupt, WalError } from './wal-error.ts';

/**
 * The version of new segments. All earlier versions can be read, and an existing segment is continued in its version.
 */
export const WAL_FORMAT_VERSION = 2;

/** The first bytes of a segment: magic, version, salt, sequence, last index, checksum; the rest zero. */
export const PROLOGUE_BYTES = 64;
const MAGIC = Buffer.from('KEELWAL\n', 'latin1');
const CHECKSUM_AT = 32;

/** The decoded first bytes of a segment. */
export interface Prologue {
  /** Frame bodies use CRC-32C in version 1 and CRC-32 in version 2. */
  readonly version: number;
  /** Segments are numbered consecutively from 1. */
  readonly sequence: number;
  /** Mixed into every checksum of this segment. */
  readonly salt: number;
  /** The log's last index before this segment. The segment's first entry follows or replaces that entry. */
  readonly lastIndex: number;
}

export function encodePrologue(buffer: Buffer, prologue: Prologue): void {
  buffer.fill(0, 0, PROLOGUE_BYTES);
  MAGIC.copy(buffer, 0);
  buffer.writeUInt32LE(prologue.version, 8);
  buffer.writeUInt32LE(prologue.salt, 12);
  buffer.writeBigUInt64LE(BigInt(prologue.sequence), 16);
  buffer.writeBigUInt64LE(BigInt(prologue.lastIndex), 24);
  buffer.writeUInt32LE(checksumOf(buffer), CHECKSUM_AT);
}

/** Decodes the prologue of `file`, which must be segment number `sequence`. Errors: FORMAT, CORRUPT. */
export function decodePrologue(segment: Buffer, file: string, sequence: number): Prologue {
  const isWhole = segment.length >= PROLOGUE_BYTES && segment.subarray(0, MAGIC.length).equals(MAGIC);
  if (!isWhole) throw corrupt(file, 0, 'this is not a segment of the log');
  if (checksumOf(segment) !== segment.readUInt32LE(CHECKSUM_AT))
    throw corrupt(file, 0, 'the head of the segment is damaged');
  const version = segment.readUInt32LE(8);
  if (version < 1 || version > WAL_FORMAT_VERSION) throw unknownVersion(file, version);
  if (segment.readBigUInt64LE(16) !== BigInt(sequence))
    throw corrupt(file, 16, `this is segment ${segment.readBigUInt64LE(16)}`);
  return { version, sequence, salt: segment.readUInt32LE(12), lastIndex: Number(segment.readBigUInt64LE(24)) };
}

/** Returns the checksum of the prologue, including its trailing zeros and excluding the checksum field. */
function checksumOf(segment: Buffer): number {
  return crc32c(segment.subarray(CHECKSUM_AT + 4, PROLOGUE_BYTES), crc32c(segment.subarray(0, CHECKSUM_AT)));
}

function unknownVersion(file: string, version: number): WalError {
  const advice = `this program reads versions 1 to ${WAL_FORMAT_VERSION}: start the program that wrote it`;
  return new WalError('FORMAT', `${file}: the log has format version ${version}, ${advice}`, { file, offset: 8 });
}

/** Returns a name like `0000000000000001.wal`: fixed-width hexadecimal, so that names sort numerically. */
export function segmentName(sequence: number): string {
  return `${sequence.toString(16).padStart(16, '0')}.wal`;
}

/** Returns the sequence number in a segment's name, or undefined for other files. */
export function sequenceOf(name: string): number | undefined {
  const match = /^([0-9a-f]{16})\.wal$/.exec(name);
  return match?.[1] === undefined ? undefined : Number.parseInt(match[1], 16);
}
