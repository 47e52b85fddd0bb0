/** The limits of a takeover. Times are in milliseconds. */
export const TAKEOVER_LIMITS = {
  /** A switch that has not finished this long after it requested the fence is undone. */
  fenceMs: 1500,
  /** The epoch ends if a call to etcd takes longer, or if the copy is behind and has not moved for `stallMs`. */
  callMs: 3000,
  stallMs: 10_000,
  snapshotMs: 1_800_000,
  /** How often etcd's revision, alarms, leases and users are checked. */
  probeMs: 1000,
  /** How often a member checks whether it leads. */
  pollMs: 50,
  /** The minimum time between the starts of two epochs of one leader. */
  retryMs: 500,
  /** Revisions that are proposed at once, and leases that are fetched at once. */
  window: 500,
  /** A command gives up after this many undone switches, each of which has paused the writes. */
  switchAttempts: 5,
  commandMs: 300_000,
  requestMs: 10_000,
} as const;
