import { utf8Bytes } from '../../base/bytes.ts';
import { packColumns } from './columns.ts';
import type { KeyId } from './key-records.ts';
import { MVCC_LIMITS as LIMITS } from './limits.ts';
import type { StoredBytes } from './slabs.ts';
import type { Store } from './store.ts';

/**
 * A block of a checkpoint. `head` holds the columns that must be in memory (see below). For a slab, `values` holds its
 * bytes unchanged, including dead ones; for other blocks it is empty. Values of older revisions are only in the
 * backend.
 */
export interface CheckpointBlock {
  readonly head: Uint8Array;
  readonly values: Uint8Array;
}

/** A block read back from a checkpoint, with its values not yet loaded. The store takes ownership of `head`. */
export interface StoredBlock {
  readonly head: Uint8Array;
  readonly values: StoredBytes;
}

/**
 * The block kinds, stored in the first column of the head, in the order in which they are written:
 * - `numbers`: the metadata of all parts of `Keys`, as JSON
 * - `piece`: a piece of memory and the part that it belongs to
 * - `slab`: slab number, live bytes and owners
 * - `changes`: changes since the compact revision (ChangeColumns)
 * - `leases`: the keys attached to leases, and their lease ids
 */
export const BLOCK_OF = { numbers: 0, piece: 1, slab: 2, changes: 3, leases: 4 } as const;

const NO_VALUES = new Uint8Array(0);

/** Yields the whole store as blocks. The store must not change until the last block is consumed. */
export function* checkpointBlocks(store: Store): Generator<CheckpointBlock> {
  const { keys, slabs, changes, compactRevision } = store;
  const images = keys.parts.map((part) => part.image());
  const numbers = utf8Bytes(JSON.stringify(images.map((image) => image.numbers)));
  yield { head: packColumns([Uint32Array.of(BLOCK_OF.numbers), numbers]), values: NO_VALUES };
  for (const [part, { pieces }] of images.entries())
    for (const piece of pieces)
      yield { head: packColumns([Uint32Array.of(BLOCK_OF.piece, part), piece]), values: NO_VALUES };
  for (const { slab, bytes } of slabs.images()) {
    const head = packColumns([Uint32Array.of(BLOCK_OF.slab, slab.number, slab.liveBytes), slab.owners]);
    yield { head, values: bytes };
  }
  const from = changes.positionOf(compactRevision);
  for (let at = from; at < changes.end; at += LIMITS.maxBlockChanges) {
    const columns = changes.columns(at, Math.min(changes.end, at + LIMITS.maxBlockChanges));
    const head = packColumns([Uint32Array.of(BLOCK_OF.changes), columns.mains, columns.details, columns.keys]);
    yield { head, values: NO_VALUES };
  }
  const leased = leasedKeys(store);
  const leases = leased.map((id) => keys.records.lease(id));
  const head = packColumns([Uint32Array.of(BLOCK_OF.leases), Uint32Array.from(leased), BigInt64Array.from(leases)]);
  yield { head, values: NO_VALUES };
}

function leasedKeys({ keys }: Store): KeyId[] {
  const leased: KeyId[] = [];
  for (const cursor = keys.live.cursor(''); cursor.valid; cursor.next())
    if (keys.records.hasLease(cursor.id)) leased.push(cursor.id);
  return leased;
}
