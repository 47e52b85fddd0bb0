import { assert } from '../../base/assert.ts';

/** Limits on reading and writing snapshot files. Sizes are in bytes. */
export const ETCD_FILE_LIMITS = {
  /** The size of a file read, a multiple of every page size, and the number of blocks to cache. */
  blockBytes: 64 * 1024,
  cachedBlocks: 64,
  /** Pages that are needed in the order of the file are read up to this many blocks at a time. */
  maxBlocksAtOnce: 16,
  /** A larger page, including overflow, is rejected as CORRUPT. etcd's largest value is far smaller. */
  maxPageBytes: 64 * 1024 * 1024,
  /** Maximum branch levels; deeper trees are rejected as CORRUPT. With 2 keys per page, this allows 2^48 leaves. */
  maxDepth: 48,
  /** Buckets in the root tree; etcd has eleven. */
  maxBuckets: 1024,
  /** Maximum rows of a bucket that is loaded whole (members, meta, auth ...). More are rejected as UNSUPPORTED. */
  maxSmallRows: 1_000_000,
  /** Approximate size of a batch of restored rows. */
  batchBytes: 1024 * 1024,
  /**
   * The most bytes of the file in one message of the Snapshot call. etcd sends 32 KiB, for which both sides pay more.
   * gRPC's clients accept 4 MiB by default.
   */
  blobBytes: 512 * 1024,
} as const;

/** The range of page sizes on the platforms that bbolt supports. */
export const PAGE_SIZES = { least: 1024, most: 64 * 1024 } as const;

assert(ETCD_FILE_LIMITS.blockBytes % PAGE_SIZES.most === 0, 'a page never straddles two blocks');
