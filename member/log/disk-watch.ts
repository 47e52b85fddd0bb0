import type { MemberId } from '../../base/brand.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { RaftStatus } from '../../raft/types.ts';
import { MEMBER_LIMITS } from '../limits.ts';

/**
 * Measures the duration of log writes, including the one in progress, so that a stalled disk is detected while it
 * stalls.
 */
export class DiskWatch {
  readonly #clock: Clock;
  #sinceMs: number | undefined;
  #averageMs = 0;
  #peakMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Called when the log starts a write, including its sync. */
  began(): void {
    this.#sinceMs = this.#clock.nowMs();
  }

  ended(): void {
    this.#averageMs += (this.waitedMs - this.#averageMs) * MEMBER_LIMITS.diskAverageShare;
    this.#peakMs = this.peakMs * MEMBER_LIMITS.diskPeakDecay;
    this.#sinceMs = undefined;
  }

  /** The elapsed time of the write in progress, or 0. */
  get waitedMs(): number {
    return this.#sinceMs === undefined ? 0 : this.#clock.nowMs() - this.#sinceMs;
  }

  /** The longer of the average and the write in progress. */
  get writeMs(): number {
    return Math.max(this.waitedMs, this.#averageMs);
  }

  /** About the longest of the last writes, including the one in progress. */
  get peakMs(): number {
    return Math.max(this.waitedMs, this.#peakMs);
  }

  /** A moving average over the last writes. */
  get averageMs(): number {
    return this.#averageMs;
  }
}

export interface SlowDiskOptions {
  readonly clock: Clock;
  readonly watch: DiskWatch;
  readonly self: MemberId;
  readonly electionMs: number;
  readonly status: () => RaftStatus;
  /** Returns how long a write to a peer's log can take, or 0 if that is not known. */
  readonly diskMsOf: (peer: MemberId) => number;
  /** Steps down in favour of the most up-to-date follower. */
  readonly stepDown: (waitedMs: number) => void;
}

/**
 * Makes a leader with a stalled or slow disk step down, because it delays every write in the cluster. It does so only
 * if a follower with a much faster disk has persisted more than the leader: if all disks are slow, another leader would
 * be no better. A leader that is re-elected anyway is exempt for several election timeouts.
 */
export class SlowDisk {
  readonly #options: SlowDiskOptions;
  #isSlow = false;
  #restUntilMs = 0;

  constructor(options: SlowDiskOptions) {
    this.#options = options;
  }

  /** Whether the disk is slow. Set at the upper thresholds and cleared below the lower one. */
  get isSlow(): boolean {
    return this.#isSlow;
  }

  tick(): void {
    const { clock, watch, stepDown } = this.#options;
    this.#check();
    if (!this.#isSlow || clock.nowMs() < this.#restUntilMs || !this.#hasSuccessor()) return;
    this.#restUntilMs = clock.nowMs() + MEMBER_LIMITS.slowDiskRestElectionTimeouts * this.#options.electionMs;
    stepDown(watch.writeMs);
  }

  #check(): void {
    const { watch, electionMs } = this.#options;
    const { stalledDiskShare, slowDiskShare, goodDiskShare } = MEMBER_LIMITS;
    const { waitedMs, averageMs } = watch;
    if (waitedMs >= stalledDiskShare * electionMs || averageMs >= slowDiskShare * electionMs) this.#isSlow = true;
    else if (watch.writeMs < goodDiskShare * electionMs) this.#isSlow = false;
  }

  #hasSuccessor(): boolean {
    const { self, status, watch, diskMsOf } = this.#options;
    const { role, progress } = status();
    if (role !== 'leader') return false;
    const own = progress.find(({ member }) => member === self)?.match ?? 0;
    return progress
      .filter(({ member }) => MEMBER_LIMITS.fasterDiskFactor * diskMsOf(member) <= watch.writeMs)
      .some(({ member, learner, recentActive, match }) => member !== self && !learner && recentActive && match > own);
  }
}
