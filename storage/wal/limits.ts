import { assert } from '../../base/assert.ts';

/** The limits of the WAL. */
export const WAL_LIMITS = {
  /** A segment is sealed when the next append would exceed this size. A single append may be larger. */
  segmentBytes: 64 * 1024 * 1024,
  /** Space is reserved ahead of the writer in steps of this size, so that a small store has small files. */
  allocateStepBytes: 4 * 1024 * 1024,
  /** Maximum size of one append(), including its entries. A larger one fails with TOO_LARGE and has no effect. */
  maxAppendBytes: 256 * 1024 * 1024,
  /** Maximum size of the appends that share one write and one fdatasync. */
  maxBatchBytes: 16 * 1024 * 1024,
  /** Maximum size of queued appends. An append beyond it fails with QUEUE_FULL and has no effect. */
  maxQueuedBytes: 512 * 1024 * 1024,
  maxQueuedAppends: 65_536,
  /** The frames that one `read` returns take at most this size, unless it is a single one. */
  spanBytes: 4 * 1024 * 1024,
  /** A start with more segments skips those that the snapshot marker covers. They were kept for a follower. */
  maxReplayedSegments: 8,
} as const;

assert(WAL_LIMITS.allocateStepBytes <= WAL_LIMITS.segmentBytes, 'a segment is reserved in at least one step');
assert(WAL_LIMITS.maxAppendBytes <= WAL_LIMITS.maxQueuedBytes, 'an allowed append must fit into the empty queue');
assert(WAL_LIMITS.maxAppendBytes + WAL_LIMITS.segmentBytes < 2 ** 32, 'offsets inside a segment are 32 bits');
