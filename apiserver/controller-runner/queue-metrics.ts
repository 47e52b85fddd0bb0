import { Counter, Gauge, Histogram, type Metric, Registry as MetricsRegistry, type MetricValue } from 'prom-client';
import type { Clock } from '../../io/interfaces.ts';

const LABELS = ['name'] as const;
type Label = (typeof LABELS)[number];
/** Source: component-base/metrics/prometheus/workqueue, ExponentialBuckets(10e-9, 10, 10). */
const BUCKETS = [1e-8, 1e-7, 1e-6, 1e-5, 1e-4, 1e-3, 0.01, 0.1, 1, 10];

/** The samples of all queues of one process, by metric name. */
export type QueueSamples = Readonly<Record<string, readonly MetricValue<string>[]>>;

/** The metrics of the controllers' queues, with the names of client-go's workqueue. */
export class QueueMetrics {
  readonly #clock: Clock;
  readonly #own = new MetricsRegistry();
  #others: () => Promise<QueueSamples> = async () => ({});
  readonly #queues = new Map<string, QueueCounts>();
  readonly #adds: Counter<Label>;
  readonly #retries: Counter<Label>;
  readonly #waited: Histogram<Label>;
  readonly #worked: Histogram<Label>;

  constructor(registry: MetricsRegistry, clock: Clock) {
    this.#clock = clock;
    const shared = { labelNames: LABELS, registers: [this.#own] };
    this.#adds = new Counter({ ...shared, name: 'workqueue_adds_total', help: 'Keys added.' });
    this.#retries = new Counter({
      ...shared,
      name: 'workqueue_retries_total',
      help: 'Number of keys whose reconciliation failed.',
    });
    const histogram = { ...shared, buckets: BUCKETS };
    const waited = 'Time that keys spent in the queue.';
    const worked = 'Time that processing a key took.';
    this.#waited = new Histogram({ ...histogram, name: 'workqueue_queue_duration_seconds', help: waited });
    this.#worked = new Histogram({ ...histogram, name: 'workqueue_work_duration_seconds', help: worked });
    const queues = this.#queues;
    const gauge = (name: string, help: string, measure: (queue: QueueCounts) => number): void => {
      new Gauge({
        ...shared,
        name,
        help,
        collect() {
          for (const [queue, counts] of queues) this.set({ name: queue }, measure(counts));
        },
      });
    };
    gauge('workqueue_depth', 'Number of queued keys.', (queue) => queue.depth);
    gauge(
      'workqueue_unfinished_work_seconds',
      'Total time spent so far on the keys that are being processed.',
      (queue) => queue.runningSeconds.reduce((sum, seconds) => sum + seconds, 0),
    );
    gauge(
      'workqueue_longest_running_processor_seconds',
      'Longest time spent so far on a key that is being processed.',
      (queue) => Math.max(0, ...queue.runningSeconds),
    );
    for (const { name } of this.#own.getMetricsAsArray()) {
      const get = async (): Promise<unknown> => {
        const [own, others] = await Promise.all([this.#own.getSingleMetric(name)?.get(), this.#others()]);
        return { ...own, values: [...(own?.values ?? []), ...(others[name] ?? [])] };
      };
      // A registry needs only these two members, and prom-client has no type for a metric that is computed.
      registry.registerMetric({ name, get } as unknown as Metric);
    }
  }

  /** Returns the samples of the queues in this process. */
  async samples(): Promise<QueueSamples> {
    return Object.fromEntries((await this.#own.getMetricsAsJSON()).map(({ name, values }) => [name, values]));
  }

  /** Also exports the queues of another process. `samples` is called once for each metric of a scrape. */
  include(samples: () => Promise<QueueSamples>): void {
    this.#others = samples;
  }

  /** Returns the metrics of the queue `name`. A restarted controller continues with the same ones. */
  of(name: string): QueueCounts {
    let counts = this.#queues.get(name);
    if (counts === undefined) {
      this.#retries.inc({ name }, 0); // Export zero for a queue that has never retried.
      counts = new QueueCounts(this.#clock, {
        adds: this.#adds.labels(name),
        retries: this.#retries.labels(name),
        waited: this.#waited.labels(name),
        worked: this.#worked.labels(name),
      });
      this.#queues.set(name, counts);
    }
    return counts;
  }
}

interface Counted {
  readonly adds: Counter.Internal;
  readonly retries: Counter.Internal;
  readonly waited: Histogram.Internal<Label>;
  readonly worked: Histogram.Internal<Label>;
}

/** The metrics of one queue. */
export class QueueCounts {
  readonly #clock: Clock;
  readonly #to: Counted;
  readonly #waiting = new Map<string, number>();
  readonly #running = new Map<string, number>();

  constructor(clock: Clock, to: Counted) {
    this.#clock = clock;
    this.#to = to;
  }

  get depth(): number {
    return this.#waiting.size;
  }

  get runningSeconds(): readonly number[] {
    const now = this.#clock.nowMs();
    return [...this.#running.values()].map((since) => (now - since) / 1_000);
  }

  /** Records a newly queued key. */
  added(key: string): void {
    this.#to.adds.inc();
    this.#waiting.set(key, this.#clock.nowMs());
  }

  started(key: string): void {
    const now = this.#clock.nowMs();
    this.#to.waited.observe((now - (this.#waiting.get(key) ?? now)) / 1_000);
    this.#waiting.delete(key);
    this.#running.set(key, now);
  }

  ended(key: string, hasFailed: boolean): void {
    const now = this.#clock.nowMs();
    this.#to.worked.observe((now - (this.#running.get(key) ?? now)) / 1_000);
    this.#running.delete(key);
    if (hasFailed) this.#to.retries.inc();
  }

  /** Records that the queue is empty. */
  cleared(): void {
    this.#waiting.clear();
  }
}
