import { OrderedMap } from './ordered-map.ts';

/** The end of an unbounded range. It is greater than every byte string. */
const NO_END = '\u0100';

/** A set of byte strings, stored as ranges. Overlapping ranges are merged, so a lookup takes O(log n). */
export class KeyRanges {
  /** Maps the start of each range to its exclusive end. Invariant: ranges neither overlap nor touch. */
  readonly #ends = new OrderedMap<string>();

  /** Adds [from, to). An undefined `to` means no upper bound, and an empty range adds nothing. */
  add(from: string, to: string | undefined): void {
    let start = from;
    let end = to ?? NO_END;
    if (start >= end) return;
    for (let other = this.#lastAtOrBefore(end); other !== undefined; other = this.#lastAtOrBefore(end)) {
      if (other.end < start) break;
      if (other.start < start) start = other.start;
      if (other.end > end) end = other.end;
      this.#ends.delete(other.start);
    }
    this.#ends.set(start, end);
  }

  addAll(other: KeyRanges): void {
    for (const cursor = other.#ends.cursor(''); cursor.valid; cursor.next()) this.add(cursor.key, cursor.value);
  }

  has(key: string): boolean {
    const range = this.#lastAtOrBefore(key);
    return range !== undefined && key < range.end;
  }

  /** Reports whether the set contains `from` and every key in [from, to). An undefined `to` means no upper bound. */
  covers(from: string, to: string | undefined): boolean {
    const range = this.#lastAtOrBefore(from);
    return range !== undefined && from < range.end && (to ?? NO_END) <= range.end;
  }

  #lastAtOrBefore(key: string): { readonly start: string; readonly end: string } | undefined {
    const rank = this.#ends.rank(`${key}\0`);
    if (rank === 0) return undefined;
    const cursor = this.#ends.cursorAt(rank - 1);
    return { start: cursor.key, end: cursor.value };
  }
}
