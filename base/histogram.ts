/** The state of a histogram, as Prometheus exposes it. */
export interface HistogramSample {
  /** For each upper bound, the number of values up to and including it. The last bound is `+Inf`. */
  readonly buckets: readonly { readonly le: number | '+Inf'; readonly count: number }[];
  readonly sum: number;
  readonly count: number;
}

/** Counts values in fixed buckets. An observation allocates nothing, so it can run for every request. */
export class Histogram {
  readonly #bounds: readonly number[];
  /** Not cumulative. The last element counts the values above all bounds. */
  readonly #counts: number[];
  #sum = 0;

  /** `bounds` are the buckets' upper bounds in ascending order. */
  constructor(bounds: readonly number[]) {
    this.#bounds = bounds;
    this.#counts = new Array<number>(bounds.length + 1).fill(0);
  }

  observe(value: number): void {
    const bounds = this.#bounds;
    let at = 0;
    while (at < bounds.length && value > (bounds[at] ?? 0)) at++;
    this.#counts[at] = (this.#counts[at] ?? 0) + 1;
    this.#sum += value;
  }

  sample(): HistogramSample {
    let count = 0;
    const buckets = this.#counts.map((own, i) => {
      count += own;
      return { le: this.#bounds[i] ?? ('+Inf' as const), count };
    });
    return { buckets, sum: this.#sum, count };
  }
}

/** Returns `count` bounds that double from `first`, as etcd's disk metrics have. */
export const doublingBounds = (first: number, count: number): readonly number[] =>
  Array.from({ length: count }, (_, i) => first * 2 ** i);
