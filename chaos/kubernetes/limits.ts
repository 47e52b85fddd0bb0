import { assert } from '../../base/assert.ts';

/** Limits of the Kubernetes workloads. Times in milliseconds. */
export const KUBE_LIMITS = {
  /** A call with all its attempts; afterwards the outcome of a write that was sent is unknown. */
  callTimeoutMs: 6_000,
  /** One attempt on one API server, so that a paused one does not cost a read its whole call. */
  attemptTimeoutMs: 2_500,
  /** The pause between attempts. */
  retryPauseMs: 50,
  /** Longer responses and watch lines are treated as broken. */
  maxAnswerBytes: 32 * 1024 * 1024,
  maxLineBytes: 4 * 1024 * 1024,
  /** The range from which a watch's timeout is drawn. It is short, so that many watches start and resume. */
  minWatchSeconds: 4,
  maxWatchSeconds: 12,
  /** A watch that is not ended in time by its API server is ended by its client. */
  watchGraceMs: 3_000,
  /** The delay before an informer retries. Half of it is jitter. */
  informerPauseMs: 200,
  /** The time that a healed cluster gets until a call succeeds, caches are equal to a list, and there is a leader. */
  healMs: 20_000,
  /** A probe's write counts when it is acknowledged by then; and its pause after each. */
  probeTimeoutMs: 500,
  probePauseMs: 40,
  /** Maximum number of violations that one check reports. The first ones show the cause. */
  maxViolations: 20,
} as const;

assert(KUBE_LIMITS.attemptTimeoutMs * 2 < KUBE_LIMITS.callTimeoutMs, 'a read must get a second chance elsewhere');
assert(KUBE_LIMITS.minWatchSeconds < KUBE_LIMITS.maxWatchSeconds, 'a watch lasts between the two');
