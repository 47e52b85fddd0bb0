const MIB = 1024 * 1024;

/** The limits of a fork. */
export const FORK_LIMITS = {
  /** All objects as JSON. They are kept in memory, and a larger source is rejected. */
  imageBytes: 1024 * MIB,
  /** A decompressed Helm release. A larger one is replaced like any other value. */
  helmReleaseBytes: 64 * MIB,
  /** One page of a running cluster's list, its deadline, and that of all attempts while the server is busy. */
  pageObjects: 250,
  pageBytes: 400 * MIB,
  pageMs: 70_000,
  busyPageMs: 700_000,
  /** One transaction of the load. A larger object has one to itself. */
  batchObjects: 128,
  batchBytes: MIB,
  /** An object is stored as protobuf if its JSON is larger than this. */
  jsonBytes: 1_400_000,
  /** The deadline of a transaction, which includes the first election. */
  batchMs: 60_000,
  /** The delay before a transaction is sent again. */
  retryMs: 500,
  /** The start ends when the store has had no write for this long, or else after `settleMs`. */
  quietMs: 600,
  settleMs: 20_000,
  /** A note lists this many names. */
  listedNames: 10,
} as const;
