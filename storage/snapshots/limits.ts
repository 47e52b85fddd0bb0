/** Limits on snapshots between members. */
export const SNAPSHOT_LIMITS = {
  /**
   * Rows are collected up to this size, then checksummed as one block; the last row may exceed it.
   */
  blockBytes: 1024 * 1024,
  /** A block that claims to be larger is rejected as damaged. */
  maxBlockBytes: 256 * 1024 * 1024,
  /** The sender keeps this many blocks, for chunks that it sends again and for followers at other offsets. */
  recentBlocks: 4,
  /** A chunk is sent compressed if that saves this share of it. A larger chunk is never compressed or decompressed. */
  leastSaving: 1 / 4,
  maxCompressedChunkBytes: 4 * 1024 * 1024,
  /** Bytes read from the backend at a time. Those beyond a block's end are read again for the next. */
  scanBytes: 64 * 1024,
  /** Members named in a snapshot's configuration; a cluster has a handful. */
  maxMembers: 1024,
  /** A conversion needs this multiple of the rows' size in free space, and the spare bytes for RocksDB's own files. */
  conversionSpaceFactor: 1.2,
  conversionSpareBytes: 16 * 1024 * 1024,
} as const;
