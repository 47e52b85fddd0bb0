import { setImmediate as turn } from 'node:timers/promises';
import type { Clock } from '../../../io/interfaces.ts';

/** A clock that advances only when the test advances it. */
export class ManualClock implements Clock {
  #nowMs: number;
  readonly #timers = new Set<{ readonly dueMs: number; readonly fire: () => void }>();

  /** Offset of the wall clock, negative if it was set back. Timers are unaffected. */
  wallSetMs = 0;

  constructor(nowMs: number) {
    this.#nowMs = nowMs;
  }

  wallMs(): number {
    return this.#nowMs + this.wallSetMs;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  turn(): Promise<void> {
    return turn();
  }

  after(delayMs: number, fire: () => void): () => void {
    const timer = { dueMs: this.#nowMs + delayMs, fire };
    this.#timers.add(timer);
    return () => this.#timers.delete(timer);
  }

  /** Fires all timers due within `ms`, in order, and waits for the work that they start. */
  async advance(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms;
    for (;;) {
      await settle();
      const due = [...this.#timers].filter(({ dueMs }) => dueMs <= untilMs).sort((a, b) => a.dueMs - b.dueMs)[0];
      if (due === undefined) break;
      this.#timers.delete(due);
      this.#nowMs = Math.max(this.#nowMs, due.dueMs);
      due.fire();
    }
    this.#nowMs = untilMs;
  }
}

async function settle(): Promise<void> {
  for (let i = 0; i < 20; i++) await turn();
}
