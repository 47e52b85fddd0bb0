import { assert } from '../../base/assert.ts';
import { allocateBytes } from '../../base/bytes.ts';
import { IdList } from './id-list.ts';
import { MVCC_LIMITS as LIMITS } from './limits.ts';

/** The slab number of an owner whose bytes are only in the backend. */
export const NOT_CACHED = 0xffff_ffff;

/** Records where each owner's bytes are stored. */
export interface Places {
  /** Returns the number of the owner's slab, NOT_CACHED, or 0 if it has no bytes. */
  slab(owner: number): number;
  offset(owner: number): number;
  length(owner: number): number;
  place(owner: number, slab: number, offset: number, length: number): void;
}

/** An append-only buffer. Views of it never change. */
class Slab {
  readonly number: number;
  readonly bytes: Uint8Array;
  used = 0;
  liveBytes = 0;
  /** Owners in insertion order. The list may include owners whose bytes have since moved. */
  readonly owners = new IdList();

  constructor(number: number, sizeBytes: number) {
    this.number = number;
    this.bytes = allocateBytes(sizeBytes);
  }
}

/**
 * Where bytes come from. Each origin fills its own slabs, because the events of recent writes keep theirs in memory, and
 * must not keep everything that was read meanwhile too.
 */
type Origin = 'written' | 'loaded';

/**
 * The cache of values. It packs many small byte sequences into a few large buffers, and never overwrites space. Released
 * bytes are counted as dead, and above `maxDeadShare` the emptiest slabs are evacuated and dropped. Above the limit,
 * `evict` drops the oldest slabs. A view that a caller still holds keeps its slab alive.
 */
export class Slabs {
  readonly #places: Places;
  /** Indexed by slab number. */
  readonly #slabs: (Slab | undefined)[] = [undefined];
  /** The same slabs, oldest first. */
  readonly #byAge = new Set<Slab>();
  /** The numbers of dropped slabs, available for reuse. */
  readonly #gone: number[] = [];
  readonly #current: Record<Origin, Slab | undefined> = { written: undefined, loaded: undefined };
  #usedBytes = 0;
  #liveBytes = 0;
  #uncachedBytes = 0;
  /** Evacuating starts when this many bytes are dead. */
  #reclaimAt: number = LIMITS.minSlabBytes;
  #limitBytes = Number.POSITIVE_INFINITY;

  constructor(places: Places) {
    this.#places = places;
  }

  /** The bytes of all owners, cached or not. It does not depend on the limit. */
  get liveBytes(): number {
    return this.#liveBytes + this.#uncachedBytes;
  }

  /** The part of `liveBytes` that is only in the backend. */
  get uncachedBytes(): number {
    return this.#uncachedBytes;
  }

  /** Allocated bytes, including dead ones. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** The bound on `usedBytes` that `evict` restores. */
  get limitBytes(): number {
    return this.#limitBytes;
  }

  /** Sets the limit, and evicts what exceeds it. */
  limit(limitBytes: number): void {
    this.#limitBytes = limitBytes;
    this.evict();
  }

  /** Allocates `length` bytes for `owner`. The caller writes them into the returned buffer at the owner's offset. */
  place(owner: number, length: number, origin: Origin = 'written'): Uint8Array {
    const slab = this.#slabFor(length, origin);
    this.#places.place(owner, slab.number, slab.used, length);
    slab.owners.add(owner);
    slab.used += length;
    slab.liveBytes += length;
    this.#usedBytes += length;
    this.#liveBytes += length;
    return slab.bytes;
  }

  /** Records that `owner`, which has no bytes here, has `length` bytes in the backend. */
  placeUncached(owner: number, length: number): void {
    this.#places.place(owner, NOT_CACHED, 0, length);
    this.#uncachedBytes += length;
  }

