/** The path at which an API server reports who uses it. */
export const USAGE_PATH = '/keelson/v1/usage';

/** The name of the row that sums up whatever a full table has no row for. */
export const OTHER_ROW = '(other)';

/** The use of one API server by one user, namespace or resource. */
export type UsageRow = {
  /**
   * A user's name; a namespace, which is empty for cluster-scoped requests; or `plural.group`, which is empty for paths
   * outside the resources.
   */
  readonly name: string;
  /** Time on the server's thread within the window. */
  readonly cpuSeconds: number;
  /** Requests within the window. */
  readonly requests: number;
  /** Requests within the window that got 429. */
  readonly rejected: number;
  /** Changes of stored objects within the window. */
  readonly writes: number;
  /** Watches that are open now. */
  readonly watches: number;
  /** Estimated memory that requests, watches and unread responses hold now. */
  readonly memoryBytes: number;
  /** The size of the objects that this server caches. Other servers count the same objects. 0 for a user. */
  readonly storedBytes: number;
  /** Bytes that were recently added through this server, and that `storedBytes` lacks. */
  readonly addedBytes: number;
};

/** A limit that is nearly reached, so that the server rejects requests. */
export type Shortage = {
  readonly resource: 'memory' | 'store';
  /** The used part of the limit, from 0 to 1. */
  readonly usedShare: number;
  /** What is rejected: growth by the heaviest authors, all growth, or also lists and new watches. */
  readonly rejects: 'heaviest' | 'growth' | 'most';
  /** Up to three authors, the heaviest first, such as `user alice` or `namespace shop`. Empty if none stands out. */
  readonly authors: readonly { readonly name: string; readonly sizeBytes: number }[];
};

/** A master of the cluster. `url` is that of its API server, if it is recorded; `isOwn` marks the one that reports. */
export type MasterAddress = { readonly name: string; readonly url?: string; readonly isOwn?: boolean };

/** A user of a resource that some releases lack. `resource` is `plural.version.group`. All kubelets are `system:nodes`. */
export type Caller = { readonly user: string; readonly resource: string };

/** The response of one API server at USAGE_PATH. Each table has a bounded number of rows, in no order. */
export type UsageReport = {
  /** Identifies the server's process, so that a server that is reached at two addresses is counted once. */
  readonly server: string;
  /** The length of the period that ends now: 30 to 60 seconds; less after a start, and more on an idle server. */
  readonly windowSeconds: number;
  /** Time in which the thread was busy within the window, including work that no request caused; for workers, their mean. */
  readonly busySeconds: number;
  /** The same for the busiest of several processes. */
  readonly busiestSeconds?: number;
  readonly shortages: readonly Shortage[];
  readonly users: readonly UsageRow[];
  readonly namespaces: readonly UsageRow[];
  readonly resources: readonly UsageRow[];
  /** The callers of at least the last day, or since the server's start. */
  readonly callers: readonly Caller[];
  /** All masters, including those that are down. Absent if the server is not a master's. */
  readonly masters?: readonly MasterAddress[] | undefined;
};
