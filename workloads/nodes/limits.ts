/** Simulated nodes of a cluster. Each has a range of 256 addresses for its Pods: see `addresses.ts`. */
export const MAX_NODES = 10_000;

/** Times are the defaults of the kubelet; leases are renewed half as often, which is still twice in their duration. */
export const NODE_LIMITS = {
  leaseSeconds: 40,
  renewMs: 20_000,
  statusMs: 300_000,
  /** A lease that was renewed this recently is skipped. */
  freshMs: 5_000,
  /** Nodes whose leases are renewed at the same time. */
  groupSize: 25,
  /** Few, so that the start of a cluster does not wait behind its nodes. */
  groupsAtOnce: 2,
  /** The retry delay while the leases' namespace is missing. */
  namespaceMs: 1_000,
  /** Pods whose state is written at the same time. */
  podsAtOnce: 64,
  /** Addresses of one node: 1 to this. */
  addresses: 254,
  /** The interval at which the simulation file is read again. */
  rereadMs: 1_000,
  /** The sets of requests that Pods share in memory. */
  sharedRequestsBytes: 1024 * 1024,
  /** The log of a script that depends on files is unknown after more restarts, since each run is evaluated again. */
  replayedRestarts: 16,
  /** The names of the files in one node's `hostPath` volumes. */
  hostPathsBytes: 1024 * 1024,
  /** A Pod is checked again after at most this time, because timers cannot wait for months. */
  longestWaitMs: 24 * 3_600_000,
} as const;
