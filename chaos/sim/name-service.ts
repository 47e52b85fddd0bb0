import type { LookUp } from '../../io/name-lookups.ts';
import type { SimClock } from './clock.ts';

/** The lookups that libuv runs at a time with its default pool, and the time after which glibc gives one up. */
const THREADS = 2;
export const LOOKUP_TIMEOUT_MS = 10_000;

/** How the name service treats a name: it answers after a delay, denies that it exists, or does not answer. */
export type NameState = { readonly delayMs: number } | 'unknown' | 'silent';

/** A name service in which a host's address can change, as that of a Pod does. */
export class SimNameService {
  readonly #clock: SimClock;
  readonly #states = new Map<string, NameState>();
  readonly #moves = new Map<string, number>();

  constructor(clock: SimClock) {
    this.#clock = clock;
  }

  /** Applies to later lookups. */
  set(name: string, state: NameState): void {
    this.#states.set(name, state);
  }

  heal(): void {
    this.#states.clear();
  }

  /** Gives a host a new address. */
  move(name: string): void {
    this.#moves.set(name, (this.#moves.get(name) ?? 0) + 1);
  }

  addressOf(name: string): string {
    return `${name}#${this.#moves.get(name) ?? 0}`;
  }

  /** Returns the resolver of one process. Its lookups wait for a thread in order, and cannot be canceled. */
  createResolver(): LookUp {
    const waiting: (() => void)[] = [];
    let unfinished = 0;
    return async (name) => {
      if (unfinished++ >= THREADS) await new Promise<void>((resolve) => waiting.push(resolve));
      return this.#answer(name).finally(() => {
        unfinished--;
        waiting.shift()?.();
      });
    };
  }

  async #answer(name: string): Promise<readonly string[]> {
    const state = this.#states.get(name) ?? { delayMs: 1 };
    if (state === 'unknown') return [];
    const address = this.addressOf(name);
    await this.#clock.sleep(state === 'silent' ? LOOKUP_TIMEOUT_MS : state.delayMs);
    if (state === 'silent') throw new Error(`the lookup of ${name} timed out`);
    return [address];
  }
}
