import { assert } from '../../base/assert.ts';
import { allocateBytes } from '../../base/bytes.ts';
import { IdList } from './id-list.ts';
import { MVCC_LIMITS as LIMITS } from './limits.ts';

/** Records where each owner's bytes are stored. */
export interface Places {
  /** Returns the number of the owner's slab, or 0 if it has none. */
  slab(owner: number): number;
  offset(owner: number): number;
  length(owner: number): number;
  place(owner: number, slab: number, offset: number, length: number): void;
}

/** Bytes that are loaded on demand. */
export interface StoredBytes {
  readonly sizeBytes: number;
  /** Loads the bytes if necessary. Throws if the disk read fails. */
  readonly bytes: Uint8Array;
  /** Releases the bytes. */
  drop(): void;
}

/** An append-only buffer. Views of it never change. */
class Slab {
  readonly number: number;
  readonly sizeBytes: number;
  readonly #content: Uint8Array | StoredBytes;
  used = 0;
  liveBytes = 0;
  /** Owners in insertion order. The list may include owners whose bytes have since moved. */
  readonly #owners: IdList;

  /** `full` describes a restored slab, all of whose bytes are used. */
  constructor(number: number, content: Uint8Array | StoredBytes, full?: Omit<SlabImage, 'number'>) {
    this.number = number;
    this.#content = content;
    this.sizeBytes = content instanceof Uint8Array ? content.length : content.sizeBytes;
    this.#owners = new IdList(full?.owners);
    if (full === undefined) return;
    this.used = this.sizeBytes;
    this.liveBytes = full.liveBytes;
  }

  get bytes(): Uint8Array {
    return this.#content instanceof Uint8Array ? this.#content : this.#content.bytes;
  }

  get owners(): Uint32Array {
    return this.#owners.all;
  }

  /** Assigns the next `length` bytes to `owner`. */
  add(owner: number, length: number): void {
    this.#owners.add(owner);
    this.used += length;
    this.liveBytes += length;
  }

