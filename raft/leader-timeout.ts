import type { MemberId } from '../base/brand.ts';
import { NO_MEMBER } from '../base/brand.ts';
import { DELAY_FACTOR, DELAY_MEMORY_TIMEOUTS } from './limits.ts';
import type { RaftOptions } from './types.ts';

type Times = Pick<RaftOptions, 'electionTicks' | 'heartbeatTicks'>;

/**
 * Decides how long a follower waits for a silent leader: one election timeout while leaders are punctual, and up to two
 * after one was late. It counts ticks instead of time, so a pause of this member is not blamed on a leader. See
 * contributing/decisions/election-timeout.md.
 */
export class LeaderTimeout {
  readonly #times: Times;
  readonly #longestTicks: number;
  /** The longest delays of the current period and of the one before it. */
  #delayTicks = 0;
  #earlierDelayTicks = 0;
  #periodTicks = 0;
  /** The last leader that timed out, until its next message. */
  #suspect = NO_MEMBER;
  #suspectSilentTicks = 0;

  constructor(times: Times) {
    this.#times = times;
    this.#longestTicks = 2 * times.electionTicks - 1;
  }

  /** The timeout, in [electionTicks, 2 x electionTicks). */
  get ticks(): number {
    const wantedTicks = DELAY_FACTOR * Math.max(this.#delayTicks, this.#earlierDelayTicks);
    return Math.min(Math.max(wantedTicks, this.#times.electionTicks), this.#longestTicks);
  }

  tick(): void {
    this.#suspectSilentTicks++;
    if (++this.#periodTicks < DELAY_MEMORY_TIMEOUTS * this.#times.electionTicks) return;
    this.#periodTicks = 0;
    this.#earlierDelayTicks = this.#delayTicks;
    this.#delayTicks = 0;
  }

  /** Records the time between two messages of a leader. An outage that no timeout would outlast is not a delay. */
  recordGap(silentTicks: number): void {
    if (silentTicks > this.#longestTicks) return;
    this.#delayTicks = Math.max(this.#delayTicks, silentTicks - this.#times.heartbeatTicks);
  }

  /** Called when `leader` has timed out. Its gap is still recorded if it returns, even if it no longer leads. */
  suspect(leader: MemberId, silentTicks: number): void {
    this.#suspect = leader;
    this.#suspectSilentTicks = silentTicks;
  }

  /** Called for every message. */
  heard(from: MemberId): void {
    if (from !== this.#suspect) return;
    this.#suspect = NO_MEMBER;
    this.recordGap(this.#suspectSilentTicks);
  }
}
