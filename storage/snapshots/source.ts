import { EMPTY_BYTES, keyBehind } from '../../base/bytes.ts';
import type { SnapshotMeta } from '../../raft/types.ts';
import type { BackendOp, BackendView, ViewReader } from '../backend/backend.ts';
import { KEYSPACES } from '../backend/keyspaces.ts';
import { piecesOf } from '../backend/pieces.ts';
import { compressChunk } from './compression.ts';
import { encodeBlock, encodeHeader, encodeTrailer, type SnapshotHeader, sizeOfRow } from './format.ts';
import { SNAPSHOT_LIMITS } from './limits.ts';

export interface SnapshotRange {
  readonly offset: number;
  readonly maxBytes: number;
  readonly compresses: boolean;
}

/** Bytes of a snapshot. `done` marks the last. */
export interface SnapshotBytes {
  readonly data: Uint8Array;
  readonly done: boolean;
  /** Set if the request has asked for it and `data` compresses. */
  readonly compressed?: Uint8Array;
}

/** Runs a SnapshotSource. */
export const SNAPSHOT_READER: ViewReader<SnapshotHeader, SnapshotRange, SnapshotBytes> = {
  module: import.meta.url,
  name: 'SNAPSHOT_READER',
  start: (view, header) => {
    const source = new SnapshotSource(view, header);
    return async ({ offset, maxBytes, compresses }) => {
      const bytes = await source.read(offset, maxBytes);
      const compressed = compresses ? compressChunk(bytes.data) : undefined;
      return { ...bytes, ...(compressed && { compressed }) };
    };
  },
};

/** Where a block begins: in the stream, in the view, and in the chain of checksums. */
interface Position {
  readonly offset: number;
  /** An index into KEYSPACES. It is past the last one at the trailer. */
  readonly space: number;
  readonly from: Uint8Array;
  readonly rows: number;
  readonly checksum: number;
}

/**
 * A snapshot that followers read, each at its own pace. Its bytes are a function of a stable view, so it needs no file:
 * it remembers where each block begins, and encodes a block again if a follower asks for it again.
 */
export class SnapshotSource {
  readonly meta: SnapshotMeta;
  readonly #view: BackendView;
  readonly #head: Buffer;
  /** The blocks that have been reached. The last may be the trailer. */
  readonly #positions: Position[];
  /** The most recently encoded blocks, by their number. */
  readonly #recent = new Map<number, Buffer>();
  /** Known once the trailer has been encoded. */
  #sizeBytes = Number.POSITIVE_INFINITY;

  /** `view` must have been taken when exactly `header.meta.index` was applied. */
  constructor(view: BackendView, header: SnapshotHeader) {
    const { bytes, checksum } = encodeHeader(header);
    this.meta = header.meta;
    this.#view = view;
    this.#head = bytes;
    this.#positions = [{ offset: bytes.length, space: 0, from: EMPTY_BYTES, rows: 0, checksum }];
  }

  /**
   * Returns up to `maxBytes` from `offset`. Repeated reads return the same bytes. Calls must not overlap.
   * Errors: DiskError.
   */
  async read(offset: number, maxBytes: number): Promise<SnapshotBytes> {
    const end = offset + maxBytes;
    const parts = [this.#head.subarray(offset, end)];
    const first = this.#positions.findLastIndex((position) => position.offset <= offset);
    for (let number = Math.max(0, first); ; number++) {
      const position = this.#positions[number];
      if (position === undefined || position.offset >= end) break;
      const block = this.#recent.get(number) ?? (await this.#encode(number, position));
      parts.push(block.subarray(Math.max(0, offset - position.offset), end - position.offset));
    }
    return { data: Buffer.concat(parts), done: end >= this.#sizeBytes };
  }

  async #encode(number: number, position: Position): Promise<Buffer> {
    const { rows, ...next } = await blockAt(this.#view, position);
    const block = rows.length > 0 ? encodeBlock(rows, position.checksum) : undefined;
    const bytes = block?.bytes ?? encodeTrailer(position.rows, position.checksum);
    const offset = position.offset + bytes.length;
    if (block === undefined) this.#sizeBytes = offset;
    else
      this.#positions[number + 1] ??= { ...next, offset, rows: position.rows + rows.length, checksum: block.checksum };
    this.#recent.set(number, bytes);
    const [oldest = number] = this.#recent.keys();
    if (this.#recent.size > SNAPSHOT_LIMITS.recentBlocks) this.#recent.delete(oldest);
    return bytes;
  }
}

type Put = Extract<BackendOp, { op: 'put' }>;

/** Returns the rows of a block, and where the next begins. The cut depends only on the rows, not on the scans. */
async function blockAt(
  view: BackendView,
  start: Position,
): Promise<Pick<Position, 'space' | 'from'> & { rows: Put[] }> {
  const rows: Put[] = [];
  const maxBytes = SNAPSHOT_LIMITS.scanBytes;
  let bytes = 0;
  for (const [at, space] of [...KEYSPACES.entries()].slice(start.space))
    for await (const piece of piecesOf(view, space, { from: at === start.space ? start.from : EMPTY_BYTES, maxBytes }))
      for (const { key, value } of piece) {
        rows.push({ op: 'put', space, key, value });
        bytes += sizeOfRow({ key, value });
        if (bytes >= SNAPSHOT_LIMITS.blockBytes) return { rows, space: at, from: keyBehind(key) };
      }
  return { rows, space: KEYSPACES.length, from: EMPTY_BYTES };
}
