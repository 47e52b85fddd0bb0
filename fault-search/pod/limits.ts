/** Limits of a program that runs as its Deployment. */
export const POD_LIMITS = {
  /** Deadline of `kubectl kustomize`, and the size of its output. */
  renderMs: 120_000,
  maxRenderedBytes: 256 << 20,
  /** Deadline for creating namespaces, and for a request of the runner to its cluster. */
  setupMs: 60_000,
  /** How long a call of a webhook waits for a replica that listens: the longest timeout of a webhook. */
  listenMs: 30_000,
  /** Interval between attempts to reach a replica, and between checks of the Deployment's Pods. */
  retryMs: 100,
  /** Validity of a token. It exceeds the duration of any run, so tokens are not rotated. */
  tokenSeconds: 86_400,
  /** Size of one WebSocket message of `pods/exec`, and the output that may wait for its client. */
  maxExecBytes: 16 << 20,
} as const;
