import { DistinctQueue } from './distinct-queue.ts';

/** Distinct items in groups that take turns. The items of one group keep the order in which they were added. */
export class FairQueue<T> {
  readonly #groupOf: (item: T) => string;
  /** No queue is empty, and `#turns` has exactly their groups. */
  readonly #queues = new Map<string, DistinctQueue<T>>();
  readonly #turns = new DistinctQueue<string>();

  constructor(groupOf: (item: T) => string) {
    this.#groupOf = groupOf;
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  has(item: T): boolean {
    return this.#queues.get(this.#groupOf(item))?.has(item) === true;
  }

  /** An item that is present keeps its place. */
  add(item: T): void {
    const group = this.#groupOf(item);
    const queue = this.#queues.get(group) ?? new DistinctQueue<T>();
    queue.add(item);
    this.#queues.set(group, queue);
    this.#turns.add(group);
  }

  /** Reports whether the item was present. */
  delete(item: T): boolean {
    const group = this.#groupOf(item);
    const wasPresent = this.#queues.get(group)?.delete(item) === true;
    this.#dropIfEmpty(group);
    return wasPresent;
  }

  clear(): void {
    this.#queues.clear();
    this.#turns.clear();
  }

  /** Removes and returns the first item of the next group that `accepts` allows. The groups before it miss a turn. */
  take(accepts: (group: string) => boolean): T | undefined {
    for (let left = this.#turns.size; left > 0; left--) {
      const group = this.#turns.take() ?? '';
      this.#turns.add(group);
      if (!accepts(group)) continue;
      const item = this.#queues.get(group)?.take();
      this.#dropIfEmpty(group);
      return item;
    }
    return undefined;
  }

  #dropIfEmpty(group: string): void {
    if (this.#queues.get(group)?.size !== 0) return;
    this.#queues.delete(group);
    this.#turns.delete(group);
  }
}
