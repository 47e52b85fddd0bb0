import { BoundedMap } from '../../base/bounded-map.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { AgeOf } from '../controller-api/record.ts';
import { CONTROLLER_LIMITS } from './limits.ts';

/** A span of monotonic time in which the wall clock was not set, and was `offsetMs` ahead of it. */
interface Period {
  readonly offsetMs: number;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Stored times have whole seconds. */
const PRECISION_MS = 1_000;

/**
 * Measures the ages of stored times on the monotonic clock, wherever the wall clock is known to mislead:
 *
 * - A time that this machine's clock showed before it was set keeps its real age.
 * - Any other time in the future counts from when it was first seen.
 *
 * A time with several readings gets the lowest age, so a wait may end late by its own length, but not early.
 */
export class Ages {
  readonly #clock: Clock;
  #current: Period;
  #earlier: readonly Period[] = [];
  #steps = 0;
  /** The monotonic time that each time in the future stands for, by its object and value. */
  #future: BoundedMap<number> | undefined;

  constructor(clock: Clock) {
    const nowMs = clock.nowMs();
    this.#clock = clock;
    this.#current = { offsetMs: clock.wallMs() - nowMs, fromMs: nowMs, toMs: nowMs };
  }

  /** Returns how often the wall clock was found to have been set. */
  countSteps(): number {
    this.#observe(this.#clock.nowMs(), this.#clock.wallMs());
    return this.#steps;
  }

  /** Returns the ages at this moment. */
  now(): AgeOf {
    const nowMs = this.#clock.nowMs();
    const wallMs = this.#clock.wallMs();
    this.#observe(nowMs, wallMs);
    return ({ metadata: { uid } }, time) => {
      const timeMs = typeof time === 'number' ? time : Date.parse(time ?? '');
      if (Number.isNaN(timeMs)) return Number.POSITIVE_INFINITY;
      const isFuture = timeMs > wallMs;
      const ageMs = Math.min(isFuture ? Number.POSITIVE_INFINITY : wallMs - timeMs, this.#earlierAgeMs(timeMs, nowMs));
      const seenMs = this.#future?.get(`${uid} ${timeMs}`);
      // The age does not begin again when the clock reaches the time.
      if (seenMs !== undefined) return Math.max(0, nowMs - seenMs, isFuture ? 0 : ageMs);
      if (!isFuture) return ageMs;
      // Clocks that nearly agree need no memory.
      if (timeMs - wallMs < CONTROLLER_LIMITS.clockStepMs) return 0;
      const firstMs = Number.isFinite(ageMs) ? nowMs - ageMs : nowMs;
      this.#future ??= new BoundedMap(CONTROLLER_LIMITS.futureTimesBytes);
      this.#future.set(`${uid} ${timeMs}`, firstMs);
      return nowMs - firstMs;
    };
  }

  /** Returns how long ago the clock last showed a time in an earlier period, or Infinity. */
  #earlierAgeMs(timeMs: number, nowMs: number): number {
    let ageMs = Number.POSITIVE_INFINITY;
    for (const { offsetMs, fromMs, toMs } of this.#earlier) {
      const atMs = timeMs - offsetMs;
      if (atMs > fromMs - PRECISION_MS && atMs <= toMs) ageMs = Math.min(ageMs, Math.max(0, nowMs - atMs));
    }
    return ageMs;
  }

  /** The clock was set at an unknown moment since the previous call, so that span belongs to both periods. */
  #observe(nowMs: number, wallMs: number): void {
    const { clockStepMs, clockPeriods } = CONTROLLER_LIMITS;
    const last = this.#current;
    const offsetMs = wallMs - nowMs;
    const isSet = Math.abs(offsetMs - last.offsetMs) >= clockStepMs;
    this.#current = { offsetMs, fromMs: isSet ? last.toMs : last.fromMs, toMs: nowMs };
    if (!isSet) return;
    this.#earlier = [...this.#earlier, { ...last, toMs: nowMs }].slice(-clockPeriods);
    this.#steps++;
  }
}
