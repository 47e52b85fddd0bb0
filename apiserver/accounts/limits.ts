import { assert } from '../../base/assert.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** Limits on sharing the thread. */
export const SCHEDULER_LIMITS = {
  /** The time that a flow has used counts half after this. */
  halfLifeMs: 2_000,
  /** Reading the CPU time is a system call, so it corrects only slices that are longer than this. */
  cpuSampleMs: 2,
  /** The time between two reads of the sockets. It grows up to the second value if other work is long. */
  roundMs: 10,
  longestRoundMs: 20,
  /** A flow with less recent time is light: it continues its requests before other flows begin theirs. */
  lightMs: 20,
  /** A flow counts as having used at least this when its wait began. For a node, the minimum is `lightMs`. */
  leastMs: 2,
  /** A flow with this much recent time is heavy. It uses only a part of a round while lighter ones are being served. */
  heavyMs: 200,
  shortRoundShare: 1 / 5,
  /** After a longer slice, its user pauses for twice as long while users with fewer of them are being served. */
  longSliceMs: 25,
  pauseFactor: 2,
  longestPauseMs: 1_000,
  /** Users with long slices also pause after this much work that belongs to no job. */
  longOtherWorkMs: 100,
  /** How long after a connection has arrived its first request is expected. */
  arrivalMs: 250,
  /** A job that has used this much is costly. A flow finishes its costly jobs before it has more than `maxCostly`. */
  costlyMs: 2,
  maxCostly: 4,
  /** A job that may join batches does so until it has used this much, and is costly from then on. */
  costlyBatchedMs: 5,
  /** A batch has as many jobs as fit into this time, if each costs as much as those of the previous one. */
  batchMs: 16,
  maxBatchJobs: 16,
  /** A flow may run for this long without a time slice, within a period of twice the length. */
  immediateMs: 20,
  /** A heavy flow with this many requests in flight occupies seats only to wait for the thread. */
  crowdingRequests: 16,
  /** The cost of a write to a socket, which happens after its caller has returned. */
  writeMs: 0.003,
  writtenBytesPerMs: 500_000,
  /** A queue that many users have in common gets a slice after at most so many others. */
  maxPassingSlices: 8,
  /** It begins no job while more of its costly jobs wait to continue. A watch counts among those for its first minutes. */
  maxContinuing: 8,
  continuingMs: 120_000,
  /** Connections without a user share two queues: one for input up to this size, and one for the rest. */
  smallInputBytes: 4 * KIB,
} as const;

/** Limits while many clients connect at once. */
export const ARRIVAL_LIMITS = {
  /** Handshakes pause while the first input of more connections waits. */
  maxUnread: 32,
  /** More waiting flows are a burst, also without new connections. */
  burstFlows: 32,
  /** A burst lasts this long after many handshakes have waited. */
  burstMs: 1_000,
  /** A node's further requests wait in its own queue, where they delay no other node. */
  maxRequests: 128,
} as const;

/** Limits on the memory of one account. */
export const ACCOUNT_LIMITS = {
  /** The memory limit of a server that is not given one. */
  assumedLimitBytes: 2048 * MIB,
  /** Requests, watches and streams of an account may hold this part of the server's memory limit. */
  heldShare: 1 / 8,
  /** The same for its unread responses, beyond which large reads get 429. */
  unsentShare: 1 / 8,
  /**
   * The same for large bodies, of which further ones wait, and for large headers that wait to be parsed. It applies to
   * each process, because more would only wait for its thread. Their sum counts as held.
   */
  bodyShare: 1 / 32,
  maxBodyBytes: 16 * MIB,
  /** Estimates of the memory of a request and of a watch, and per character of headers. */
  requestBytes: 4 * KIB,
  watchBytes: 8 * KIB,
  bytesPerHeadChar: 2,
  /** A stream to another server has two connections, each with its TLS state and buffers in both directions. */
  streamBytes: 256 * KIB,
  /** A parsed selector takes at most the smaller of these two: many short keys, or long sets of values. */
  selector: { bytesPerKeyChar: 110, keysBytes: 64 * KIB, bytesPerValueChar: 20 },
  /** While memory is short, an account may hold only this part of its limit. */
  shortShare: 1 / 4,
  /** A request that has waited this long for its first time slice is rejected, or that long in the nodes' queue. */
  maxWaitMs: 15_000,
  maxCommonWaitMs: 45_000,
  /** So is one that has spent this part of its `timeout=` waiting, and at least that long. */
  lateShare: 3 / 4,
  minLateMs: 1_000,
  /** Heartbeats have at most this much in their headers and bodies. */
  smallRequestBytes: 64 * KIB,
  /** Other workers learn of an account with this recent time, or with this part of its limit on memory. */
  sharedMs: 30,
  sharedPart: 1 / 128,
  /** Longer names are cut off. */
  maxNameChars: 256,
  /** Rows in each table of the report. Further names are counted together. */
  maxRows: 10_000,
  /** The report has the rows that are among this many largest in any column, and the sum of the rest. */
  reportedRows: 200,
  /** The report covers one to two of these periods. Idle accounts and rows are dropped after each. */
  periodMs: 30_000,
  /** The same for the callers of kinds that some releases lack, which may be daily jobs. */
  callersPeriodMs: 24 * 3_600_000,
} as const;

/** Limits near a shortage. The shares are those of the limit. */
export const SHORTAGE_LIMITS = {
  /**
   * From `begin` to `full`, ever lighter authors are rejected. V8 gives up when collections leave more than 80 % of a
   * heap in use.
   */
  memory: { begin: 0.7, full: 0.75, critical: 0.78 },
  store: { begin: 0.85, full: 0.95 },
  /** An author that has added less does not stand out. In a shortage, each may add as much by essential writes. */
  reserveShare: 0.01,
  /** A shortage is resolved, and the reserves are renewed, when this much more is free than when it began. */
  resolvedShare: 0.1,
  /** An update that adds at most this is essential: it scales, reports a status, or prepares a deletion. */
  smallGrowthBytes: 4 * KIB,
  /** The memory for the use of the reserves. */
  reservesBytes: 2 * MIB,
  /** What an author has added counts half after this. */
  halfLifeMs: 3_600_000,
  /** A shortage names this many authors, if they have this part of the heaviest one's bytes. */
  maxNamedAuthors: 3,
  namedShare: 1 / 5,
  /** The store is asked for its size again after this time, or once this share of its limit has been added. */
  sampleMs: 1_000,
  sampleShare: 0.005,
  /** The least time between two lines of the log about one resource. */
  logMs: 5_000,
  retryAfterSeconds: 5,
} as const;

assert(
  SCHEDULER_LIMITS.longestRoundMs < SCHEDULER_LIMITS.longSliceMs,
  'a slice of a paced loop does not count as long',
);
assert(SHORTAGE_LIMITS.memory.full < SHORTAGE_LIMITS.memory.critical, 'growth stops before reads do');
assert(SHORTAGE_LIMITS.sampleShare < SHORTAGE_LIMITS.reserveShare, 'an old sample hides less than one reserve');
