import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { CACHE_LIMITS } from './limits.ts';
import { type ObjectsByPath, SortedObjects } from './sorted-objects.ts';
import type { Attribute, CachedObject, CacheEvent, Term } from './types.ts';

type Objects = SortedObjects<CachedObject>;
type Source = ObjectsByPath<CachedObject>;

const NO_OBJECTS: Objects = new SortedObjects();

/**
 * The indexes of one cache. An index is built by the first selector that would otherwise scan much of a large cache, and
 * is dropped when selectors no longer use it.
 */
export class Indexes {
  readonly #source: Source;
  readonly #clock: Clock;
  readonly #byId = new Map<string, Index>();

  constructor(source: Source, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
  }

  /** Returns the smallest known set that contains every object with all `terms`. */
  narrow(terms: readonly Term[]): Objects {
    let best: Objects = this.#source;
    for (const { attribute, value } of terms) {
      const index = this.#byId.get(attribute.id);
      if (index?.isComplete !== true) continue;
      index.usedMs = this.#clock.nowMs();
      const found = index.objectsWith(value);
      if (found.size < best.size) best = found;
    }
    return best;
  }

  /** Builds an index for one of `terms`, unless that would cost much more than scanning the paths below `prefix`. */
  async prepare(terms: readonly Term[], prefix: string): Promise<void> {
    const worthwhile = Math.max(CACHE_LIMITS.minIndexedObjects, this.#source.size / 4);
    if (terms.length === 0 || this.narrow(terms).count(prefix) < worthwhile) return;
    const labels = [...this.#byId.values()].filter(({ attribute }) => attribute.isLabel).length;
    for (const { attribute } of terms) {
      const known = this.#byId.get(attribute.id);
      if (known?.isComplete === false) return known.built;
      if (known !== undefined || (attribute.isLabel && labels >= CACHE_LIMITS.maxLabelIndexes)) continue;
      const index = new Index(attribute, this.#source, this.#clock);
      this.#byId.set(attribute.id, index);
      return index.built;
    }
  }

  /** Builds indexes for `attributes` in the background if the cache is large. They are never dropped. */
  maintain(attributes: readonly Attribute[]): void {
    if (this.#source.size < CACHE_LIMITS.largeObjects) return;
    for (const attribute of attributes) {
      const index = this.#byId.get(attribute.id) ?? new Index(attribute, this.#source, this.#clock);
      index.isPermanent = true;
      this.#byId.set(attribute.id, index);
    }
  }

  apply(event: CacheEvent): void {
    for (const [id, index] of this.#byId) {
      const isIdle = index.isComplete && this.#clock.nowMs() - index.usedMs > CACHE_LIMITS.idleIndexMs;
      if (isIdle && !index.isPermanent) this.#byId.delete(id);
      else index.apply(event);
    }
  }
}

/** The objects by their value of one attribute. It follows changes while it is being built. */
class Index {
  readonly attribute: Attribute;
  readonly built: Promise<void>;
  readonly #byValue = new Map<string, Objects>();
  isComplete = false;
  isPermanent = false;
  usedMs = 0;

  constructor(attribute: Attribute, source: Source, clock: Clock) {
    this.attribute = attribute;
    this.built = this.#build(source, clock);
  }

  objectsWith(value: string): Objects {
    return this.#byValue.get(value) ?? NO_OBJECTS;
  }

  apply({ type, object, previous }: CacheEvent): void {
    const before = previous && this.attribute.of(previous);
    const after = type === 'DELETED' ? undefined : this.attribute.of(object);
    if (before !== undefined && before !== after) {
      const objects = this.#byValue.get(before);
      objects?.delete(object.path);
      if (objects?.size === 0) this.#byValue.delete(before);
    }
    this.#add(object, after);
  }

  async #build(source: Source, clock: Clock): Promise<void> {
    await new Pacer(clock).each(source.scan(''), (object) => {
      // An object that changed in the meantime was indexed by its event.
      if (source.get(object.path) === object) this.#add(object, this.attribute.of(object));
    });
    this.isComplete = true;
    this.usedMs = clock.nowMs();
  }

  #add(object: CachedObject, value: string | undefined): void {
    if (value === undefined) return;
    let objects = this.#byValue.get(value);
    if (objects === undefined) this.#byValue.set(value, (objects = new SortedObjects()));
    objects.set(object);
  }
}
