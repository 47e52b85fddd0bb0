import type { Metric, Registry as MetricsRegistry } from 'prom-client';
import { Histogram } from '../../base/histogram.ts';
import { ownData, ownText } from '../../base/own-text.ts';

type Labels = Readonly<Record<string, string>>;

interface About<Label extends string> {
  readonly name: string;
  readonly help: string;
  readonly labelNames?: readonly Label[];
}

/** The value of a counter or a gauge. As with prom-client, it is exported once it has been changed. */
export class Tally {
  value: number | undefined;

  add(amount = 1): void {
    this.value = (this.value ?? 0) + amount;
  }
}

/** Returns a metric's row with these labels, and creates it if necessary. It is exported while `owner` exists. */
export type RowOf<Label extends string, Row> = (owner: string, labels: Readonly<Record<Label, string>>) => Row;

/** Returns what `create` returned for this owner and key, and calls it only once. */
export type Shortcut<T> = (owner: string, key: string, create: () => T) => T;

/** The owner of the rows that stay. */
export const SERVER = '';

/**
 * Metrics whose rows belong to objects that come and go, such as CRDs, webhooks and FlowSchemas. The rows of deleted
 * owners are removed before each scrape and whenever the number of owners has doubled, so no deletion has to be
 * reported, and a request that ends after it leaves nothing behind. Labels are copied.
 */
export class MetricRows {
  readonly #registry: MetricsRegistry;
  readonly #existing: () => Iterable<string>;
  /** By owner, then by metric or shortcut, then by key. */
  readonly #owners = new Map<string, Map<object, Map<string, unknown>>>();
  #pruneAt = 0;

  /** `existing` returns the names of the owners that exist now. */
  constructor(registry: MetricsRegistry, existing: () => Iterable<string> = () => []) {
    this.#registry = registry;
    this.#existing = existing;
  }

  counter<Label extends string>(about: About<Label>): RowOf<Label, Tally> {
    return this.#register({ ...about, type: 'counter' }, () => new Tally(), tallySamples);
  }

  gauge<Label extends string>(about: About<Label>): RowOf<Label, Tally> {
    return this.#register({ ...about, type: 'gauge' }, () => new Tally(), tallySamples);
  }

  histogram<Label extends string>(
    about: About<Label> & { readonly buckets: readonly number[] },
  ): RowOf<Label, Histogram> {
    const samples = (row: Histogram, labels: Labels) => histogramSamples(about.name, row, labels);
    return this.#register({ ...about, type: 'histogram' }, () => new Histogram(about.buckets), samples);
  }

  /** Returns a table that finds an owner's rows of several metrics with one lookup, which costs more than counting. */
  shortcut<T>(): Shortcut<T> {
    const find: Shortcut<T> = (owner, key, create) => {
      const known = this.#owners.get(owner)?.get(find)?.get(key) as T | undefined;
      if (known !== undefined) return known;
      const created = create();
      const tables = this.#owners.get(owner) ?? this.#add(owner);
      tables.set(find, (tables.get(find) ?? new Map()).set(ownText(key), created));
      return created;
    };
    return find;
  }

  #register<Label extends string, Row>(
    about: About<Label> & { readonly type: string },
    create: () => Row,
    samples: (row: Row, labels: Labels) => readonly object[],
  ): RowOf<Label, Row> {
    type Labeled = { readonly labels: Labels; readonly row: Row };
    const find = this.shortcut<Labeled>();
    const { name, help, type } = about;
    const get = async (): Promise<object> => {
      this.#prune();
      const rows = [...this.#owners.values()].flatMap((tables) => [...(tables.get(find)?.values() ?? [])] as Labeled[]);
      return { name, help, type, aggregator: 'sum', values: rows.flatMap(({ row, labels }) => samples(row, labels)) };
    };
    // The registry needs only these parts of a metric.
    this.#registry.registerMetric({ ...about, get } as unknown as Metric);
    return (owner, labels: Labels) =>
      find(owner, Object.values(labels).join('\n'), () => ({ labels: ownData(labels), row: create() })).row;
  }

  #add(owner: string): Map<object, Map<string, unknown>> {
    if (this.#owners.size > this.#pruneAt) this.#prune();
    const tables = new Map<object, Map<string, unknown>>();
    this.#owners.set(ownText(owner), tables);
    return tables;
  }

  #prune(): void {
    if (this.#owners.size === 0) return;
    const existing = new Set(this.#existing()).add(SERVER);
    for (const owner of this.#owners.keys()) if (!existing.has(owner)) this.#owners.delete(owner);
    this.#pruneAt = 2 * existing.size;
  }
}

const tallySamples = ({ value }: Tally, labels: Labels): readonly object[] =>
  value === undefined ? [] : [{ labels, value }];

function histogramSamples(name: string, row: Histogram, labels: Labels): readonly object[] {
  const { buckets, sum, count } = row.sample();
  // As with prom-client, a row with labels appears after its first observation.
  if (count === 0 && Object.keys(labels).length > 0) return [];
  return [
    ...buckets.map(({ le, count: value }) => ({ metricName: `${name}_bucket`, labels: { le, ...labels }, value })),
    { metricName: `${name}_sum`, labels, value: sum },
    { metricName: `${name}_count`, labels, value: count },
  ];
}
