import type { PriorityLevelConfiguration } from '../../api/flowcontrol/priority-level-configuration.ts';
import { PriorityLevel, queueSettings, seatLimits } from './priority-level.ts';

/**
 * The seats of a server and the priority levels that share them. Each level always has its minimum; up to its maximum
 * it uses the seats that the others leave free. Of the levels with waiting requests, the next seat goes to the one that
 * uses the smallest part of its share, so lent seats are returned as soon as requests end.
 */
export class SeatPool {
  readonly #total: number;
  #levels = new Map<string, PriorityLevel>();

  constructor(total: number) {
    this.#total = total;
  }

  get levels(): Iterable<PriorityLevel> {
    return this.#levels.values();
  }

  level(name: string): PriorityLevel | undefined {
    return this.#levels.get(name);
  }

  configure(configurations: readonly PriorityLevelConfiguration[]): void {
    const limits = seatLimits(configurations, this.#total);
    const next = new Map<string, PriorityLevel>();
    for (const configuration of configurations) {
      const { name = '', uid = '' } = configuration.metadata;
      const level = this.#levels.get(name) ?? new PriorityLevel(name);
      level.configure(uid, limits.get(name), queueSettings(configuration));
      next.set(name, level);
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
    return limits && Math.max(limits.least, Math.min(limits.most, this.#total - this.#othersOf(level)));
  }

  take(level: PriorityLevel, seats: number): void {
    level.seats += seats;
    level.executing++;
  }

  /** Releases seats, and dispatches the requests that wait for them. */
  release(level: PriorityLevel, seats: number): void {
    level.seats -= seats;
    level.executing--;
    this.dispatch();
  }

  dispatch(): void {
    for (let level = this.#neediest(); level !== undefined; level = this.#neediest()) {
      const taken = level.queues?.take();
      if (taken === undefined) return;
      this.take(level, taken.request.seats);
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
    if (wanted <= limits.least) return true;
    if (wanted > limits.most) return false;
    // A request that needs more seats than are free must not starve behind narrower ones.
    if (level.seats === 0 && limits.nominal > 0) return true;
    return this.#othersOf(level) + wanted <= this.#total;
  }

  /** Returns the seats that the other levels use or never lend. */
  #othersOf(level: PriorityLevel): number {
    let others = 0;
    for (const other of this.#levels.values())
      if (other !== level && other.limits !== undefined) others += Math.max(other.seats, other.limits.least);
    return others;
  }
}
