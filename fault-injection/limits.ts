/** Limits of fault injection. Times are in milliseconds. */
export const INJECT_LIMITS = {
  /** Further faults are rejected. */
  maxActiveFaults: 1_000,
  /** The record drops the oldest requests of a user, the user that was idle longest, and the oldest events. */
  requestsPerUser: 10_000,
  recordedUsers: 100,
  events: 10_000,
  /** The record keeps this many characters of each text of a request. */
  recordedCharacters: 1_024,
  /** With more CRDs or APIServices, a fault is not checked for whether it can fire. */
  maxDefinitions: 1_000,
  /** Further users get no etcd endpoints. */
  maxEtcdUsers: 32,
  /** A watch with more bytes held back is cut, as a server does with a client that is too slow. */
  maxHeldWatchBytes: 16 * 1024 * 1024,
  /** The longest delay or duration of a fault: a day. */
  maxDurationMs: 86_400_000,
  /** The deadlines for an election and for a healed cluster to serve, the polling interval, and that of one call. */
  electionMs: 30_000,
  servingMs: 90_000,
  pollMs: 25,
  statusMs: 1_000,
  callMs: 30_000,
  /** The free space of a full disk: enough for the log, but below a member's minimum. */
  fullDiskBytes: 1024 * 1024,
  /** What a restore adds to the revision by default, so that no revision is used twice. */
  bumpRevision: 1_000_000_000,
  /** Bytes that a proxy holds of one direction of a connection; beyond it, it stops reading. */
  maxHeldBytes: 1024 * 1024,
  /** A longer first frame is not a hello. */
  maxHelloBytes: 64 * 1024,
  /** TCP's initial retransmission timeout. */
  retransmitMs: 200,
  /** Data is delivered once its retransmission delay would exceed this. */
  maxRetransmitMs: 3_000,
  /** The control socket's limits: the bytes from one client, the open connections, and the wait for a result. */
  maxCommandBytes: 1024 * 1024,
  maxControlConnections: 64,
  commandMs: 600_000,
} as const;
