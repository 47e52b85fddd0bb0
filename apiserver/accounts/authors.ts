import { ownData } from '../../base/own-text.ts';
import { ACCOUNT_LIMITS, SHORTAGE_LIMITS } from './limits.ts';

/** The size of the cached objects, by resource and namespace. It lacks the resources without a filled cache. */
export type CachedBytes = ReadonlyMap<string, ReadonlyMap<string, number>>;

/** What one author has added to one resource in one namespace. */
export interface Tally {
  readonly author: string;
  readonly resource: string;
  readonly namespace: string;
  sizeBytes: number;
}

/**
 * The bytes that each author has recently added through this server, as far as they still exist. Objects do not record
 * their author, so this is an estimate. It is no `BoundedMap`, because a full table must forget its smallest tallies,
 * and not those that have been idle.
 */
export class Authors {
  readonly #tallies = new Map<string, Tally>();
  readonly #totals = new Map<string, number>();
  #settledMs: number;

  constructor(nowMs: number) {
    this.#settledMs = nowMs;
  }

  get totals(): ReadonlyMap<string, number> {
    return this.#totals;
  }

  get settledMs(): number {
    return this.#settledMs;
  }

  add(change: Readonly<Tally>): void {
    let tally = this.#tallies.get(keyOf(change));
    if (tally === undefined) {
      if (change.sizeBytes <= 0) return;
      if (this.#tallies.size >= ACCOUNT_LIMITS.maxRows) this.#dropSmallest();
      tally = ownData({ ...change, sizeBytes: 0 });
      this.#tallies.set(keyOf(tally), tally);
    }
    const sizeBytes = Math.max(change.sizeBytes, -tally.sizeBytes);
    tally.sizeBytes += sizeBytes;
    this.#count(tally.author, sizeBytes);
  }

  /** Ages the tallies, and shrinks them to what is stored: other users and other servers delete objects too. */
  settle(cached: CachedBytes, nowMs: number): void {
    const aging = 2 ** ((this.#settledMs - nowMs) / SHORTAGE_LIMITS.halfLifeMs);
    this.#settledMs = nowMs;
    const claimed = new Map<string, number>();
    for (const tally of this.#tallies.values())
      claimed.set(placeOf(tally), (claimed.get(placeOf(tally)) ?? 0) + tally.sizeBytes);
    for (const tally of this.#tallies.values()) {
      const namespaces = cached.get(tally.resource);
      const storedBytes = namespaces === undefined ? Number.POSITIVE_INFINITY : (namespaces.get(tally.namespace) ?? 0);
      tally.sizeBytes *= Math.min(aging, storedBytes / (claimed.get(placeOf(tally)) || 1));
    }
    this.keep(({ sizeBytes }) => sizeBytes >= 1);
  }

  /** Returns the tallies of the resources whose size no cache knows, such as Events. */
  uncached(cached: CachedBytes): readonly Readonly<Tally>[] {
    return [...this.#tallies.values()].filter(({ resource }) => !cached.has(resource));
  }

  /** Forgets all other tallies. */
  keep(isKept: (tally: Readonly<Tally>) => boolean): void {
    this.#totals.clear();
    for (const [key, tally] of this.#tallies) {
      if (isKept(tally)) this.#count(tally.author, tally.sizeBytes);
      else this.#tallies.delete(key);
    }
  }

  #count(author: string, sizeBytes: number): void {
    this.#totals.set(author, (this.#totals.get(author) ?? 0) + sizeBytes);
  }

  #dropSmallest(): void {
    const sorted = [...this.#tallies.values()].sort((a, b) => b.sizeBytes - a.sizeBytes);
    const largest = new Set(sorted.slice(0, ACCOUNT_LIMITS.maxRows / 2));
    this.keep((tally) => largest.has(tally));
  }
}

const placeOf = ({ resource, namespace }: Readonly<Tally>): string => `${resource} ${namespace}`;
const keyOf = (tally: Readonly<Tally>): string => `${placeOf(tally)} ${tally.author}`;
