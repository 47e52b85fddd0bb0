/** An item that records its position in a heap. It is in at most one heap at a time, and has -1 outside of it. */
export interface HeapItem {
  heapIndex: number;
}

/** A binary heap in which any item can be moved or deleted in O(log n). */
export class Heap<T extends HeapItem> {
  readonly #items: T[] = [];
  readonly #isBefore: (a: T, b: T) => boolean;

  constructor(isBefore: (a: T, b: T) => boolean) {
    this.#isBefore = isBefore;
  }

  get size(): number {
    return this.#items.length;
  }

  get first(): T | undefined {
    return this.#items[0];
  }

  /** Adds an item, or moves one whose order has changed. */
  place(item: T): void {
    this.#settle(item, item.heapIndex < 0 ? this.#items.push(item) - 1 : item.heapIndex);
  }

  /** Does nothing if the item is in no heap. */
  delete(item: T): void {
    const index = item.heapIndex;
    if (index < 0) return;
    item.heapIndex = -1;
    const last = this.#items.pop() as T;
    if (last !== item) this.#settle(last, index);
  }

  /** Returns the first item that `accepts` allows. Each item that it rejects costs O(log n). */
  find(accepts: (item: T) => boolean): T | undefined {
    let { first } = this;
    if (first === undefined || accepts(first)) return first;
    const rejected: T[] = [];
    do {
      rejected.push(first);
      this.delete(first);
      ({ first } = this);
    } while (first !== undefined && !accepts(first));
    for (const item of rejected) this.place(item);
    return first;
  }

  /** Moves an item from a vacant position up or down to where it belongs. */
  #settle(item: T, from: number): void {
    const items = this.#items;
    let index = from;
    while (index > 0 && this.#isBefore(item, items[(index - 1) >> 1] as T)) index = this.#fill(index, (index - 1) >> 1);
    for (let child = 2 * index + 1; index >= from && child < items.length; child = 2 * index + 1) {
      if (child + 1 < items.length && this.#isBefore(items[child + 1] as T, items[child] as T)) child++;
      if (!this.#isBefore(items[child] as T, item)) break;
      index = this.#fill(index, child);
    }
    items[index] = item;
    item.heapIndex = index;
  }

  /** Fills a vacant position from another one, and returns that. */
  #fill(vacant: number, source: number): number {
    const item = this.#items[source] as T;
    this.#items[vacant] = item;
    item.heapIndex = vacant;
    return source;
  }
}
