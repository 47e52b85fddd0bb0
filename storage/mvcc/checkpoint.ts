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

/**
 * Yields the index as blocks, each a copy. Values are only in the backend. Until the last block is consumed, the store
 * may be read and its cache may change, but it must not be written, compacted or repacked.
 */
export function* checkpointBlocks({ keys, changes, largestBytes }: Store): Generator<Uint8Array> {
  const images = keys.parts.map((part) => part.image());
  const numbers = utf8Bytes(JSON.stringify(images.map((image) => image.numbers)));
  yield packColumns([Uint32Array.of(BLOCK_OF.numbers), numbers]);
  for (const [part, { pieces }] of images.entries())
    for (const piece of pieces) yield packColumns([Uint32Array.of(BLOCK_OF.piece, part), piece]);
  for (let at = changes.first; at < changes.end; at += LIMITS.maxBlockChanges) {
    const columns = changes.columns(at, Math.min(changes.end, at + LIMITS.maxBlockChanges));
    yield packColumns([Uint32Array.of(BLOCK_OF.changes), columns.mains, columns.details, columns.keys]);
  }
  yield packColumns([Uint32Array.of(BLOCK_OF.end, largestBytes)]);
}