  /** Caches a copy of an uncached owner's bytes. */
  load(owner: number, bytes: Uint8Array): void {
    assert(bytes.length === this.#places.length(owner), 'a loaded value has the size that the index records');
    this.#uncachedBytes -= bytes.length;
    this.place(owner, bytes.length, 'loaded').set(bytes, this.#places.offset(owner));
  }

  isCached(owner: number): boolean {
    return this.#places.slab(owner) !== NOT_CACHED;
  }

  /** Returns a view of a cached owner's bytes that stays valid even after they are released, moved or evicted. */
  view(owner: number): Uint8Array {
    const offset = this.#places.offset(owner);
    return this.#slabOf(owner).bytes.subarray(offset, offset + this.#places.length(owner));
  }

  /** Releases the owner's bytes. */
  release(owner: number): void {
    const slab = this.isCached(owner) ? this.#slabOf(owner) : undefined;
    const length = this.#places.length(owner);
    this.#places.place(owner, 0, 0, 0);
    if (slab === undefined) {
      this.#uncachedBytes -= length;
      return;
    }
    slab.liveBytes -= length;
    this.#liveBytes -= length;
    if (slab.liveBytes === 0 && !this.#isCurrent(slab)) this.#drop(slab);
    if (this.#usedBytes - this.#liveBytes > this.#reclaimAt) this.#reclaim(LIMITS.maxEvacuations);
  }

  /** Runs work that releases `count` owners. It evacuates only afterwards, so that it copies none of their bytes. */
  releasing(count: number, work: () => void): void {
    const reclaimAt = this.#reclaimAt;
    this.#reclaimAt = Number.POSITIVE_INFINITY;
    work();
    this.#reclaimAt = reclaimAt;
    if (this.#usedBytes - this.#liveBytes > reclaimAt) this.#reclaim(count * LIMITS.maxEvacuations);
  }

  /** Drops the oldest slabs until the rest is within the limit. Nothing else removes a live value from the cache. */
  evict(): void {
    if (this.#usedBytes <= this.limitBytes) return;
    const places = this.#places;
    for (const slab of this.#byAge) {
      for (const owner of slab.owners.all)
        if (places.slab(owner) === slab.number) this.placeUncached(owner, places.length(owner));
      this.#liveBytes -= slab.liveBytes;
      this.#drop(slab);
      if (this.#usedBytes <= this.limitBytes) return;
    }
  }

  /** Asserts that the byte counts are correct and that no two owners overlap. */
  check(): void {
    let usedBytes = 0;
    let liveBytes = 0;
    for (const slab of this.#byAge) {
      assert(
        this.#slabs[slab.number] === slab && !this.#gone.includes(slab.number),
        'a slab is stored under its number',
      );
      assert(this.#liveBytesIn(slab) === slab.liveBytes, 'the live byte count of a slab is correct');
      usedBytes += slab.used;
      liveBytes += slab.liveBytes;
    }
    assert(usedBytes === this.#usedBytes, 'the used bytes of all slabs are counted');
    assert(liveBytes === this.#liveBytes, 'the live bytes of all slabs are counted');
  }

  #liveBytesIn(slab: Slab): number {
    const places = this.#places;
    const owners = [...new Set(slab.owners.all)].filter((owner) => places.slab(owner) === slab.number);
    owners.sort((a, b) => places.offset(a) - places.offset(b));
    let end = 0;
    let liveBytes = 0;
    for (const owner of owners) {
      assert(places.offset(owner) >= end, 'no two owners share bytes');
      end = places.offset(owner) + places.length(owner);
      liveBytes += places.length(owner);
    }
    assert(end <= slab.used && slab.used <= slab.bytes.length, 'live bytes are within the used part of a slab');
    return liveBytes;
  }

  #slabOf(owner: number): Slab {
    const slab = this.#slabs[this.#places.slab(owner)];
    assert(slab !== undefined, 'the owner must have a slab');
    return slab;
  }

  #isCurrent(slab: Slab): boolean {
    return slab === this.#current.written || slab === this.#current.loaded;
  }

  #slabFor(length: number, origin: Origin): Slab {
    if (length > LIMITS.ownSlabBytes) return this.#add(length);
    const current = this.#current[origin];
    if (current !== undefined && current.used + length <= current.bytes.length) return current;
    const usual = Math.min(LIMITS.maxSlabBytes, Math.max(LIMITS.minSlabBytes, this.#liveBytes / 8));
    const next = this.#add(Math.max(Math.floor(Math.min(usual, this.limitBytes / LIMITS.minSlabs)), length));
    this.#current[origin] = next;
    if (current !== undefined && current.liveBytes === 0) this.#drop(current);
    return next;
  }

  #add(sizeBytes: number): Slab {
    const slab = new Slab(this.#gone.pop() ?? this.#slabs.length, sizeBytes);
    this.#slabs[slab.number] = slab;
    this.#byAge.add(slab);
    return slab;
  }

  #drop(slab: Slab): void {
    this.#slabs[slab.number] = undefined;
    this.#byAge.delete(slab);
    this.#gone.push(slab.number);
    this.#usedBytes -= slab.used;
    if (slab === this.#current.written) this.#current.written = undefined;
    if (slab === this.#current.loaded) this.#current.loaded = undefined;
  }

  #reclaim(maxEvacuations: number): void {
    const tolerated = LIMITS.minSlabBytes + Math.floor(this.#liveBytes * LIMITS.maxDeadShare);
    for (let i = 0; i < maxEvacuations && this.#usedBytes - this.#liveBytes > tolerated; i++) {
      const victim = this.#emptiest();
      if (victim === undefined) break;
      this.#evacuate(victim);
    }
    // Raise the threshold, so that this does not run on every release.
    const dead = this.#usedBytes - this.#liveBytes;
    this.#reclaimAt = Math.max(tolerated, dead) + LIMITS.minSlabBytes;
  }

  #emptiest(): Slab | undefined {
    let emptiest: Slab | undefined;
    let share = 1;
    for (const slab of this.#slabs) {
      if (slab === undefined || slab.liveBytes >= slab.used * share || this.#isCurrent(slab)) continue;
      emptiest = slab;
      share = slab.liveBytes / slab.used;
    }
    return emptiest;
  }

  #evacuate(victim: Slab): void {
    const places = this.#places;
    for (const owner of victim.owners.all) {
      if (places.slab(owner) !== victim.number) continue;
      const from = places.offset(owner);
      const length = places.length(owner);
      this.#liveBytes -= length;
      victim.liveBytes -= length;
      const target = this.place(owner, length);
      target.set(victim.bytes.subarray(from, from + length), places.offset(owner));
    }
    this.#drop(victim);
  }
}
