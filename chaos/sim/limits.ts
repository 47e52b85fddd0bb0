/** Bounds and defaults of the simulated network. */
export const SIM_NETWORK_LIMITS = {
  /** write() returns false while more than this is in flight. */
  highWaterBytes: 4 * 1024 * 1024,
  /** The one-way delay, drawn separately for each chunk. */
  minDelayMs: 0.2,
  maxDelayMs: 3,
  /** A connection on which bytes are held back by a partition for this long is reset at both ends. */
  resetAfterMs: 5_000,
  /** TCP's retransmission timeout, which doubles, and when it gives up. Source: Linux TCP_RTO_MIN and tcp_retries2. */
  firstRetransmitMs: 200,
  lastRetransmitMs: 120_000,
  maxRetransmits: 15,
  /** The first timeout of a handshake. Source: RFC 6298. */
  firstSynRetransmitMs: 1_000,
} as const;
