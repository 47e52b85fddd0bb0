import { assert } from '../../../base/assert.ts';

/**
 * Limits of priority and fairness. Sources: apiserver pkg/server/filters/priority-and-fairness.go,
 * pkg/util/flowcontrol.
 */
export const FAIRNESS_LIMITS = {
  /** A request is queued for at most this fraction of its timeout. */
  waitPart: 4,
  /** A list takes one seat per this many objects … */
  objectsPerSeat: 100,
  /** … up to this many seats, and no more than this fraction of the level's seats. */
  maxSeats: 10,
  maxSeatsPart: 0.15,
  /** A watch loses its seat when its client does not read the initial events for this long. */
  stalledWatchMs: 1_000,
  /** The assumed duration of a request before it has ended. */
  expectedMs: 3,
  /** The maximum Retry-After, reached when a level is overloaded for a long time. */
  maxRetryAfterSeconds: 32,
  /** The queues for the heartbeats of a level whose seats are taken. */
  heartbeatQueues: { queues: 128, handSize: 6, lengthLimit: 50 },
  /** How often one of several processes claims its seats, and how often while it lacks or returns some. */
  claimMs: 200,
  urgentClaimMs: 20,
  /** A request waits this long for the response, and is then judged by the previous grant. */
  claimTimeoutMs: 1_000,
  /** A request that cannot be queued waits this long for seats that another process holds beyond its share. */
  returnMs: 500,
  /** In a level whose limit is lower, a process returns each seat as soon as it is free. */
  fewSeats: 32,
  /** A claim names at most so many waiting flows of a level. */
  maxClaimedFlows: 64,
} as const;

assert(FAIRNESS_LIMITS.returnMs > 2 * FAIRNESS_LIMITS.claimMs, 'idle seats are returned within two claims');
assert(FAIRNESS_LIMITS.waitPart > 1, 'a request that has waited needs time to be answered');
