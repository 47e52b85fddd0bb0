/** Limits on leases. */
export const LEASE_LIMITS = {
  /** A grant with a larger TTL fails with LEASE_TTL_TOO_LARGE (etcd's MaxLeaseTTL). */
  maxTtlSeconds: 9_000_000_000,
  /** A proposed revoke that was not applied is proposed again after this delay. */
  revokeRetryMs: 3000,
  /** The leases that one step queues after an election, or finds expired. */
  stepLeases: 20_000,
  /** The expired leases of one cohort that are revoked before those of the next. */
  cohortTurn: 8,
  /** The memory of a lease, with its deadline and the garbage of its restore, and of an attached key besides its name. */
  leaseBytes: 800,
  attachedKeyBytes: 64,
} as const;
