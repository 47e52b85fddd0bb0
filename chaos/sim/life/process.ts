import type { Clock } from '../../../io/interfaces.ts';

const never = (): Promise<never> => new Promise(() => undefined);

/** One process. After its end none of its timers fires and none of its calls returns, so its code simply stops. */
export class Process {
  readonly clock: Clock;
  readonly died: Promise<undefined>;
  isOver = false;
  readonly #cleanups = new Set<() => unknown>();

  /** A child process has its parent's clock. */
  constructor(parent: Clock) {
    this.died = new Promise((resolve) => this.onExit(() => resolve(undefined)));
    const after: Clock['after'] = (delayMs, fire) => parent.after(delayMs, () => this.isOver || fire());
    const { nowMs, wallMs } = parent;
    this.clock = { nowMs, wallMs, after, turn: () => new Promise((resolve) => after(0, resolve)) };
  }

  /** Registers what the kernel does at its end, and returns a function that cancels that. */
  onExit(cleanup: () => unknown): () => void {
    this.#cleanups.add(cleanup);
    return () => this.#cleanups.delete(cleanup);
  }

  kill(): void {
    if (this.isOver) return;
    this.isOver = true;
    for (const cleanup of this.#cleanups) cleanup();
  }

  /** Returns a view of an object whose methods work only while the process runs. */
  bind<T extends object>(target: T): T {
    const unlessOver = () => (this.isOver ? never() : undefined);
    return new Proxy(target, {
      get: (_, name) => {
        const value: unknown = Reflect.get(target, name);
        if (typeof value !== 'function') return value;
        return (...args: unknown[]) => {
          const result: unknown = unlessOver() ?? Reflect.apply(value, target, args);
          return result instanceof Promise ? result.finally(unlessOver) : result;
        };
      },
    });
  }
}
