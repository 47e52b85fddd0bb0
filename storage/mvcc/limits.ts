import { assert } from '../../base/assert.ts';

/** The limits of the multi-version store. */
export const MVCC_LIMITS = {
  /** Sizes of the slabs that cache the newest values. New slabs grow with the cache. */
  minSlabBytes: 64 * 1024,
  maxSlabBytes: 1024 * 1024,
  /** A value larger than this gets a slab of its own size. */
  ownSlabBytes: 128 * 1024,
  /** Tolerated ratio of dead to live bytes. Above it, the emptiest slabs are evacuated. */
  maxDeadShare: 0.2,
  /** A small cache uses smaller slabs, so that it has this many and one eviction does not empty it. */
  minSlabs: 8,
  /**
   * The previous values that one write copies for its events, so that they keep no evicted slab in memory. A larger
   * revision does not stay among the recent events (watch/limits.ts).
   */
  maxCopiedBytes: 8 * 1024 * 1024,
  /** Maximum slabs evacuated at once, which bounds the pause. The rest wait for a later write. */
  maxEvacuations: 8,
  /** Changes in one block of a checkpoint. */
  maxBlockChanges: 64 * 1024,
  /** Minimum arena chunk size for keys and revision lists. Chunks grow with the arena. */
  minChunkBytes: 4 * 1024,
  /** Initial number of slots in the key lookup cache. */
  minHints: 1024,
  /** Changes in one chunk of the change log. */
  changeChunk: 1024,
  /** The memory of a live or deleted key without its name: its record, and its slots in a tree and the lookup cache. */
  keyBytes: 100,
  /** The memory of a change: its row in the change log, and its slot in a revision list that has just doubled. */
  changeBytes: 64,
  /** The memory of the objects that one request creates for each key that it reads, and that it deletes. */
  readKeyBytes: 128,
  deletedKeyBytes: 1300,
  /** The part of that which an event takes until it is sent, and which a row takes until it is written. */
  eventBytes: 900,
  tombstoneBytes: 200,
  /** The keys that `keptBytes` counts in one step. */
  keptBytesKeys: 10_000,
} as const;

assert(MVCC_LIMITS.ownSlabBytes <= MVCC_LIMITS.maxSlabBytes, 'ownSlabBytes must not exceed maxSlabBytes');
