const GIB = 1024 ** 3;

/** The limits of an API server with several workers. */
export const WORKER_LIMITS = {
  /**
   * `auto` starts one process for so many cores, and for the store's quota plus so much memory, because each may have to
   * cache all Pods. A lower quota counts as `minQuotaBytes`. Beyond `maxWorkers`, the member limits the writes.
   */
  auto: { cores: 2, spareBytes: 1.5 * GIB, minQuotaBytes: 2 * GIB, maxWorkers: 4 },
  /** How often a worker exchanges its state with the dispatcher. */
  exchangeMs: 200,
  /** It skips every second exchange while its thread is busy for less than this share, and no other has a heavy user. */
  idleShare: 0.05,
  /**
   * A started worker is killed after so many missed heartbeats. That is much sooner than a single process, because
   * balancers find the master ready, and so leave the worker's clients waiting.
   */
  silentHeartbeats: 6,
  /** Seats that cannot be divided evenly move to other workers after so many grants. */
  grantsPerTurn: 32,
  /** The default deadline of a call between the processes. */
  callMs: 60_000,
  /** How long /metrics and the usage report wait for further workers after the first. */
  reportMs: 1_000,
  /** How long a worker whose KMS plugin fails waits for the others to provide a seed. */
  seedMs: 2_000,
  /** A worker gets no connections while it has been silent, or has not taken the previous one, for so long. */
  silentMs: 1_000,
  handOverMs: 100,
  /** With more connections waiting, each goes to the best worker that can take it at once. */
  burstConnections: 32,
  /** Older busy time of a thread counts half after this. */
  halfLifeMs: 5_000,
  /** A thread is overloaded if it is busy for `share` of the time, and for `lead` more than another. */
  overload: { share: 0.7, lead: 0.3 },
  /** A worker has too many connections with this `factor` and `extra` more than one that is at most `busier`. */
  crowding: { factor: 1.25, extra: 2, busier: 0.1 },
  /** At each interval, a worker gives up at most `maxMoved` connections, and an overloaded one this share of them. */
  rebalanceMs: 5_000,
  maxMoved: 100,
  movedShare: 0.1,
  /** Workers are replaced in at most so many batches, because a rollout gives each master a fixed time. */
  maxBatches: 4,
  /** How long a worker that is being replaced keeps serving after its last new connection. */
  lingerMs: 500,
} as const;
