import { BoundedMap } from '../../base/bounded-map.ts';
import { DistinctQueue } from '../../base/distinct-queue.ts';
import { ANCHOR_TABLE_BYTES, DeltaEncoder, MAX_DELTA_BYTES } from './delta.ts';
import type { Entry } from './entry.ts';
import { CACHE_LIMITS } from './limits.ts';

/** The limits that decide which objects are packed. The simulator lowers them, because its caches are small. */
export type PackingLimits = Readonly<Record<'wholeBytes' | 'minPackedBytes' | 'maxDeltaShare', number>>;

/**
 * Shrinks a large cache. The objects that were written last stay whole. Each older one is packed: it keeps only its
 * differences from a sibling, such as another Pod of its ReplicaSet.
 */
export class Packer {
  readonly #recent = new DistinctQueue<Entry>();
  #recentBytes = 0;
  /** By the path of the siblings without its last word. */
  readonly #encoders = new BoundedMap<DeltaEncoder>(CACHE_LIMITS.models * 2 * ANCHOR_TABLE_BYTES);
  readonly #limits: PackingLimits;

  constructor(limits: PackingLimits = CACHE_LIMITS) {
    this.#limits = limits;
  }

  /** Takes an object that has entered the cache. */
  add(entry: Entry): void {
    const { sizeBytes } = entry;
    if (entry.isPacked || sizeBytes < this.#limits.minPackedBytes || sizeBytes > MAX_DELTA_BYTES) return;
    this.#recent.add(entry);
    this.#recentBytes += sizeBytes;
    while (this.#recentBytes > this.#limits.wholeBytes) {
      const oldest = this.#recent.take() as Entry;
      this.#recentBytes -= oldest.sizeBytes;
      this.#pack(oldest);
    }
  }

  /** Forgets an object that was replaced or deleted. */
  remove(entry: Entry): void {
    if (this.#recent.delete(entry)) this.#recentBytes -= entry.sizeBytes;
    else if (!entry.isPacked && this.#encoders.get(familyOf(entry))?.model === entry.bytes)
      this.#encoders.delete(familyOf(entry));
  }

  /** An object that resembles no earlier one stays whole, and becomes the model of its siblings. */
  #pack(entry: Entry): void {
    const { bytes } = entry;
    const family = familyOf(entry);
    const encoder = this.#encoders.get(family);
    const maxBytes = bytes.length * this.#limits.maxDeltaShare;
    // A packed object keeps its model in memory, also when that has been deleted.
    const delta = encoder && encoder.model.length <= bytes.length + maxBytes ? encoder.encode(bytes) : undefined;
    if (encoder !== undefined && delta !== undefined && delta.length <= maxBytes) entry.pack(encoder.model, delta);
    else this.#encoders.adopt(family, new DeltaEncoder(bytes), bytes.length + ANCHOR_TABLE_BYTES);
  }
}

const familyOf = ({ namespace, name }: Entry): string => `${namespace}/${name.slice(0, name.lastIndexOf('-') + 1)}`;
