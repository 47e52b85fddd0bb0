import type { StreamOrder } from '../../fault-injection/link.ts';
import { SUITE_LIMITS } from './limits.ts';

/** An open watch of a manager's informer. */
export interface Watch {
  /** Names the API server and the resource. */
  readonly subject: string;
  readonly order: (order: StreamOrder) => void;
}

/** The managers' watches in one run. At most one subject lags at a time. */
export class Watches {
  readonly #onLag: (isLagging: boolean) => void;
  readonly #open = new Set<Watch>();
  readonly #broken = new Set<string>();
  /** The broken watches that have not returned yet. */
  #missing: { readonly subject: string; count: number } | undefined;
  #timer: NodeJS.Timeout | undefined;
  #lag: Promise<void> | undefined;
  #endLag = (): void => undefined;

  constructor(onLag: (isLagging: boolean) => void) {
    this.#onLag = onLag;
  }

  /** Defined while a cache is behind. It resolves when that has caught up. */
  get lag(): Promise<void> | undefined {
    return this.#lag;
  }

  /** Adds a watch, and returns the function that removes it. */
  add(watch: Watch): () => void {
    this.#open.add(watch);
    if (this.#missing?.subject === watch.subject && --this.#missing.count === 0)
      this.#after(SUITE_LIMITS.catchUpMs, () => this.finish());
    return () => void this.#open.delete(watch);
  }

  has(subject: string): boolean {
    return this.#of(subject).length > 0;
  }

  /** A subject breaks only once, because client-go doubles its back-off each time, beyond the patience of tests. */
  wasBroken(subject: string): boolean {
    return this.#broken.has(subject);
  }

  /** Delivers the next events late. */
  delay(subject: string, ms: number): void {
    const held = this.#hold(subject);
    this.#after(ms, () => {
      for (const { order } of held) order({ type: 'pace', delay: 0, isCutOff: false });
      this.#after(SUITE_LIMITS.catchUpMs, () => this.finish());
    });
  }

  /** Drops the next events, and then ends the watches with 410 Gone. */
  break(subject: string): void {
    const held = this.#hold(subject);
    this.#broken.add(subject);
    this.#after(SUITE_LIMITS.lateMs, () => {
      this.#missing = { subject, count: held.length };
      this.#after(SUITE_LIMITS.relistDeadlineMs, () => this.finish());
      for (const { order } of held) order({ type: 'expire' });
    });
  }

  /** Ends the current lag. */
  finish(): void {
    clearTimeout(this.#timer);
    this.#missing = undefined;
    this.#lag = undefined;
    this.#onLag(false);
    this.#endLag();
  }

  #hold(subject: string): readonly Watch[] {
    this.#lag = new Promise((resolve) => {
      this.#endLag = resolve;
    });
    this.#onLag(true);
    const held = this.#of(subject);
    for (const { order } of held) order({ type: 'pace', delay: 'hold', isCutOff: false });
    return held;
  }

  #of(subject: string): readonly Watch[] {
    return [...this.#open].filter((watch) => watch.subject === subject);
  }

  #after(ms: number, step: () => void): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(step, ms);
  }
}
