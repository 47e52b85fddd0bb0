import { assert } from '../../base/assert.ts';

/** Limits of chaos on real processes. Times in milliseconds. */
export const CLUSTER_LIMITS = {
  /** How long a new cluster, or one that was healed, may take until every member serves. */
  readyMs: 60_000,
  /** How long processes may take to stop before they are killed. */
  stopMs: 25_000,
  /** A killed member is started again after this. */
  restartMs: 1_000,
  /**
   * Members truncate their log after this many entries. Each truncation syncs the backend, and a killed member recovers
   * from the last one. With etcd's 10,000, most runs would only see members that replay their whole log.
   */
  logEntries: 200,
  /** A client's call without a response after this time is of unknown outcome. */
  callTimeoutMs: 2_000,
  /**
   * The maximum time that a watch stays on one stream, and how long it waits for a response before it suspects the
   * member.
   */
  watchMs: 20_000,
  watchQuietMs: 2_000,
  /** The delay before an ended watch stream is replaced. */
  watchAgainMs: 20,
  /** The probe's timeout per attempt, and its pause after a response. */
  probeTimeoutMs: 500,
  probePauseMs: 5,
  /** A gap that begins at most this long before a fault is attributed to that fault. */
  probeNoiseMs: 250,
  /** The interval at which every member's status is polled, and the timeout of a poll. */
  statusPollMs: 500,
  statusTimeoutMs: 400,
  /** How often progress is printed. */
  progressMs: 5_000,
  /** How long clients continue after healing, so that they observe a healthy cluster. */
  calmMs: 3_000,
  /**
   * The time that a healed cluster has for each of: accepting a write through every member, converging on one revision,
   * and expiring leases.
   */
  settleMs: 60_000,
  /** Members with different revisions that have not moved for this time will not reach the same revision. */
  standstillMs: 15_000,
  /** The number of findings that are printed. The others are in the JSON. */
  printedFindings: 20,
  /** The interval at which a condition is checked while the harness waits for it. */
  pollMs: 200,
  /** The last lines of a member's log that are shown when it ended by itself. */
  logTailLines: 8,
  /** Steps after which the search for an order is broken off. */
  searchSteps: 50_000_000,
} as const;

assert(CLUSTER_LIMITS.statusTimeoutMs < CLUSTER_LIMITS.statusPollMs, 'one look ends before the next');
