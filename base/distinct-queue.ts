/** Distinct items in the order in which they were added. Adding, deleting and taking cost constant time on average. */
export class DistinctQueue<T> {
  readonly #items = new Set<T>();
  /**
   * A new iterator would pass the places of all taken items again, so one is reused. While it is idle, it retains every
   * table that the set has outgrown, with the items in them, so it is dropped after many additions.
   */
  #front: Iterator<T, undefined> | undefined;
  #additions = 0;

  get size(): number {
    return this.#items.size;
  }

  has(item: T): boolean {
    return this.#items.has(item);
  }

  /** An item that is present keeps its place. */
  add(item: T): void {
    if (++this.#additions > this.#items.size) this.#front = undefined;
    this.#items.add(item);
  }

  /** Reports whether the item was present. */
  delete(item: T): boolean {
    return this.#items.delete(item);
  }

  clear(): void {
    this.#items.clear();
    this.#front = undefined;
  }

  /** Removes and returns the first item. */
  take(): T | undefined {
    if (this.#items.size === 0) return undefined;
    this.#front ??= this.#items.values();
    this.#additions = 0;
    const item = this.#front.next().value as T;
    this.#items.delete(item);
    return item;
  }
}
