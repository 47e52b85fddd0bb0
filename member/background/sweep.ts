import { compareBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import type { BackendRow } from '../../storage/backend/backend.ts';
import { BACKEND_LIMITS } from '../../storage/backend/limits.ts';
import { decodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { joined, type Piece, type SweptState } from './sweep-plan.ts';

export interface SweepOptions {
  /** Only dead rows up to this revision are deleted. */
  readonly through: number;
  /** Adjacent extents are rewritten together up to this size. */
  readonly pieceBytes: number;
  readonly freeBytes: () => Promise<number>;
  /** Runs work while the member writes nothing to the backend. */
  readonly withoutWrites: (work: () => Promise<void>) => Promise<void>;
  /** Called before each piece, with the bytes of the previous one. */
  readonly pace: (doneBytes: number) => Promise<void>;
  /** Called with the size of the rows that were read, which are garbage from then on. */
  readonly onRead: (bytes: number) => void;
  readonly isStopped: () => boolean;
}

/**
 * Deletes dead rows and frees their space, one piece after the other, so that the disk needs space only for the rest of
 * one. A tombstone is deleted only after all dead rows before it, so no key reappears, wherever a sweep ends.
 * Errors: DiskError.
 */
export class Sweep {
  /** The number of deleted rows. */
  rows = 0;
  readonly #state: SweptState;
  readonly #options: SweepOptions;
  /** No dead row is left before this key. */
  #cleanTo = EMPTY_BYTES;
  #unreportedBytes = 0;

  constructor(state: SweptState, options: SweepOptions) {
    this.#state = state;
    this.#options = options;
  }

  /** Sweeps the ascending extents that fit on the disk. Returns the free space that the first other one needs, or 0. */
  async run(extents: readonly Piece[]): Promise<number> {
    const { pace, freeBytes, isStopped } = this.#options;
    let lackedBytes = 0;
    for (let next = 0, doneBytes = 0; next < extents.length; ) {
      await pace(doneBytes);
      if (isStopped()) break;
      const spaceBytes = await freeBytes();
      const { piece, count } = this.#pieceOf(extents.slice(next), spaceBytes);
      next += count;
      doneBytes = piece.storedBytes;
      if (piece.hasGarbage || (await this.#state.backend.hasRow(piece, (row) => this.#isDead(row, piece)))) {
        if (spaceFor(piece) > spaceBytes) {
          lackedBytes ||= spaceFor(piece);
          continue;
        }
        await this.#rewrite(piece);
      }
      if (this.#followsClean(piece)) this.#cleanTo = piece.to;
    }
    return lackedBytes;
  }

  /** Returns the first extent, joined with as many of the next as are adjacent and fit. */
  #pieceOf(extents: readonly Piece[], spaceBytes: number): { readonly piece: Piece; readonly count: number } {
    let piece = extents[0] as Piece;
    let count = 1;
    for (const extent of extents.slice(1)) {
      const larger = joined(piece, extent);
      const fits = larger.storedBytes <= this.#options.pieceBytes && 2 * spaceFor(larger) <= spaceBytes;
      if (!fits || compareBytes(piece.to, extent.from) !== 0) break;
      piece = larger;
      count++;
    }
    return { piece, count };
  }

  async #rewrite(piece: Piece): Promise<void> {
    const { backend } = this.#state;
    // A file with both these deletes and a new revision would join all extents between them.
    await this.#options.withoutWrites(async () => {
      await backend.seal();
      this.rows += await backend.purge(piece, (row) => this.#isDead(row, piece));
      await backend.sync();
    });
    await backend.reclaim(piece);
  }

  #isDead({ key, value }: BackendRow, piece: Piece): boolean {
    this.#unreportedBytes += value.length;
    if (this.#unreportedBytes >= BACKEND_LIMITS.scanBytes) {
      this.#options.onRead(this.#unreportedBytes);
      this.#unreportedBytes = 0;
    }
    const at = decodeRevisionKey(key);
    if (at === undefined || at.main > this.#options.through) return false;
    return (!at.tombstone || this.#followsClean(piece)) && !this.#state.machine.isWanted(key, value);
  }

  #followsClean({ from }: Piece): boolean {
    return compareBytes(from, this.#cleanTo) === 0;
  }
}

/** Returns the disk space that a piece's rewrite needs. A row that shares its pack with a dead one is written twice. */
function spaceFor({ storedBytes, deadBytes }: Piece): number {
  const keptBytes = storedBytes - deadBytes;
  return 2 * keptBytes + Math.min(MEMBER_LIMITS.sweepFloorBytes, MEMBER_LIMITS.leastSweepBytes + keptBytes);
}
