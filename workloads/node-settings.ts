/** The settings of the controllers that manage nodes. */
export interface NodeSettings {
  /** The networks of which each node gets one range each. */
  readonly podNetworks: readonly PodNetwork[];
  /** A node without a heartbeat for this long is unreachable. */
  readonly graceMs: number;
  /** Replaces `graceMs` until a node has reported a status. */
  readonly startupGraceMs: number;
  /** Failed nodes per second and zone that get the NoExecute taint. */
  readonly evictionRate: number;
  /** The rate in a large, unhealthy zone. */
  readonly secondaryEvictionRate: number;
  /** A zone is unhealthy when this share of its nodes is not ready. */
  readonly unhealthyZoneShare: number;
  /** Eviction stops in an unhealthy zone of at most this size. */
  readonly largeZoneNodes: number;
  /** Whether a failed node loses a mounted volume some time after the volume's Pods. */
  readonly forcesDetach: boolean;
  /** Maximum number of ended Pods; 0 or less for no limit. */
  readonly endedPods: number;
}

/** The addresses of one IP family for Pods. */
export interface PodNetwork {
  readonly cidr: string;
  /** The prefix length of a node's range. */
  readonly nodeBits: number;
  /** CIDRs that no node's range may overlap. */
  readonly excluded: readonly string[];
}

/** kube-controller-manager's defaults. */
export const DEFAULT_NODE_SETTINGS: NodeSettings = {
  podNetworks: [],
  graceMs: 50_000,
  startupGraceMs: 60_000,
  evictionRate: 0.1,
  secondaryEvictionRate: 0.01,
  unhealthyZoneShare: 0.55,
  largeZoneNodes: 50,
  forcesDetach: true,
  endedPods: 12_500,
};
