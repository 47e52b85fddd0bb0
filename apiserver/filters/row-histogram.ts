import type { Metric, Registry as MetricsRegistry } from 'prom-client';
import { Histogram } from '../../base/histogram.ts';

/** One combination of labels. */
export interface HistogramRow {
  observe(value: number): void;
}

/**
 * A histogram for per-request metrics. An observation adds two numbers, whereas prom-client looks up its row by labels
 * each time, which takes a microsecond or more. Samples are assembled when they are read.
 */
export class RowHistogram<Label extends string> {
  readonly #bounds: readonly number[];
  readonly #rows: { readonly labels: Readonly<Record<Label, string>>; readonly tally: Histogram }[] = [];

  constructor(
    registry: MetricsRegistry,
    { name, help, buckets }: { readonly name: string; readonly help: string; readonly buckets: readonly number[] },
  ) {
    this.#bounds = buckets;
    const about = { name, help, type: 'histogram', aggregator: 'sum' };
    const metric = { ...about, get: async () => ({ ...about, values: this.#samples(name) }) };
    // The registry needs only these parts of a metric.
    registry.registerMetric(metric as unknown as Metric);
  }

  /** Returns a new row for one combination of labels. The caller caches it. */
  row(labels: Readonly<Record<Label, string>>): HistogramRow {
    const same = this.#rows.find((row) =>
      Object.entries(labels).every(([key, value]) => row.labels[key as Label] === value),
    );
    if (same !== undefined) return same.tally;
    const tally = new Histogram(this.#bounds);
    this.#rows.push({ labels, tally });
    return tally;
  }

  #samples(name: string): readonly object[] {
    return this.#rows.flatMap(({ labels, tally }) => {
      const { buckets, sum, count } = tally.sample();
      // As with prom-client, a row with labels appears after its first observation.
      if (count === 0 && Object.keys(labels).length > 0) return [];
      return [
        ...buckets.map(({ le, count: value }) => ({ metricName: `${name}_bucket`, labels: { le, ...labels }, value })),
        { metricName: `${name}_sum`, labels, value: sum },
        { metricName: `${name}_count`, labels, value: count },
      ];
    });
  }
}
