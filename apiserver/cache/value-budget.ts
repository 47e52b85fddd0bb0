/** A cache as its budget sees it. */
export interface ValueHolder {
  /** The size of the objects that it could evict. */
  readonly evictableBytes: number;
  evictOldest(): void;
}

/**
 * The memory for the whole objects of one process's caches. The largest cache evicts first, so a bulky resource does not
 * displace the small ones.
 */
export class ValueBudget {
  readonly #maxBytes: number;
  readonly #holders = new Set<ValueHolder>();
  #usedBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Called when a holder has taken or released memory. */
  count(holder: ValueHolder, sizeBytes: number): void {
    this.#usedBytes += sizeBytes;
    if (holder.evictableBytes === 0) this.#holders.delete(holder);
    else this.#holders.add(holder);
  }

  /** Evicts from holders that have more than `spareBytes` until `sizeBytes` are free. Reports whether they are. */
  free(sizeBytes: number, spareBytes = 0): boolean {
    while (this.#usedBytes + sizeBytes > this.#maxBytes) {
      let largest: ValueHolder | undefined;
      for (const holder of this.#holders)
        if (holder.evictableBytes > (largest?.evictableBytes ?? spareBytes)) largest = holder;
      if (largest === undefined) return false;
      largest.evictOldest();
    }
    return true;
  }
}
