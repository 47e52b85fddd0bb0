import { Cancellation } from '../../../base/cancel.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import { FAIRNESS_LIMITS } from './limits.ts';
import type { LevelGrant, PriorityLevel, SeatLimits } from './priority-level.ts';

/** What one process needs of a priority level's seats. */
export interface LevelClaim {
  readonly limits: SeatLimits;
  /** The seats that it uses, or may use until the response. */
  readonly held: number;
  /** The seats of its present requests, and those that it would keep for the next ones too. */
  readonly needed: number;
  readonly wanted: number;
  /** The flows that wait in its queues. */
  readonly flows: readonly string[];
}

/** A process's claims by level, and the seats of the whole server. */
export interface SeatClaim {
  readonly total: number;
  readonly levels: ReadonlyMap<string, LevelClaim>;
}

/** The seats that a process may use until its next claim, by level. */
export type SeatGrant = ReadonlyMap<string, LevelGrant>;

/** The source of the seats that several processes share. */
export interface SeatSource {
  /** The number of processes. */
  readonly count: number;
  claimSeats(claim: SeatClaim): Promise<SeatGrant>;
}

interface ClaimedPool {
  readonly total: number;
  readonly levels: Iterable<PriorityLevel>;
  dispatch(): void;
}

/**
 * Obtains a pool's seats from their source, one claim at a time. It keeps as many as it has recently used, so that
 * requests wait for the source only while the load rises.
 */
export class SeatClaims {
  readonly #pool: ClaimedPool;
  readonly #source: SeatSource;
  readonly #clock: Clock;
  /** Aborted when the next claim has had its response. */
  #answered = new Cancellation();
  #pause = new Cancellation();
  #isClaiming = false;
  #isLate = false;

  constructor(pool: ClaimedPool, { source, clock }: { readonly source: SeatSource; readonly clock: Clock }) {
    this.#pool = pool;
    this.#source = source;
    this.#clock = clock;
  }

  /** Whether the source has failed to respond to the latest claim in time. */
  get isLate(): boolean {
    return this.#isLate;
  }

  /**
   * Claims further seats, and calls `decide` when the source has responded or is late. A request that cannot be queued
   * also waits briefly for the seats that another process is due to return: they are probably idle.
   */
  async ask<T>(level: PriorityLevel, seats: number, decide: () => T): Promise<Awaited<T>> {
    const endMs = this.#clock.nowMs() + FAIRNESS_LIMITS.returnMs;
    const awaitsReturn = ({ grant, mayWait, seats: used }: PriorityLevel): boolean =>
      !mayWait && grant.seats < grant.share && used + seats > grant.seats && this.#clock.nowMs() < endMs;
    level.askedSeats += seats;
    this.hurry();
    do {
      const answered = this.#answered;
      const waiting = sleep(this.#clock, FAIRNESS_LIMITS.claimTimeoutMs, answered);
      if (!this.#isClaiming) void this.#keepClaiming();
      await waiting;
      this.#isLate ||= !answered.aborted;
    } while (awaitsReturn(level));
    level.askedSeats -= seats;
    return await decide();
  }

  /** Sends the next claim without the usual pause. */
  hurry(): void {
    this.#pause.abort();
  }

  async #keepClaiming(): Promise<void> {
    for (this.#isClaiming = true; this.#isClaiming; ) {
      const answered = this.#answered;
      this.#answered = new Cancellation();
      this.#pause = new Cancellation();
      const levels = this.#describeLevels();
      const grant = await this.#source.claimSeats({ total: this.#pool.total, levels }).catch(() => undefined);
      for (const level of this.#pool.levels) level.grant = grant?.get(level.name) ?? level.grant;
      this.#isLate = grant === undefined;
      this.#pool.dispatch();
      answered.abort();
      const isChanging = [...levels].some(
        ([name, { held, wanted }]) => (grant?.get(name)?.seats ?? 0) < Math.max(held, wanted),
      );
      await sleep(this.#clock, isChanging ? FAIRNESS_LIMITS.urgentClaimMs : FAIRNESS_LIMITS.claimMs, this.#pause);
      this.#isClaiming = this.#pause.aborted || [...levels.values()].some(({ held, wanted }) => held + wanted > 0);
    }
  }

  #describeLevels(): SeatClaim['levels'] {
    const levels = new Map<string, LevelClaim>();
    const nowMs = this.#clock.nowMs();
    for (const level of this.#pool.levels) {
      const { name, limits, seats, askedSeats, grant, queues } = level;
      if (limits === undefined) continue;
      const needed = seats + askedSeats + (queues?.seats ?? 0);
      levels.set(name, {
        limits,
        held: Math.max(seats, grant.seats),
        needed,
        wanted: level.isScarce ? needed : Math.max(needed, level.recentSeats(nowMs)),
        flows: queues?.flows(FAIRNESS_LIMITS.maxClaimedFlows) ?? [],
      });
    }
    return levels;
  }
}
