import { DistinctQueue } from '../../base/distinct-queue.ts';
import type { GroupResource } from '../errors.ts';
import type { SummaryRules } from '../scheme/summary-rules.ts';
import { objectPath } from '../store/keys.ts';
import type { CachedState } from './cached-state.ts';
import { Entry } from './entry.ts';
import { CACHE_LIMITS } from './limits.ts';
import { Loader, type LoadTarget } from './loader.ts';
import type { Place, StoreSource } from './store-source.ts';
import { staysWhole, summarize } from './summarize.ts';
import { type LoadOptions, Summary } from './summary.ts';
import type { Attribute, CachedObject, CacheEvent, Detail } from './types.ts';
import type { ValueBudget, ValueHolder } from './value-budget.ts';

export interface EvictionOptions {
  readonly detail: Detail;
  readonly budget: ValueBudget;
  readonly rules: SummaryRules;
  /** The selectable fields of all versions. */
  readonly fields: readonly Attribute[];
  readonly minEvictedBytes: number;
}

interface Cache extends Pick<LoadTarget, 'catchUp'> {
  readonly source: StoreSource;
  readonly resource: GroupResource;
  state(): CachedState;
}

/**
 * Decides which objects of one cache are whole: those that were written or loaded last, as far as the budget reaches.
 * Eviction replaces an object with its summary and changes neither, so a reader keeps what it has taken.
 */
export class Evictor implements ValueHolder, LoadTarget {
  readonly fieldIds: readonly string[];
  readonly #options: EvictionOptions;
  readonly #cache: Cache;
  readonly #loader: Loader;
  readonly #evictable = new DistinctQueue<Entry>();
  #evictableBytes = 0;
  /** The size of the whole objects that a fill has read so far. */
  #reservedBytes = 0;
  #detail: Detail;
  #hasEvicted = false;
  #isClosed = false;

  constructor(options: EvictionOptions, cache: Cache) {
    this.#options = options;
    this.#cache = cache;
    this.#detail = options.detail;
    this.#loader = new Loader(cache.source, cache.resource, this);
    this.fieldIds = options.fields.map(({ id }) => id);
  }

  get detail(): Detail {
    return this.#detail;
  }

  get evictableBytes(): number {
    return this.#evictableBytes;
  }

  /** Keeps all objects whole from now on. Returns false if it is too late for that. */
  pin(): boolean {
    if (this.#detail === 'events' || this.#detail === 'keys' || this.#hasEvicted) return false;
    this.#detail = 'objects';
    this.#releaseAll();
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#releaseAll();
  }

  /** Returns the same summary each time for one state of an object. */
  summaryOf(object: CachedObject): CachedObject {
    return object instanceof Entry && !staysWhole(object, this.#options.rules) ? this.#summarize(object) : object;
  }

  /** Returns the summary of a value that has not been decoded. */
  keyOf({ namespace, name }: Place, resourceVersion: number, sizeBytes: number): Summary {
    return new Summary(
      { namespace, name, path: objectPath(namespace, name), resourceVersion, sizeBytes },
      this.#loader,
    );
  }

  /** Reports whether a new value is worth decoding. A cache of keys follows only the objects that it has kept. */
  wantsValue({ namespace, name }: Place): boolean {
    return this.#detail !== 'keys' || this.#cache.state().objects.get(objectPath(namespace, name)) instanceof Entry;
  }

  /** Returns what a fill keeps of an object: all of it, if the budget allows that. */
  reserve(entry: Entry): Entry | Summary {
    if (!this.#isEvictable(entry)) return entry;
    if (!this.#freeElsewhere(entry.sizeBytes)) {
      this.#hasEvicted = true;
      return this.#summarize(entry);
    }
    this.#reservedBytes += entry.sizeBytes;
    this.#options.budget.count(this, entry.sizeBytes);
    return entry;
  }

  /** Called when a fill has ended, with or without success. */
  cancelReservations(): void {
    this.#options.budget.count(this, -this.#reservedBytes);
    this.#reservedBytes = 0;
  }

  /** Called when the cache has a new state. */
  restart(): void {
    this.#releaseAll();
    if (this.#detail === 'objects') return;
    for (const object of this.#cache.state().objects.scan('')) this.#add(object);
    this.#options.budget.free(0);
  }

  /** Called after each change of the state. */
  apply({ type, object, previous, resourceVersion }: CacheEvent): void {
    if (this.#detail === 'objects') return;
    const replaced = previous instanceof Entry ? previous.summary : previous;
    if (replaced instanceof Summary) replaced.lastRevision = resourceVersion - 1;
    if (previous instanceof Entry && this.#evictable.delete(previous)) this.#count(-previous.sizeBytes);
    if (type !== 'DELETED') this.#add(object);
    this.#options.budget.free(0);
  }

  evictOldest(): void {
    const oldest = this.#evictable.take() as Entry;
    this.#count(-oldest.sizeBytes);
    this.#hasEvicted = true;
    this.#cache.state().exchange(oldest, this.#summarize(oldest));
  }

  find(summary: Summary): Entry | undefined {
    const current = this.#cache.state().objects.get(summary.path);
    return current instanceof Entry && current.summary === summary ? current : undefined;
  }

  /** Most objects are read once, by the kubelet that starts their Pod. Only a second read displaces other objects. */
  offer(summary: Summary, entry: Entry, { isScan }: LoadOptions): void {
    const state = this.#cache.state();
    if (this.#isClosed || state.objects.get(summary.path) !== summary) return;
    const isPopular = !isScan && summary.requests > 1;
    if (!isPopular && this.#detail === 'keys') return;
    if (!(isPopular ? this.#options.budget.free(entry.sizeBytes) : this.#freeElsewhere(entry.sizeBytes))) return;
    entry.summary = summary;
    state.exchange(summary, entry.unshare());
    this.#add(entry);
  }

  catchUp(): Promise<number> {
    return this.#cache.catchUp();
  }

  /** Frees memory only at the expense of larger caches. */
  #freeElsewhere(sizeBytes: number): boolean {
    return this.#options.budget.free(sizeBytes, this.#evictableBytes + this.#reservedBytes + sizeBytes);
  }

  #isEvictable(entry: Entry): boolean {
    if (this.#detail === 'objects' || this.#isClosed) return false;
    const { minEvictedBytes, fields, rules } = this.#options;
    const leastBytes = minEvictedBytes + fields.length * CACHE_LIMITS.summaryFieldBytes;
    return this.#detail === 'keys' || (entry.sizeBytes >= leastBytes && !staysWhole(entry, rules));
  }

  #summarize(entry: Entry): Summary {
    const { rules, fields } = this.#options;
    if (this.#detail === 'keys') return (entry.summary ??= new Summary(entry, this.#loader));
    return (entry.summary ??= new Summary(entry, this.#loader, {
      bytes: summarize(entry, rules),
      fields: fields.length === 0 ? undefined : fields.map((field) => field.of(entry) ?? ''),
    }));
  }

  #add(object: CachedObject): void {
    if (!(object instanceof Entry && this.#isEvictable(object))) return;
    this.#evictable.add(object);
    this.#count(object.sizeBytes);
  }

  #releaseAll(): void {
    this.cancelReservations();
    this.#evictable.clear();
    this.#count(-this.#evictableBytes);
  }

  #count(sizeBytes: number): void {
    this.#evictableBytes += sizeBytes;
    this.#options.budget.count(this, sizeBytes);
  }
}
