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

  constructor(pool: ClaimedPool, { source, clock }: { readonly source: SeatSource; readonly clock: Clock }) {
    this.#pool = pool;
    this.#source = source;
    this.#clock = clock;
  }

  /** Claims further seats, and calls `decide` when the source has responded or is late. */
  async ask<T>(level: PriorityLevel, seats: number, decide: () => T): Promise<Awaited<T>> {
    level.askedSeats += seats;
    const answered = sleep(this.#clock, FAIRNESS_LIMITS.claimTimeoutMs, this.#answered);
    this.#pause.abort();
    if (!this.#isClaiming) void this.#keepClaiming();
    await answered;
    level.askedSeats -= seats;
    return await decide();
  }

  async #keepClaiming(): Promise<void> {
    for (this.#isClaiming = true; this.#isClaiming; ) {
      const answered = this.#answered;
      this.#answered = new Cancellation();
      this.#pause = new Cancellation();
      const levels = this.#describeLevels();
      const grant = await this.#source.claimSeats({ total: this.#pool.total, levels }).catch(() => undefined);
      for (const level of this.#pool.levels) level.grant = grant?.get(level.name) ?? level.grant;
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
      const { name, limits, seats, askedSeats, grant } = level;
      if (limits === undefined) continue;
      const waiting = [...(level.queues?.all() ?? [])];
      const needed = waiting.reduce((sum, request) => sum + request.seats, seats + askedSeats);
      levels.set(name, {
        limits,
        held: Math.max(seats, grant.seats),
        wanted: Math.max(needed, level.recentSeats(nowMs)),
        flows: [...new Set(waiting.map(({ flow }) => flow))].slice(0, FAIRNESS_LIMITS.maxClaimedFlows),
      });
    }
    return levels;
  }
}
