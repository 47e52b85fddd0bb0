/** Bounds of the workload controllers and the scheduler. */
export const WORKLOAD_LIMITS = {
  /** A CronJob's run that is at most this far in the future counts, so that no master with a later clock repeats it. */
  clockSkewMs: 120_000,
  /** The labels of one object that are indexed. An object with more is compared with every selector. */
  indexedLabels: 64,
  /**
   * Maximum number of Pods that a controller creates or deletes per call. Source: pkg/controller/replicaset
   * BurstReplicas.
   */
  podBurst: 500,
  /** A workload with this many unscheduled or failed Pods gets further ones at `slowPodsPerSecond`. */
  podBacklog: 1_000,
  /** Source: --kube-api-qps of kube-controller-manager. */
  slowPodsPerSecond: 20,
  /** In the three limits above, a Pod counts once for this many bytes of its template, and for this many claims. */
  podUnitBytes: 16 * 1024,
  podUnitClaims: 4,
  /** Changes of a Job and its Pods are collected for this long. Its creator can meanwhile update it without a conflict. */
  jobGatherMs: 25,
  /** A Job that is created suspended gets its first status at this age, because a queue manager often updates it first. */
  suspendedJobMs: 1_500,
  /** Failed Pods are collected for this long before they are replaced. Source: pkg/controller/job SyncJobBatchPeriod. */
  jobFailureBatchMs: 1_000,
  /** The recent failures of all Jobs. A Job whose record is evicted counts only the failed Pods that still exist. */
  jobFailuresBytes: 8 * 1024 * 1024,
  /** Ended Pods that a Job's status lists at once. While it is full, the Job creates no Pods. */
  uncountedPods: 500,
  /** Delay before a StatefulSet tries again to create a Pod whose name is taken. */
  takenNameMs: 5_000,
  /** Claims that are created for one Pod per call, so that other Pods get their turn. */
  claimBurst: 500,
  /** A pending claim repeats its event at this interval, because events expire. */
  pendingClaimMs: 600_000,
  /** The Pods that such an event names. */
  reportedPods: 10,
  /** A Pod reports an error when its volumes take this long. Source: bindTimeoutSeconds of kube-scheduler. */
  provisioningMs: 600_000,
  /** VolumeAttachments of one node that are written concurrently. */
  attachmentConcurrency: 16,
  /** The interval at which a node checks for a disk that another node has, or whose claim is not bound. */
  waitingDiskMs: 1_000,
  /** A failed node keeps a mounted disk this long after its Pods. Source: attachdetach MaxWaitForUnmountDuration. */
  unmountMs: 360_000,
  /** Endpoints with more pairs of an address and a port are mirrored subset by subset, without regrouping. */
  repackedPairs: 100_000,
  /** A policy's rule with more combinations of group, version and resource is not type-checked, like a wildcard. */
  checkedResources: 2_000,
  /** Number of concurrent Pod bindings. */
  bindingsAtOnce: 256,
  /** Maximum number of feasible nodes that are scored for one Pod. kube-scheduler scores as many of 5,000. */
  comparedNodes: 500,
  /** The same in a cluster with more nodes than that, for a Pod without affinity or ResourceClaims. */
  sampledNodes: 100,
  /** Scarce resources of one node that the condition of an unschedulable Pod names. */
  reportedShortages: 100,
  /** Examinations of a device for one Pod on one node. Each node that reaches the limit halves it, to the minimum. */
  deviceSearchSteps: 1_000_000,
  minDeviceSearchSteps: 10_000,
  /** The search on a node ends when it needs more devices than this. */
  devicesPerPod: 1024,
  /** The search for one Pod's devices ends after this time, and the remaining nodes are rejected. */
  deviceSearchMs: 2_000,
  /** Delay before a search that reached a limit is repeated. */
  deviceRetryMs: 60_000,
  /** Devices whose binding conditions take this long are allocated again. Source: bindingTimeout of kube-scheduler. */
  deviceBindingMs: 600_000,
  /** Devices whose binding has failed stay allocated until this age, which paces the retries. */
  failedBindingMs: 2_000,
  /** A Pod with more bytes of scheduling rules, volumes and requests, or with devices, is demanding. */
  ordinaryRuleBytes: 16 * 1024,
  /** A demanding Pod is unschedulable if the bytes of its rules times the nodes and Pods to compare exceed this. */
  comparedRuleBytes: 2e9,
  /** The share of the scheduler's time for the demanding Pods of one namespace, and how far they may run ahead of it. */
  demandingShare: 0.25,
  demandingLeadMs: 500,
  /** Delay before unscheduled Pods are retried after capacity is freed. */
  waitingPodsMs: 100,
  /** A Pod network has at most 2 to this power ranges for nodes. */
  podNetworkBits: 20,
  /** Delay before a node for which no range was free is tried again. */
  fullNetworkRetryMs: 5_000,
  /** The minimum interval between checks for silent nodes. */
  silenceLookMs: 1_000,
  /** Changes of nodes are collected for this long before the health of the zones is computed. */
  zoneCheckMs: 1_000,
  /**
   * A new simulated node gets an event only while at most this many nodes exist, because thousands may start together.
   */
  welcomedNodes: 100,
  /** Pods whose node does not exist stay this long. Source: pkg/controller/podgc quarantineTime. */
  lostNodeMs: 40_000,
  /** The minimum interval between deletions of surplus ended Pods. */
  endedPodsCheckMs: 20_000,
  /** Pods that one controller writes concurrently. */
  podConcurrency: 128,
  /** The scheduler's cache of parsed quantities. */
  amountsBytes: 1024 * 1024,
} as const;
