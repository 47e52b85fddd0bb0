/** Limits on snapshots between members. */
export const SNAPSHOT_LIMITS = {
  /**
   * Rows are collected up to this size, then checksummed as one block; a row larger than that is a block of its own.
   */
  blockBytes: 1024 * 1024,
  /** A block that claims to be larger is rejected as damaged. */
  maxBlockBytes: 256 * 1024 * 1024,
  /** The sender verifies its file in pieces of this size, keeping a 4-byte checksum of each in memory. */
  pieceBytes: 64 * 1024,
  /** A smaller file is usually removed before the system writes it, so the sender does not sync it. */
  unsyncedBytes: 32 * 1024 * 1024,
  /** Rows read from the backend at a time. */
  scanRows: 4096,
  /** Members named in a snapshot's configuration; a cluster has a handful. */
  maxMembers: 1024,
  /** A conversion needs this multiple of the rows' size in free space, and the spare bytes for RocksDB's own files. */
  conversionSpaceFactor: 1.2,
  conversionSpareBytes: 16 * 1024 * 1024,
} as const;
