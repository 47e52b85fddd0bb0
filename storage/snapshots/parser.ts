import type { BackendOp } from '../backend/backend.ts';
import {
  BLOCK_HEADER_BYTES,
  blockChecksum,
  decodeHeader,
  decodeRows,
  HEADER_PREFIX_BYTES,
  headerBytes,
  type SnapshotHeader,
  TRAILER_BYTES,
} from './format.ts';
import { SNAPSHOT_LIMITS } from './limits.ts';
import { SnapshotError, type SnapshotErrorCode } from './snapshot-error.ts';

type Rows = readonly BackendOp[];

/**
 * Parses a snapshot incrementally, from pieces of any size. Each block is verified before its rows are returned, but
 * the rows must not be served until `finish` returns, because only the trailer proves that nothing is missing.
 */
export class SnapshotParser {
  readonly #name: string;
  /** Received bytes that are not parsed yet. */
  #pieces: Uint8Array[] = [];
  #heldBytes = 0;
  #neededBytes = HEADER_PREFIX_BYTES;
  #readBytes = 0;
  #header: SnapshotHeader | undefined;
  #checksum = 0;
  #rows = 0;
  #isWhole = false;

  /** `name` identifies the snapshot in errors. */
  constructor(name: string) {
    this.#name = name;
  }

  /** The header, or undefined until it has been received. */
  get header(): SnapshotHeader | undefined {
    return this.#header;
  }

  /** Adds bytes and returns the rows of each block that they complete. Errors: SnapshotError CORRUPT or FORMAT. */
  push(data: Uint8Array): readonly Rows[] {
    if (this.#isWhole && data.length > 0) this.#fail(`unexpected data after the end at byte ${this.#readBytes}`);
    this.#pieces.push(data);
    this.#heldBytes += data.length;
    const blocks: Rows[] = [];
    while (this.#heldBytes >= this.#neededBytes && !this.#isWhole) {
      const held = this.#pieces.length === 1 ? asBuffer(this.#pieces[0] as Uint8Array) : Buffer.concat(this.#pieces);
      const usedBytes = this.#header === undefined ? this.#takeHeader(held) : this.#takeBlock(held, blocks);
      this.#readBytes += usedBytes;
      this.#heldBytes -= usedBytes;
      this.#pieces = [held.subarray(usedBytes)];
    }
    if (this.#isWhole && this.#heldBytes > 0) this.#fail(`unexpected data after the end at byte ${this.#readBytes}`);
    return blocks;
  }

  /** Checks that the snapshot is complete. Called after the last piece. Errors: SnapshotError CORRUPT. */
  finish(): { readonly header: SnapshotHeader; readonly rows: number; readonly sizeBytes: number } {
    const header = this.#header;
    if (!this.#isWhole || header === undefined)
      return this.#fail(`it ends at byte ${this.#readBytes + this.#heldBytes}`);
    return { header, rows: this.#rows, sizeBytes: this.#readBytes };
  }

  /** Parses the header and returns the bytes consumed, or 0 if more are needed. */
  #takeHeader(held: Buffer): number {
    const size = headerBytes(held);
    if (typeof size !== 'number') return this.#fail(size.detail, size.code);
    if (this.#needs(size, held)) return 0;
    const decoded = decodeHeader(held.subarray(0, size));
    if (decoded === undefined) return this.#fail('the header is damaged');
    this.#header = decoded.header;
    this.#checksum = decoded.checksum;
    this.#neededBytes = BLOCK_HEADER_BYTES;
    return size;
  }

  #takeBlock(held: Buffer, blocks: Rows[]): number {
    const bodyBytes = held.readUInt32LE(0);
    if (bodyBytes > SNAPSHOT_LIMITS.maxBlockBytes) this.#fail(`a block of ${bodyBytes} bytes`);
    const isTrailer = bodyBytes === 0;
    const size = isTrailer ? TRAILER_BYTES : BLOCK_HEADER_BYTES + bodyBytes;
    if (this.#needs(size, held)) return 0;
    const body = held.subarray(BLOCK_HEADER_BYTES, size);
    this.#checksum = blockChecksum(held, body, this.#checksum);
    if (this.#checksum !== held.readUInt32LE(8)) this.#fail(`the block at byte ${this.#readBytes} is damaged`);
    if (isTrailer) this.#end(Number(body.readBigUInt64LE(0)));
    else blocks.push(this.#rowsOf(body, held.readUInt32LE(4)));
    this.#neededBytes = BLOCK_HEADER_BYTES;
    return size;
  }

  #rowsOf(body: Buffer, count: number): Rows {
    const rows = decodeRows(body, count);
    if (rows === undefined) return this.#fail(`the rows at byte ${this.#readBytes} are malformed`);
    this.#rows += rows.length;
    return rows;
  }

  #end(expectedRows: number): void {
    if (this.#rows !== expectedRows) this.#fail(`${this.#rows} rows instead of ${expectedRows}`);
    this.#isWhole = true;
  }

  #needs(sizeBytes: number, held: Buffer): boolean {
    this.#neededBytes = sizeBytes;
    return held.length < sizeBytes;
  }

  #fail(detail: string, code: SnapshotErrorCode = 'CORRUPT'): never {
    throw new SnapshotError(code, this.#name, detail);
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
