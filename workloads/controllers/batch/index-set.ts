type Interval = [first: number, last: number];

/** A set of completion indexes. The cost of its methods depends on the number of intervals, never on their lengths. */
export class IndexSet {
  /** In ascending order, with gaps between them. */
  readonly #intervals: Interval[] = [];

  private constructor(intervals: readonly Interval[]) {
    for (const [first, last] of intervals.filter(([a, b]) => a >= 0 && a <= b).sort(([a], [b]) => a - b)) {
      const previous = this.#intervals.at(-1);
      if (previous === undefined || previous[1] + 1 < first) this.#intervals.push([first, last]);
      else previous[1] = Math.max(previous[1], last);
    }
  }

  /** Reads the form `1,3-5`. Invalid parts are skipped. */
  static parse(text = ''): IndexSet {
    const parts = text.split(',').filter((part) => part !== '');
    return new IndexSet(
      parts.map((part) => part.split('-').map(Number)).map(([first = 0, last = first]) => [first, last]),
    );
  }

  get size(): number {
    return this.#intervals.reduce((sum, [first, last]) => sum + last - first + 1, 0);
  }

  has(index: number): boolean {
    let low = 0;
    let high = this.#intervals.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const [first = 0, last = 0] = this.#intervals[middle] ?? [];
      if (index < first) high = middle;
      else if (index > last) low = middle + 1;
      else return true;
    }
    return false;
  }

  /** Returns the set with further indexes. Negative ones are skipped. */
  with(indexes: Iterable<number>): IndexSet {
    return new IndexSet([...this.#intervals, ...[...indexes].map((index): Interval => [index, index])]);
  }

  /** Returns the indexes that are less than `end`. */
  below(end: number): IndexSet {
    return new IndexSet(this.#intervals.map(([first, last]) => [first, Math.min(last, end - 1)]));
  }

  countCommon(other: IndexSet): number {
    return this.size + other.size - new IndexSet([...this.#intervals, ...other.#intervals]).size;
  }

  /** Returns the lowest `count` indexes that are not in the set. */
  firstMissing(count: number): readonly number[] {
    const missing: number[] = [];
    let index = 0;
    for (const [first, last] of this.#intervals) {
      while (index < first && missing.length < count) missing.push(index++);
      index = last + 1;
    }
    while (missing.length < count) missing.push(index++);
    return missing;
  }

  toString(): string {
    return this.#intervals
      .map(([first, last]) => (first === last ? first : `${first}${last === first + 1 ? ',' : '-'}${last}`))
      .join(',');
  }
}
