/** Bounds of the workload controllers and the scheduler. */
export const WORKLOAD_LIMITS = {
  /** Pods that one controller creates or deletes in one go. Source: pkg/controller/replicaset BurstReplicas. */
  podBurst: 500,
  /** Pods that are given to nodes at the same time. */
  bindingsAtOnce: 128,
  /** Nodes that are compared for one Pod, when more have room. */
  comparedNodes: 100,
  /** Devices that are tried for one Pod on one node before the node is rejected. */
  deviceSearchSteps: 10_000,
  /** Pods without a node are tried again this long after room was made. */
  waitingPodsMs: 100,
  /** A node that was not heard of for this long is unreachable. Source: --node-monitor-grace-period. */
  silentNodeMs: 50_000,
  /** Silent nodes are looked for no more often than this. */
  silenceLookMs: 1_000,
  /** Changes of nodes are collected for this long before the health of the zones is computed. */
  zoneCheckMs: 1_000,
  /** Time between two failed nodes of a zone that get the NoExecute taint. Source: --node-eviction-rate. */
  evictionMs: 10_000,
  /** The same in a large, unhealthy zone. Source: --secondary-node-eviction-rate. */
  slowEvictionMs: 100_000,
  /** A zone is unhealthy when this share of its nodes is not ready. Source: --unhealthy-zone-threshold. */
  unhealthyZoneShare: 0.55,
  /** Eviction stops in an unhealthy zone of at most this size. Source: --large-cluster-size-threshold. */
  largeZoneNodes: 50,
  /** A simulated node is welcomed with an event while no more nodes than these are known: thousands come at once. */
  welcomedNodes: 100,
  /** Pods whose node does not exist stay this long. Source: pkg/controller/podgc quarantineTime. */
  lostNodeMs: 40_000,
  /** Pods that one controller writes at once. */
  podConcurrency: 32,
} as const;