  drop(): void {
    if (!(this.#content instanceof Uint8Array)) this.#content.drop();
  }
}

/** The metadata of a slab in a checkpoint. */
export interface SlabImage {
  readonly number: number;
  readonly liveBytes: number;
  readonly owners: Uint32Array;
}

/**
 * Packs many small byte sequences into a few large buffers. Space is never overwritten. Released bytes are counted as
 * dead, and above `maxDeadShare` the emptiest slabs are evacuated and dropped. A view that a caller still holds keeps
 * its slab alive.
 */
export class Slabs {
  readonly #places: Places;
  /** Indexed by slab number. */
  readonly #slabs: (Slab | undefined)[] = [undefined];
  /** The numbers of dropped slabs, available for reuse. */
  readonly #gone: number[] = [];
  #current: Slab | undefined;
  #usedBytes = 0;
  #liveBytes = 0;
  /** Evacuating starts when this many bytes are dead. */
  #reclaimAt: number = LIMITS.minSlabBytes;

  constructor(places: Places) {
    this.#places = places;
  }

  get liveBytes(): number {
    return this.#liveBytes;
  }

  /** Allocated bytes, including dead ones. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Allocates `length` bytes for `owner`. The caller writes them into the returned buffer at the owner's offset. */
  place(owner: number, length: number): Uint8Array {
    const slab = this.#slabFor(length);
    this.#places.place(owner, slab.number, slab.used, length);
    slab.add(owner, length);
    this.#usedBytes += length;
    this.#liveBytes += length;
    return slab.bytes;
  }

  /** Yields the metadata and bytes of each slab for a checkpoint. */
  *images(): Generator<{ readonly slab: SlabImage; readonly bytes: Uint8Array }> {
    for (const slab of this.#slabs) {
      if (slab === undefined || slab.liveBytes === 0) continue;
      const { number, liveBytes, owners, used } = slab;
      yield { slab: { number, liveBytes, owners }, bytes: slab.bytes.subarray(0, used) };
    }
  }

  /** Restores a slab, whose owners must already refer to it. Returns false if the image is invalid. */
  restore({ number, liveBytes, owners }: SlabImage, content: StoredBytes): boolean {
    if (number === 0 || number > LIMITS.maxSlabs || liveBytes > content.sizeBytes) return false;
    if (this.#slabs[number] !== undefined) return false;
    // Gaps in the numbering may be filled by slabs that are restored later.
    while (this.#slabs.length <= number) this.#slabs.push(undefined);
    this.#slabs[number] = new Slab(number, content, { liveBytes, owners });
    this.#usedBytes += content.sizeBytes;
    this.#liveBytes += liveBytes;
    return true;
  }

  /** Called after the last slab is restored. */
  endRestore(): void {
    for (const [number, slab] of this.#slabs.entries()) if (number > 0 && slab === undefined) this.#gone.push(number);
  }

  /** Returns a view of the owner's bytes that stays valid even after they are released or moved. */
  view(owner: number): Uint8Array {
    const offset = this.#places.offset(owner);
    return this.#slabOf(owner).bytes.subarray(offset, offset + this.#places.length(owner));
  }

  /** Releases the owner's bytes. */
  release(owner: number): void {
    const slab = this.#slabOf(owner);
    const length = this.#places.length(owner);
    this.#places.place(owner, 0, 0, 0);
    slab.liveBytes -= length;
    this.#liveBytes -= length;
    if (slab.liveBytes === 0 && slab !== this.#current) this.#drop(slab);
    if (this.#usedBytes - this.#liveBytes > this.#reclaimAt) this.#reclaim();
  }

  /** Frees all bytes, but keeps their counts. Any later access to an owner's bytes fails an assertion. */
  discard(): void {
    for (const slab of this.#slabs) slab?.drop();
    this.#slabs.fill(undefined);
    this.#current = undefined;
  }

  /** Asserts that the byte counts are correct and that no two owners overlap. */
  check(): void {
    let usedBytes = 0;
    let liveBytes = 0;
    for (const [number, slab] of this.#slabs.entries()) {
      if (slab === undefined) continue;
      assert(slab.number === number && !this.#gone.includes(number), 'a slab is stored under its number');
      assert(this.#liveBytesIn(slab) === slab.liveBytes, 'the live byte count of a slab is correct');
      usedBytes += slab.used;
      liveBytes += slab.liveBytes;
    }
    assert(usedBytes === this.#usedBytes, 'the used bytes of all slabs are counted');
    assert(liveBytes === this.#liveBytes, 'the live bytes of all slabs are counted');
  }

  #liveBytesIn(slab: Slab): number {
    const places = this.#places;
    const owners = [...new Set(slab.owners)].filter((owner) => places.slab(owner) === slab.number);
    owners.sort((a, b) => places.offset(a) - places.offset(b));
    let end = 0;
    let liveBytes = 0;
    for (const owner of owners) {
      assert(places.offset(owner) >= end, 'no two owners share bytes');
      end = places.offset(owner) + places.length(owner);
      liveBytes += places.length(owner);
    }
    assert(end <= slab.used && slab.used <= slab.sizeBytes, 'live bytes are within the used part of a slab');
    return liveBytes;
  }

  #slabOf(owner: number): Slab {
    const slab = this.#slabs[this.#places.slab(owner)];
    assert(slab !== undefined, 'the owner must have a slab');
    return slab;
  }

  #slabFor(length: number): Slab {
    if (length > LIMITS.ownSlabBytes) return this.#add(allocateBytes(length));
    const current = this.#current;
    if (current !== undefined && current.used + length <= current.sizeBytes) return current;
    const wanted = Math.min(LIMITS.maxSlabBytes, Math.max(LIMITS.minSlabBytes, this.#liveBytes >>> 3));
    this.#current = this.#add(allocateBytes(Math.max(wanted, length)));
    if (current !== undefined && current.liveBytes === 0) this.#drop(current);
    return this.#current;
  }

  #add(content: Uint8Array | StoredBytes): Slab {
    const slab = new Slab(this.#gone.pop() ?? this.#slabs.length, content);
    this.#slabs[slab.number] = slab;
    return slab;
  }

  #drop(slab: Slab): void {
    this.#slabs[slab.number] = undefined;
    this.#gone.push(slab.number);
    this.#usedBytes -= slab.used;
    slab.drop();
  }

  #reclaim(): void {
    const tolerated = LIMITS.minSlabBytes + Math.floor(this.#liveBytes * LIMITS.maxDeadShare);
    for (let i = 0; i < LIMITS.maxEvacuations && this.#usedBytes - this.#liveBytes > tolerated; i++) {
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
      if (slab === undefined || slab === this.#current || slab.liveBytes >= slab.used * share) continue;
      emptiest = slab;
      share = slab.liveBytes / slab.used;
    }
    return emptiest;
  }

  #evacuate(victim: Slab): void {
    const bytes = victim.bytes;
    const places = this.#places;
    for (const owner of victim.owners) {
      if (places.slab(owner) !== victim.number) continue;
      const from = places.offset(owner);
      const length = places.length(owner);
      this.#liveBytes -= length;
      victim.liveBytes -= length;
      const target = this.place(owner, length);
      target.set(bytes.subarray(from, from + length), places.offset(owner));
    }
    this.#drop(victim);
  }
}
