import { Line } from './line.ts';

/** Distinct items in groups that take turns. The items of one group keep the order in which they were added. */
export class FairLine<T> {
  readonly #groupOf: (item: T) => string;
  /** No line is empty, and `#turns` has exactly their groups. */
  readonly #lines = new Map<string, Line<T>>();
  readonly #turns = new Line<string>();

  constructor(groupOf: (item: T) => string) {
    this.#groupOf = groupOf;
  }

  get isEmpty(): boolean {
    return this.#lines.size === 0;
  }

  has(item: T): boolean {
    return this.#lines.get(this.#groupOf(item))?.has(item) === true;
  }

  /** An item that is present keeps its place. */
  add(item: T): void {
    const group = this.#groupOf(item);
    const line = this.#lines.get(group) ?? new Line<T>();
    line.add(item);
    this.#lines.set(group, line);
    this.#turns.add(group);
  }

  /** Reports whether the item was present. */
  delete(item: T): boolean {
    const group = this.#groupOf(item);
    const wasPresent = this.#lines.get(group)?.delete(item) === true;
    this.#dropIfEmpty(group);
    return wasPresent;
  }

  clear(): void {
    this.#lines.clear();
    this.#turns.clear();
  }

  /** Removes and returns the first item of the next group that `accepts` allows. The groups before it miss a turn. */
  take(accepts: (group: string) => boolean): T | undefined {
    for (let left = this.#turns.size; left > 0; left--) {
      const group = this.#turns.take() ?? '';
      this.#turns.add(group);
      if (!accepts(group)) continue;
      const item = this.#lines.get(group)?.take();
      this.#dropIfEmpty(group);
      return item;
    }
    return undefined;
  }

  #dropIfEmpty(group: string): void {
    if (this.#lines.get(group)?.size !== 0) return;
    this.#lines.delete(group);
    this.#turns.delete(group);
  }
}
