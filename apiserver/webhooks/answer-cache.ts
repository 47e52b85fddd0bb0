import { BoundedMap } from '../../base/bounded-map.ts';
import { OUTBOUND_LIMITS } from './limits.ts';

interface Known<T> {
  readonly value: T;
  readonly untilMs: number;
}

/**
 * A cache of responses with a TTL and at most one request in flight per key. The oldest entry is evicted when it is
 * full.
 */
export class AnswerCache<T> {
  readonly #known: BoundedMap<Known<T>>;
  readonly #asked = new Map<string, Promise<T>>();
  readonly #ttlMs: (value: T) => number;

  /** `ttlMs` returns how long a response is cached; 0 disables caching. */
  constructor(maxEntries: number, ttlMs: (value: T) => number) {
    this.#known = new BoundedMap(maxEntries, OUTBOUND_LIMITS.cachedCharacters);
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
    this.#known.set(key, { value, untilMs: performance.now() + ttlMs }, JSON.stringify(value).length);
  }
}
