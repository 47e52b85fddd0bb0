import { assert } from '../../base/assert.ts';

/** Limits of the controllers. */
export const CONTROLLER_LIMITS = {
  /** Number of keys that one controller processes concurrently. */
  concurrency: 8,
  /** Further keys, one for each namespace that would otherwise wait for the work of others. */
  spareConcurrency: 24,
  /** A key that changes during this many consecutive calls is then processed at this interval. */
  promptRepeats: 100,
  slowRepeatMs: 100,
  /** A queue processes at least this many keys before it lets other work run, so a short one is never delayed. */
  keysWithoutPause: 32,
  /** Number of concurrent writes while the default objects of a new cluster are created. */
  bootstrapConcurrency: 32,
  /** Number of concurrent deletions when a namespace or CRD is deleted. */
  deletionConcurrency: 16,
  /**
   * The absent owners that are remembered, to avoid repeated lookups for their dependents. Source: garbagecollector
   * absentOwnerCache.
   */
  absentOwnersBytes: 2 * 1024 * 1024,
  /** The retry delay for an object that changed while it was being processed. */
  changedRetryMs: 100,
  /** The longest that an unrenewed kube-controller-manager lease is honored. */
  longestLeaseSeconds: 600,
  /** An object that another controller reverts this many times is left to that controller. */
  repairTurns: 3,
  /** A change that follows the last one by more than this is not a controller's response. */
  repairTurnMs: 30_000,
  /** The retry delay for a failed key. It doubles each time, up to the maximum. */
  firstRetryMs: 50,
  longestRetryMs: 15_000,
  /** ClusterRoles that change within this time are aggregated together. */
  rolesTogetherMs: 50,
  /** Number of objects that a StorageVersionMigration rewrites between two reports of its progress. */
  migrationPage: 500,
  /** A new migration waits this long for its resource to be served, and checks at this interval. */
  migratedResourceMs: 60_000,
  migrationRetryMs: 1_000,
  /** A migration's conditions quote this much of an error. */
  migrationMessageCharacters: 4_096,
  /** How long leadership outlives an API server that crashed, and how often the others campaign. */
  leadershipTtlSeconds: 6,
  leadershipRenewMs: 2_000,
  leadershipAskMs: 1_000,
  /** A server whose controllers keep failing leads only after this many campaigns have found no leader. */
  unfitVacancies: 3,
  /** The same for a server with a wrong clock, whose campaigns may follow each other many times faster. */
  wrongClockVacancies: 20,
  /** The repair ignores younger addresses, because their Service may be about to be written. */
  claimGraceMs: 60_000,
  /** A node port without a Service is freed after this many consecutive repair runs have found it. */
  leakRuns: 3,
  serviceRepairMs: 180_000,
  /** How long an API server that crashed stays among the endpoints, and how often it renews its lease. */
  apiServerLeaseSeconds: 15,
  apiServerLeaseRenewMs: 10_000,
  /** How long the Lease in kube-system outlives its API server. */
  identityLeaseSeconds: 3_600,
  /** A kube-apiserver renews that Lease every 10 s. It counts as stopped after this long, which is checked this often. */
  kubeApiserverSilenceMs: 30_000,
  kubeApiserverCheckMs: 2_000,
  leaseAttempts: 5,
  /**
   * A server that is not the leader waits this long for the leader to create the default objects before it does so
   * itself.
   */
  bootstrapWaitMs: 5_000,
  /** A controller waits this long for its own writes to appear in the caches. */
  ownWritesMs: 10_000,
  /** The wall clock counts as set if it gains or loses this much between two readings. */
  clockStepMs: 2_000,
  /** Number of such steps across which a controller knows the age of a stored time. */
  clockPeriods: 8,
  /** How often a controller that waits for a date checks whether the clock was set. */
  clockCheckMs: 5_000,
  /** The stored times in the future that one controller remembers. A forgotten one counts from the present again. */
  futureTimesBytes: 16 * 1024 * 1024,
  /** Maximum number of queued events. Further ones are dropped. */
  waitingEvents: 2_000,
  eventConcurrency: 4,
  /** Each of the three tables with which the repetitions of events are counted. */
  rememberedEventsBytes: 1536 * 1024,
  /** This many similar events about an object within this time are combined. Source: client-go tools/record. */
  similarEvents: 10,
  similarMs: 600_000,
  /**
   * The burst of events that a controller may write about an object, and the interval at which it may write one more.
   */
  eventBurst: 25,
  eventRefillMs: 300_000,
} as const;

assert(
  CONTROLLER_LIMITS.leadershipRenewMs * 2 < CONTROLLER_LIMITS.leadershipTtlSeconds * 1000,
  'leadership survives one lost renewal',
);

/** The delays between the attempts of a controller's work. */
export const RETRY_BACKOFF = { firstMs: CONTROLLER_LIMITS.firstRetryMs, longestMs: CONTROLLER_LIMITS.longestRetryMs };
