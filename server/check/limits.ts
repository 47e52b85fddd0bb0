/** Limits of `keelson check`. */
export const CHECK_LIMITS = {
  /** The share of the timeout for which an error may last, as while kube-proxy learns of the new Service. */
  patienceShare: 1 / 8,
  /** One call from a Pod. With a long timeout, it may take a share of the patience instead. */
  callSeconds: 3,
  callShare: 1 / 4,
  /** Calls to a Service that must succeed in a row. If half of all calls fail, 1 series in 65,536 does. */
  serviceCalls: 16,
  /** The same for a single Pod or server. */
  directCalls: 4,
  /** The other Pods, and the servers of DNS and of the API, that one Pod calls. Its results must fit in 4,096 bytes. */
  peers: 9,
  endpoints: 5,
  errorChars: 90,
  /** The nodes that are not ready whose Pods are read. */
  examinedNodes: 20,
  /** Logs or lists that are read at once. */
  concurrency: 10,
  /** One request to the API. A webhook may take 30 s to fail. */
  requestMs: 35_000,
  /** The question whether an API server has paused its controllers. */
  pauseMs: 2_000,
  /** The pause between two lists of the Pods, and its increase for each Pod. */
  pollMs: 500,
  pollPerPodMs: 10,
  /** The wait until the namespace is gone. */
  removalMs: 15_000,
  /** What a run may take beyond its waits for Pods. After that, its Pods end, and another run may delete them. */
  slackMs: 3 * 60_000,
  /** The timeout of the check with which a setup ends. */
  setupTimeoutMs: 2 * 60_000,
  /** How long a setup repeats a failing check. The Pods of a lost node stay in their Services for less than this. */
  settleMs: 60_000,
  /** A new node's routes take a moment, so a setup prints no earlier failure. */
  quietMs: 10_000,
} as const;
