import { setImmediate as turn } from 'node:timers/promises';
import type { Clock } from '../../../io/interfaces.ts';

/** A clock that stands still until it is told to go on. */
export class ManualClock implements Clock {
  #nowMs: number;
  readonly #timers = new Set<{ readonly dueMs: number; readonly fire: () => void }>();

  /** How far the wall clock has been set forward, or back when below zero; timers do not notice. */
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

  /** Fires all timers that are due until then, in their order, and lets the work that they begin end. */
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
