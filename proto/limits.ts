/** The limits of the wire format. */
export const WIRE_LIMITS = {
  /**
   * Maximum nesting of messages; deeper input fails with WireError DEPTH. etcd lets transactions nest until their
   * operations (128 by default) are used up, and each level is two messages, so this exceeds 2 x 128.
   */
  maxDepth: 320,
  /** A longer varint fails with WireError OVERFLOW. */
  maxVarintBytes: 10,
  /** The initial size of the reused encoding buffer, and the size above which it is released after use. */
  scratchBytes: 64 * 1024,
  maxKeptScratchBytes: 1024 * 1024,
  /** A message with this many bytes of pre-encoded elements gets its own buffer, with a margin for its other fields. */
  minBulkBytes: 4 * 1024,
  bulkMarginBytes: 512,
} as const;
