/** The limits of the I/O interfaces in io/node. */
export const IO_LIMITS = {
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
