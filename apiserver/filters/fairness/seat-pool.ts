import type { Clock } from '../../../io/interfaces.ts';
import { type LevelSettings, PriorityLevel } from './priority-level.ts';
import { SeatClaims, type SeatSource } from './seat-claims.ts';

/**
 * The seats of a server and the priority levels that share them. Each level always has its minimum; up to its maximum
 * it uses the seats that the others leave free. Of the levels with waiting requests, the next seat goes to the one that
 * uses the smallest part of its share, so lent seats are returned as soon as requests end. With several processes,
 * their source of seats applies these rules, and each pool keeps to its grants.
 */
export class SeatPool {
  readonly total: number;
  /** Undefined if no other process shares the seats. */
  readonly claims: SeatClaims | undefined;
  #levels = new Map<string, PriorityLevel>();

  constructor(total: number, shared?: { readonly source: SeatSource; readonly clock: Clock }) {
    this.total = total;
    this.claims = shared && new SeatClaims(this, shared);
  }

  get levels(): Iterable<PriorityLevel> {
    return this.#levels.values();
  }

  level(name: string): PriorityLevel | undefined {
    return this.#levels.get(name);
  }

  configure(levels: readonly LevelSettings[]): void {
    const next = new Map<string, PriorityLevel>();
    for (const settings of levels) {
      const level = this.#levels.get(settings.name) ?? new PriorityLevel(settings.name);
      level.configure(settings);
      next.set(level.name, level);
    }
    // A deleted level serves its waiting requests with the seats that the others leave.
    for (const level of this.#levels.values()) {
      if (next.has(level.name) || level.isIdle) continue;
      if (level.limits !== undefined) level.limits = { ...level.limits, least: 0 };
      next.set(level.name, level);
    }
    this.#levels = next;
    this.dispatch();
  }

  /** Reports whether a request may start immediately: no request waits in its level, and enough seats are free. */
  hasRoom(level: PriorityLevel, seats: number): boolean {
    return level.limits === undefined || (level.waiting === 0 && this.#fits(level, seats));
  }

  /** Returns the seats that a level can have now, or undefined if it is exempt. */
  seatsNow(level: PriorityLevel): number | undefined {
    const { limits } = level;
    return limits && Math.max(limits.least, Math.min(limits.most, this.total - this.#othersOf(level)));
  }

  /** Releases seats, and dispatches the requests that wait for them. */
  release(level: PriorityLevel, seats: number): void {
    level.seats -= seats;
    level.executing--;
    if (level.isScarce) this.claims?.hurry();
    this.dispatch();
  }

  dispatch(): void {
    for (let level = this.#neediest(); level !== undefined; level = this.#neediest()) {
      const taken = level.queues?.take(level.grant.spread);
      if (taken === undefined) return;
      level.take(taken.request.seats);
      taken.request.start(taken.ended);
    }
  }

  #neediest(): PriorityLevel | undefined {
    let neediest: PriorityLevel | undefined;
    let least = Number.POSITIVE_INFINITY;
    for (const level of this.#levels.values()) {
      if (level.waiting === 0) continue;
      const used = level.seats / Math.max(1, level.limits?.nominal ?? 1);
      if (used >= least || !this.#fits(level, level.queues?.next()?.seats ?? 1)) continue;
      least = used;
      neediest = level;
    }
    return neediest;
  }

  #fits(level: PriorityLevel, seats: number): boolean {
    const { limits } = level;
    if (limits === undefined) return true;
    const wanted = level.seats + seats;
    if (this.claims !== undefined) {
      // One request runs without a grant, so that it waits for no other process. A level's borrowing limit is exact, though.
      const mayRunOne = limits.most > this.total || level.grant.seats > 0 || this.claims.isLate;
      return wanted <= level.grant.seats || (level.seats === 0 && limits.nominal > 0 && mayRunOne);
    }
    if (wanted <= limits.least) return true;
    if (wanted > limits.most) return false;
    // A request that needs more seats than are free must not starve behind narrower ones.
    if (level.seats === 0 && limits.nominal > 0) return true;
    return this.#othersOf(level) + wanted <= this.total;
  }

  /** Returns the seats that the other levels use or never lend. */
  #othersOf(level: PriorityLevel): number {
    let others = 0;
    for (const other of this.#levels.values())
      if (other !== level && other.limits !== undefined) others += Math.max(other.seats, other.limits.least);
    return others;
  }
}
