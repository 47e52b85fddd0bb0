import { INJECT_LIMITS } from './limits.ts';

/** Delivers the messages of a stream in order, each after the current delay. */
export class PacedQueue {
  readonly #deliver: (message: Uint8Array) => void;
  readonly #onOverflow: () => void;
  #held: { readonly message: Uint8Array; readonly atMs: number }[] = [];
  #heldBytes = 0;
  #delayMs = 0;
  #timer: NodeJS.Timeout | undefined;
  #onEmpty: (() => void) | undefined;

  /** `onOverflow` is called when too much is held back; the stream must then end. */
  constructor(deliver: (message: Uint8Array) => void, onOverflow: () => void) {
    this.#deliver = deliver;
    this.#onOverflow = onOverflow;
  }

  /** Whether a message may bypass the queue. */
  get isOpen(): boolean {
    return this.#delayMs === 0 && this.#held.length === 0;
  }

  setDelay(delay: number | 'hold'): void {
    this.#delayMs = delay === 'hold' ? Infinity : delay;
    this.#pump();
  }

  push(message: Uint8Array): void {
    this.#held.push({ message, atMs: performance.now() });
    this.#heldBytes += message.length;
    if (this.#heldBytes > INJECT_LIMITS.maxHeldWatchBytes) this.#onOverflow();
    else if (this.#held.length === 1) this.#pump();
  }

  /** Discards the messages that are held back. */
  drop(): void {
    this.#held = [];
    this.#heldBytes = 0;
    this.#pump();
  }

  /** Resolves when every message has been delivered or dropped. */
  emptied(): Promise<void> {
    return new Promise((resolve) => {
      this.#onEmpty = resolve;
      this.#pump();
    });
  }

  #pump(): void {
    clearTimeout(this.#timer);
    const dueMs = performance.now() - this.#delayMs;
    const waiting = this.#held.findIndex(({ atMs }) => atMs > dueMs);
    for (const { message } of this.#held.splice(0, waiting < 0 ? this.#held.length : waiting)) {
      this.#heldBytes -= message.length;
      this.#deliver(message);
    }
    const [next] = this.#held;
    if (next === undefined) this.#onEmpty?.();
    else if (this.#delayMs < Infinity) this.#timer = setTimeout(() => this.#pump(), next.atMs - dueMs);
  }
}
