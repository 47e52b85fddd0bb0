import { BoundedMap } from '../../base/bounded-map.ts';
import type { Plain } from '../../base/own-text.ts';
import { OUTBOUND_LIMITS } from './limits.ts';

interface Known<T> {
  readonly value: T;
  readonly untilMs: number;
}

/** A cache of responses, which must be plain data, with a TTL and at most one request in flight per key. */
export class AnswerCache<T> {
  readonly #known = new BoundedMap<Known<T>>(OUTBOUND_LIMITS.cacheBytes);
  readonly #asked = new Map<string, Promise<T>>();
  readonly #ttlMs: (value: T) => number;

  /** `ttlMs` returns how long a response is cached; 0 disables caching. */
  constructor(ttlMs: (value: T) => number) {
    this.#ttlMs = ttlMs;
  }

  /**
   * Returns the cached response, or that of `ask`. All callers that wait get the error that `ask` throws; it is not
   * cached.
   */
  get(key: string, ask: () => Promise<T>): Promise<T> {
    const known = this.#known.get(key);
    if (known !== undefined && known.untilMs > performance.now()) return Promise.resolve(known.value);
    const asked = this.#asked.get(key);
    if (asked !== undefined) return asked;
    const asking = ask()
      .then((value) => {
        this.#keep(key, value);
        return value;
      })
      .finally(() => this.#asked.delete(key));
    this.#asked.set(key, asking);
    return asking;
  }

  #keep(key: string, value: T): void {
    const ttlMs = this.#ttlMs(value);
    this.#known.delete(key);
    if (ttlMs <= 0) return;
    this.#known.set(key, { value, untilMs: performance.now() + ttlMs } as Known<T> & Plain<Known<T>>);
  }
}
