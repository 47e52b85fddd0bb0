import { BoundedMap } from '../../base/bounded-map.ts';
import { Cancellation } from '../../base/cancel.ts';
import type { Clock } from '../../io/interfaces.ts';
import { every } from '../../io/timers.ts';
import { CACHE_LIMITS } from '../cache/limits.ts';
import { countUnder, knowsProgress } from '../cache/store-progress.ts';
import type { StoreSource } from '../cache/store-source.ts';
import type { WatchCache } from '../cache/watch-cache.ts';

/** A cache that a client's read needs, and that does not exist yet. */
export interface WantedCache {
  /** Names the resource. */
  readonly place: string;
  readonly detail: 'keys' | 'summaries';
  readonly source: StoreSource;
  /** Returns the cache if another reader has started it meanwhile. */
  find(): WatchCache | undefined;
  start(): WatchCache;
  /** Returns the resource's cache of `events`. */
  fallBack(): WatchCache;
}

interface Admitted {
  readonly id: string;
  /** Its estimated size, which counts until it is filled. */
  readonly reservedBytes: number;
}

/**
 * Keeps the caches that only clients use within a budget for what they hold of every object. Each process has its own
 * caches, so without this bound, reads could multiply the stored data until the master rejects requests.
 */
export class ClientCaches {
  readonly #maxBytes: number;
  readonly #clock: Clock;
  readonly #drop: (cache: WatchCache) => void;
  readonly #admitted = new Map<WatchCache, Admitted>();
  /** The recent counts of resources' objects, oldest first. All waiting clients share one. */
  readonly #counts = new Map<string, { readonly atMs: number; readonly objects: Promise<number | undefined> }>();
  /** The memory for each object of the caches that have outgrown the budget. */
  readonly #objectBytes = new BoundedMap<number>(CACHE_LIMITS.objectSizesBytes);
  readonly #closed = new Cancellation();
  #cancelChecks: (() => void) | undefined;

  /** `drop` must close a cache. Its watchers then resume on one of `events`. */
  constructor(
    maxBytes: number,
    { clock, drop }: { readonly clock: Clock; readonly drop: (cache: WatchCache) => void },
  ) {
    this.#maxBytes = maxBytes;
    this.#clock = clock;
    this.#drop = drop;
  }

  /** Starts the cache if it fits, and otherwise falls back. */
  open(wanted: WantedCache): WatchCache | Promise<WatchCache> {
    if (this.#maxBytes === Number.POSITIVE_INFINITY) return wanted.start();
    return this.#count(wanted).then((objects) => wanted.find() ?? this.#admit(wanted, objects));
  }

  /** Called when a cache is closed, or the server's own code uses it. */
  release(cache: WatchCache): void {
    this.#admitted.delete(cache);
  }

  close(): void {
    this.#closed.abort();
    this.#cancelChecks?.();
  }

  /**
   * Returns undefined for a store that cannot report a watch's progress, which a cache of `events` needs. If the store is
   * unavailable, the resource counts as empty, and its cache is judged when it has been filled.
   */
  #count({ place, source: { kv, prefix } }: WantedCache): Promise<number | undefined> {
    const nowMs = this.#clock.nowMs();
    for (const [other, { atMs }] of this.#counts) {
      if (nowMs - atMs < CACHE_LIMITS.countKeptMs) break;
      this.#counts.delete(other);
    }
    const known = this.#counts.get(place);
    if (known !== undefined) return known.objects;
    const objects = Promise.all([knowsProgress(kv, this.#closed), countUnder(kv, prefix, this.#closed)]).then(
      ([isOrdered, count]) => (isOrdered ? count : undefined),
      () => 0,
    );
    this.#counts.set(place, { atMs: nowMs, objects });
    return objects;
  }

  #admit(wanted: WantedCache, objects: number | undefined): WatchCache {
    if (objects === undefined || this.#closed.aborted) return wanted.start();
    const id = `${wanted.place} ${wanted.detail}`;
    const reservedBytes = objects * (this.#objectBytes.get(id) ?? CACHE_LIMITS.objectBytes[wanted.detail]);
    if (this.#usedBytes() + (1 + CACHE_LIMITS.growthFactor) * reservedBytes > this.#maxBytes) return wanted.fallBack();
    const cache = wanted.start();
    this.#admitted.set(cache, { id, reservedBytes });
    this.#cancelChecks ??= every(this.#clock, CACHE_LIMITS.budgetCheckMs, () => this.#dropExcess());
    return cache;
  }

  #dropExcess(): void {
    while (this.#usedBytes() > this.#maxBytes) {
      const [cache, { id }] = [...this.#admitted].reduce((a, b) => (sizeOf(b) > sizeOf(a) ? b : a));
      if (cache.size > 0) this.#objectBytes.set(id, cache.heldBytes / cache.size);
      this.#counts.clear();
      this.release(cache);
      this.#drop(cache);
    }
  }

  #usedBytes(): number {
    return [...this.#admitted].reduce((sum, entry) => sum + sizeOf(entry), 0);
  }
}

const sizeOf = ([cache, { reservedBytes }]: readonly [WatchCache, Admitted]): number =>
  cache.revision === 0 ? reservedBytes : cache.heldBytes;
