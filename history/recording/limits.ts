const MIB = 2 ** 20;

/** The limits of the recording of a Kubernetes cluster. */
export const RECORDING_LIMITS = {
  /** How often the cluster is asked for its identity and its revision, and the deadline of that and of discovery. */
  probeMs: 2000,
  callMs: 10_000,
  /** How often discovery is read. A changed CRD or a missing resource has it read after `soonMs`. */
  discoveryMs: 30_000,
  soonMs: 250,
  /** The pages that are read at once, of all resources together. Further ones wait, within their deadline. */
  pagesAtOnce: 4,
  pageMs: 120_000,
  /** A page that exceeds its bytes is requested again with fewer objects. */
  pageObjects: 500,
  pageBytes: 32 * MIB,
  /** The server is asked to end each watch after this time, so a dead connection is noticed after both times. */
  watchMs: 60_000,
  watchGraceMs: 15_000,
  /** The pause before another attempt. It doubles with each failure of a resource. */
  retryMs: 500,
  maxRetryMs: 30_000,
  /** With more unfinished writes of the copy, a watch ends, and continues later from its last event. */
  pendingWrites: 2000,
  pendingBytes: 32 * MIB,
  /** The digests by which the renewals of about 50,000 Leases are recognized. */
  leaseBytes: 16 * MIB,
  /** The size at which a transaction takes no further object, and its deadline. */
  batchKeys: 100,
  batchBytes: MIB,
  writeMs: 120_000,
  /** The longest pause between two uploads, by which a second process notices the first. */
  heartbeatMs: 10_000,
  /** How long the watches wait for a timeline's first base, before which a change would leave no history. */
  firstBaseMs: 10_000,
  /** How often the positions of quiet resources are saved. */
  checkpointMs: 60_000,
  /** The changes of the coverage within this time are one write. */
  coverageMs: 100,
  /** Beyond these, the oldest unseen periods are joined, and a period stands for all resources. */
  periods: 200,
  periodResources: 30,
  /** The periods that a report describes, and the resources that it names for each. */
  notedPeriods: 5,
  notedResources: 4,
} as const;
