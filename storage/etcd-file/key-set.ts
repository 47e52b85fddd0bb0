const FIRST_SLOTS = 1 << 12;

/**
 * Counts the keys that exist after a sequence of puts and deletes, using 63-bit fingerprints: 8 bytes per slot in a
 * table at most half full, regardless of key length. Colliding keys count as one (a one-in-a-million chance at 4
 * million keys).
 */
export class KeySet {
  /** Two words per slot: a non-zero fingerprint whose lowest bit records whether the key exists. */
  #slots = new Int32Array(2 * FIRST_SLOTS);
  #used = 0;
  #live = 0;

  get size(): number {
    return this.#live;
  }

  put(key: Uint8Array): void {
    this.#set(key, 1);
  }

  delete(key: Uint8Array): void {
    this.#set(key, 0);
  }

  #set(key: Uint8Array, exists: 0 | 1): void {
    const high = hashOf(key, 0x9e3779b1) || 1;
    const low = hashOf(key, 0x85ebca6b) & ~1;
    const at = this.#find(high, low);
    const before = (this.#slots[at + 1] ?? 0) & 1;
    if (this.#slots[at] === 0) this.#used++;
    this.#slots[at] = high;
    this.#slots[at + 1] = low | exists;
    this.#live += exists - before;
    if (2 * this.#used > this.#slots.length / 2) this.#grow();
  }

  /** Returns the slot of the fingerprint, or the free slot where it belongs. */
  #find(high: number, low: number): number {
    const mask = this.#slots.length / 2 - 1;
    let slot = high & mask;
    for (;;) {
      const at = 2 * slot;
      if (this.#slots[at] === 0) return at;
      if (this.#slots[at] === high && ((this.#slots[at + 1] ?? 0) & ~1) === low) return at;
      slot = (slot + 1) & mask;
    }
  }

  #grow(): void {
    const former = this.#slots;
    this.#slots = new Int32Array(2 * former.length);
    for (let i = 0; i < former.length; i += 2) {
      const high = former[i] ?? 0;
      const low = former[i + 1] ?? 0;
      if (high === 0) continue;
      const at = this.#find(high, low & ~1);
      this.#slots[at] = high;
      this.#slots[at + 1] = low;
    }
  }
}

/** Returns a hash of 32 bits. Different odd multipliers give independent hashes. */
function hashOf(key: Uint8Array, multiplier: number): number {
  let hash = key.length;
  for (let i = 0; i < key.length; i++) {
    hash = Math.imul(hash ^ (key[i] as number), multiplier);
    hash ^= hash >>> 15;
  }
  return hash;
}
