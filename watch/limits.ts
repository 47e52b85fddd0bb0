import { assert } from '../base/assert.ts';

/** The limits of the watch module, and the behaviour at each. */
export interface WatchLimits {
  /** Newest revisions kept in memory; a watcher that is further behind reads the backend. */
  readonly recentRevisions: number;
  /** Bytes of events kept in memory for the same purpose. */
  readonly recentBytes: number;
  /** Responses queued per stream. At the limit, its watchers fall behind and catch up once the client reads again. */
  readonly outboxResponses: number;
  /** Event bytes at which a batch of revisions is flushed to synced watchers. A single revision is never split. */
  readonly togetherBytes: number;
  /** Bytes queued per stream. One response may exceed the limit. */
  readonly outboxBytes: number;
  /** Unread responses to requests (created, canceled) per stream. Beyond the limit, the stream is ended. */
  readonly unreadAnswers: number;
  /** Maximum revisions per catch-up step. */
  readonly catchUpRevisions: number;
  /** Event bytes at which a catch-up step stops. A step always covers at least one revision. */
  readonly catchUpBytes: number;
  /** Steps from memory per call of `catchUp`, so that a long history does not hold up the driver. */
  readonly catchUpSteps: number;
  /**
   * A response of a watcher that asked for fragments is split when its events exceed this. Source: etcd,
   * max-request-bytes + 512 KiB.
   */
  readonly fragmentBytes: number;
}

/** Bytes by which a fragment may exceed the largest request. Source: etcd grpcOverheadBytes. */
export const FRAGMENT_OVERHEAD_BYTES = 512 * 1024;

export const WATCH_LIMITS: WatchLimits = checkedWatchLimits({
  recentRevisions: 16_384,
  recentBytes: 8 * 1024 * 1024,
  outboxResponses: 65_536,
  togetherBytes: 256 * 1024,
  outboxBytes: 8 * 1024 * 1024,
  unreadAnswers: 131_072,
  catchUpRevisions: 1000,
  catchUpBytes: 4 * 1024 * 1024,
  catchUpSteps: 8,
  fragmentBytes: 1_572_864 + FRAGMENT_OVERHEAD_BYTES,
});

/** Asserts that the limits are consistent and returns them. */
export function checkedWatchLimits(limits: WatchLimits): WatchLimits {
  assert(limits.recentRevisions > 0 && limits.recentBytes >= 0, 'the newest revision is always kept');
  assert(limits.outboxResponses > 0 && limits.outboxBytes > 0, 'an outbox that is full when empty never drains');
  assert(limits.catchUpRevisions > 0 && limits.catchUpSteps > 0, 'catch-up limits must be positive');
  assert(limits.catchUpBytes > 0 && limits.fragmentBytes > 0, 'a batch holds at least one event');
  return limits;
}
