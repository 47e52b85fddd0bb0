import { utf8Bytes } from '../../base/bytes.ts';
import { packColumns } from './columns.ts';
import { MVCC_LIMITS as LIMITS } from './limits.ts';
import type { Store } from './store.ts';

/**
 * The kinds of a checkpoint's blocks, stored in the first column, in the order in which they are written:
 * - `numbers`: the metadata of all parts of `Keys`, as JSON
 * - `piece`: a piece of memory and the part that it belongs to
 * - `changes`: a part of the change log (ChangeColumns)
 * - `end`: the size of the largest value
 */
export const BLOCK_OF = { numbers: 0, piece: 1, changes: 2, end: 3 } as const;

/** The index as it was at one moment, whatever changes afterwards. A store has one at a time. */
export interface FrozenIndex {
  /** The blocks, each a copy, which can be read once. Values are only in the backend. */
  readonly blocks: Iterable<Uint8Array>;
  /** Returns the memory that holds the overwritten parts of the blocks that are not read yet. */
  undoBytes(): number;
  /** Frees that memory. No further block may be read. */
  release(): void;
}

/** Freezes the index, in a time that grows only with the number of its chunks. No repack may be in progress. */
export function freezeIndex(store: Store): FrozenIndex {
  const { keys, largestBytes } = store;
  const images = keys.parts.map((part) => part.freeze());
  const numbers = utf8Bytes(JSON.stringify(images.map((image) => image.numbers)));
  const changes = store.changes.frozen();
  const all = images.flatMap(({ pieces }) => pieces);
  function* blocks(): Generator<Uint8Array> {
    yield packColumns([Uint32Array.of(BLOCK_OF.numbers), numbers]);
    for (const [part, { pieces }] of images.entries()) {
      for (const piece of pieces) {
        const block = packColumns([Uint32Array.of(BLOCK_OF.piece, part), piece]);
        piece.release();
        yield block;
      }
    }
    for (let at = changes.first; at < changes.end; at += LIMITS.maxBlockChanges) {
      const columns = changes.columns(at, Math.min(changes.end, at + LIMITS.maxBlockChanges));
      yield packColumns([Uint32Array.of(BLOCK_OF.changes), columns.mains, columns.details, columns.keys]);
    }
    yield packColumns([Uint32Array.of(BLOCK_OF.end, largestBytes)]);
  }
  return {
    blocks: blocks(),
    undoBytes: () => all.reduce((sum, { undoBytes }) => sum + undoBytes, 0),
    release: () => {
      for (const piece of all) piece.release();
    },
  };
}
