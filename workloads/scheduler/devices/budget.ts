import type { Clock } from '../../../io/interfaces.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import type { Rejection } from './rejection.ts';

const STEPS_PER_TIME_CHECK = 1024;
const TIMED_OUT: Rejection = { type: 'exhausted', message: 'timed out trying to allocate devices' };
const TOO_MANY_STEPS: Rejection = { type: 'exhausted', message: 'too many combinations of devices to search' };

/** Unwinds a search up to `Budget.run`. */
class Exhausted extends Error {}

/** Limits the search for one Pod's devices: in time on all nodes together, and in steps on each node. */
export class Budget {
  readonly #clock: Pick<Clock, 'nowMs'>;
  readonly #deadlineMs: number;
  #maxSteps: number = WORKLOAD_LIMITS.deviceSearchSteps;
  #steps = 0;

  constructor(clock: Pick<Clock, 'nowMs'>) {
    this.#clock = clock;
    this.#deadlineMs = clock.nowMs() + WORKLOAD_LIMITS.deviceSearchMs;
  }

  /** Returns the result of the work for one node, unless it exceeds a limit. */
  run<T>(work: () => T): T | Rejection {
    if (this.#isLate()) return TIMED_OUT;
    this.#steps = 0;
    try {
      return work();
    } catch (error) {
      if (!(error instanceof Exhausted)) throw error;
      // Many difficult nodes must leave time for an easy one that follows them.
      this.#maxSteps = Math.max(this.#maxSteps / 2, WORKLOAD_LIMITS.minDeviceSearchSteps);
      return this.#isLate() ? TIMED_OUT : TOO_MANY_STEPS;
    }
  }

  /** Counts the examination of one device. */
  step(): void {
    if (++this.#steps > this.#maxSteps) throw new Exhausted();
    if (this.#steps % STEPS_PER_TIME_CHECK === 0) this.checkTime();
  }

  /** Keeps the recursion, which has one level for each chosen device, within the stack. */
  checkDepth(depth: number): void {
    if (depth >= WORKLOAD_LIMITS.devicesPerPod) throw new Exhausted();
  }

  /** Called before work that may take much longer than a step. */
  checkTime(): void {
    if (this.#isLate()) throw new Exhausted();
  }

  #isLate(): boolean {
    return this.#clock.nowMs() > this.#deadlineMs;
  }
}
