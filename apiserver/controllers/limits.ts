import { assert } from '../../base/assert.ts';

/** Bounds of the controllers. */
export const CONTROLLER_LIMITS = {
  /** Number of keys that one controller processes concurrently. */
  concurrency: 8,
  /** Number of concurrent writes while the default objects of a new cluster are created. */
  bootstrapConcurrency: 32,
  /** Number of concurrent deletions when a namespace or CRD is deleted. */
  deletionConcurrency: 16,
  /** Objects that the garbage collector reads in one go while it starts. */
  objectsPerTurn: 500,
  /**
   * Number of absent owners to remember, to avoid repeated lookups for their dependents. Source: garbagecollector
   * absentOwnerCache.
   */
  absentOwners: 10_000,
  /** An object that changed while it was looked at is looked at again after this. */
  changedRetryMs: 100,
  /** The lease of a kube-controller-manager that is not renewed is obeyed no longer than this. */
  longestLeaseSeconds: 600,
  /** An object that another controller changes back as often is left to it. */
  mendingTurns: 3,
  /** A key that failed is tried again after this, doubled each time up to the longest. */
  firstRetryMs: 50,
  longestRetryMs: 15_000,
  /** ClusterRoles that change within this time are aggregated together. */
  rolesTogetherMs: 50,
  /** The interval of a full resync, which recovers from lost events and failed calls. */
  resyncMs: 300_000,
  /** How long leadership outlives an API server that crashed, and how often the others campaign. */
  leadershipTtlSeconds: 6,
  leadershipRenewMs: 2_000,
  leadershipAskMs: 1_000,
  /** The repair leaves an address alone that is younger: its Service may be about to be written. */
  claimGraceMs: 60_000,
  /** A node port without a Service is freed when so many runs of the repair in a row have found it. */
  leakRuns: 3,
  serviceRepairMs: 180_000,
  /** How long an API server that stopped without a word stays among the endpoints, and how often it renews its lease. */
  apiServerLeaseSeconds: 15,
  apiServerLeaseRenewMs: 10_000,
  leaseAttempts: 5,
  /** A server that is not the leader waits this long for the leader to make the default objects before it does so itself. */
  bootstrapPatienceMs: 5_000,
  /** A controller waits this long for its own writes to appear in the caches. */
  ownWritesMs: 10_000,
  /** Events that wait to be written; more are left out. */
  waitingEvents: 2_000,
  eventConcurrency: 4,
  /** Events whose repetitions are counted. */
  rememberedEvents: 4_096,
  /** So many similar events about an object within this time become one. Source: client-go tools/record. */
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
