import type { Member } from '../../member/member.ts';
import type { ArchiverLimits } from '../limits.ts';
import type { Position } from './position.ts';

/** The newest upload of a leader that a follower has found. */
interface ObservedUpload {
  /** Differs for each upload. */
  readonly key: string;
  readonly index: number;
  readonly term: number;
  readonly atMs: number;
  /** Whether it appeared between two probes. Otherwise it may be part of a copy. */
  readonly isNew: boolean;
}

/** While a follower sees no upload, its pause between two probes is this share of the time that it has waited. */
const BACKOFF = 1 / 4;

/**
 * Finds out whether a follower has the same archive as its leader. A complete log does not prove that, because
 * followers extend a private copy themselves. Only the uploads of the current leader do.
 */
export class Witness {
  readonly #member: Member;
  readonly #limits: ArchiverLimits;
  #observed: ObservedUpload | undefined;
  #lookedAtMs: number | undefined;
  #waiting: { readonly term: number; readonly sinceMs: number } | undefined;

  constructor(member: Member, limits: ArchiverLimits) {
    this.#member = member;
    this.#limits = limits;
  }

  /** Whether the uploads of the current leader arrive in this member's archive. */
  get seesLeader(): boolean {
    const member = this.#member;
    const observed = this.#observed;
    const { heartbeatMs, followerMs } = this.#limits;
    if (observed === undefined || observed.term !== member.header().raftTerm) return false;
    const isRecent = this.#sinceMs(observed.atMs) <= heartbeatMs + 2 * followerMs;
    return isRecent && (observed.isNew || observed.index >= member.machine.applied);
  }

  /** Reports whether the archive must be checked again. Call it at every tick. */
  needsProbe(): boolean {
    const { heartbeatMs, followerMs } = this.#limits;
    const pauseMs = this.#sinceMs(this.#lookedAtMs);
    if (this.seesLeader) {
      this.#waiting = undefined;
      return pauseMs >= followerMs && this.#sinceMs(this.#observed?.atMs) >= heartbeatMs + followerMs;
    }
    const term = this.#member.header().raftTerm;
    if (this.#waiting?.term !== term) this.#waiting = { term, sinceMs: this.#member.io.clock.nowMs() };
    return pauseMs >= Math.min(followerMs, BACKOFF * this.#sinceMs(this.#waiting.sinceMs));
  }

  /** Records the result of a probe: undefined if the archive has nothing of this member's history. */
  observe(position: Position | undefined): void {
    const isNew = this.#lookedAtMs !== undefined;
    const atMs = this.#member.io.clock.nowMs();
    this.#lookedAtMs = atMs;
    if (position?.head === undefined) this.#observed = undefined;
    else if (position.head.byFollower !== true) {
      const { index, term, timeMs } = position.head;
      // After a clock was set back, a new heartbeat is not the head.
      const key = `${index} ${timeMs} ${position.segmentCount}`;
      if (key !== this.#observed?.key) this.#observed = { key, index, term, atMs, isNew };
    }
  }

  #sinceMs(atMs = Number.NEGATIVE_INFINITY): number {
    return this.#member.io.clock.nowMs() - atMs;
  }
}
