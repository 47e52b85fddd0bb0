import { type MemberId, NO_MEMBER } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { type Deadline, pause, withDeadline } from './deadline.ts';

export interface LeaderView {
  readonly clock: Clock;
  readonly leader: () => MemberId;
  readonly isLeader: () => boolean;
}

/** An operation that only the leader can perform: `here` runs it locally, and `there` forwards it. */
export interface LeaderWork<T> {
  readonly here: () => Promise<T>;
  readonly there: (leader: MemberId, timeoutMs: number) => Promise<T>;
}

/**
 * Runs the work on the leader, retrying while there is no leader or it changes. The work must be idempotent.
 * Errors: those of the work, TIMEOUT, those of the deadline.
 */
export async function atLeader<T>(view: LeaderView, deadline: Deadline, work: LeaderWork<T>): Promise<T> {
  const { clock, leader, isLeader } = view;
  // The work enforces the server's timeout itself. A timer is needed only if the caller may give up earlier.
  const mayGiveUp = deadline.signal !== undefined || deadline.code !== 'TIMEOUT';
  const inTime = (work: Promise<T>): Promise<T> => (mayGiveUp ? withDeadline(clock, deadline, work) : work);
  for (;;) {
    const leftMs = deadline.atMs - clock.nowMs();
    const id = leader();
    try {
      if (isLeader()) return await inTime(work.here());
      if (id !== NO_MEMBER) return await inTime(work.there(id, leftMs));
    } catch (error) {
      if (!(error instanceof StoreError) || !RETRIED.has(error.code)) throw error;
    }
    await withDeadline(clock, deadline, pause(clock, MEMBER_LIMITS.proposeRetryMs));
  }
}

/** Errors that a retry, possibly on another leader, may resolve. */
const RETRIED: ReadonlySet<StoreError['code']> = new Set([
  'NOT_LEADER',
  'NO_LEADER',
  'LEADER_CHANGED',
  'TIMEOUT_CONNECTION_LOST',
  'STOPPED',
]);
