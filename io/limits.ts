/** The limits of the I/O interfaces in io/node. */
export const IO_LIMITS = {
  /** The samples that show whether data compresses. Each is long enough to span an object and its repetition. */
  compressionSamples: 4,
  compressionSampleBytes: 12 * 1024,
  /** Above this many queued bytes, a connection's write() returns false until it has drained. */
  highWaterBytes: 4 * 1024 * 1024,
  /**
   * A connection is closed at this many queued bytes: the peer is not reading and the writer ignored the high-water
   * mark.
   */
  maxQueuedBytes: 256 * 1024 * 1024,
  /** A connection is closed if it has queued bytes and makes no progress for this long. */
  writeStallMs: 30_000,
  /** TCP keep-alive probes start after this idle time, to detect a vanished peer. */
  keepAliveMs: 10_000,
  /** Connections that may wait to be accepted. The kernel lowers this to net.core.somaxconn, which Go's servers use. */
  listenBacklog: 65_535,
  /** The timeout of a TLS handshake, including the checks of the peer (etcd's value since GHSA-6vch). */
  handshakeTimeoutMs: 10_000,
  /** Maximum concurrent handshakes per listener. Beyond it, the oldest is aborted. */
  maxHandshakes: 1024,
  /** How often a listener with authenticated clients checks whether their CAs are still trusted. */
  trustCheckMs: 1000,
  /** Maximum certificates that this check follows. A client with a longer chain has to reconnect. */
  maxChainLength: 10,
  /** Connection attempts that check whether a process has exited, the timeout of each, and how long each stays open. */
  exitProbes: 3,
  exitProbeTimeoutMs: 1000,
  exitProbeHoldMs: 50,
  /** After this time, a peer's last addresses replace the answer of the name service. */
  freshLookupMs: 250,
  /** Further names fail at once. */
  maxLookups: 256,
  rememberedNamesBytes: 256 * 1024,
  /** Zeros are written in pieces of this size when a file's space is reserved. */
  allocateChunkBytes: 1024 * 1024,
  /** Maximum passwords waiting for the hashing thread. Further ones are rejected. */
  maxWaitingPasswords: 64,
  /** The cache of verified passwords, which need not be hashed again. */
  rememberedPasswordsBytes: 256 * 1024,
} as const;

/** The limits of a member's memory budget. Sizes are in bytes, and a share is one of the memory limit. */
export const BUDGET_LIMITS = {
  /** The part of the headroom for claims that connections, streams and watchers may fill. */
  connectionsPart: 0.5,
  /** The part of the heap's limit that leases, or the events of one revision, may take. */
  heapShare: 0.8,
  /** The headroom for claims, however much the member holds. */
  leastHeadroomShare: 1 / 16,
  /** A claim up to this size is small. Larger ones leave a reserve to the small ones. */
  smallBytes: 64 * 1024,
  reserveShare: 1 / 96,
  /**
   * A response of this size is mapped, so the system gets it back (io/node/process-settings.ts). The allocator keeps
   * smaller buffers for reuse, and so they share a pool that leaves room for a list. One claim may exceed the pool.
   */
  mappedBytes: 4 * 1024 * 1024,
  poolShare: 1 / 9,
  /** The part of the pool that responses may fill, so that writes go on beside many watchers. */
  responsesPart: 2 / 3,
  /** The objects and buffers beyond the counted ones that are normal: the program's own, and garbage. */
  uncountedShare: 1 / 6,
  /** With fewer objects and buffers than this, it does not matter how many of them are counted. */
  harmlessShare: 0.45,
  /** The resident memory up to which a mapped response fits, and connections beyond `leastConnectionsShare`. */
  residentShare: { mapped: 0.95, connection: 0.85 },
  leastConnectionsShare: 1 / 32,
  /** A claim that has waited this long, or finds this many waiting, fails with TOO_MANY_REQUESTS. */
  waitMs: 10_000,
  maxWaiting: 4096,
  /** While memory is short, a client that the member waits for is cut off after this time without progress. */
  stallMs: 2000,
  /** Above `collectShare` of resident memory, a growth by `garbageShare` causes a collection. */
  collectShare: 0.5,
  garbageShare: 1 / 16,
  /** Above this much resident memory, the heap returns its empty pages, at most once in `shrinkTicks`. */
  shrinkShare: 0.8,
  shrinkTicks: 30,
  /** A claim that fails a measurement causes a collection if this much has been released since the last one. */
  reclaimShare: 1 / 48,
  /** The process is measured after claims of this size and on each tick; below `idleShare`, on one of `idleTicks`. */
  stepShare: 1 / 128,
  idleShare: 0.25,
  idleTicks: 10,
  /** The young generation is collected after `collectCopiesBytes` of values that have at least `largeCopyBytes` each. */
  largeCopyBytes: 4 * 1024,
  collectCopiesBytes: 4 * 1024 * 1024,
} as const;
