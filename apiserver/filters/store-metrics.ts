import { Counter, Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { GroupResource } from '../errors.ts';
import { DURATION_BUCKETS } from './metrics.ts';
import { type HistogramRow, RowHistogram } from './row-histogram.ts';

const LABELS = ['operation', 'group', 'resource'] as const;

interface Row {
  readonly total: Counter.Internal;
  readonly errors: Counter.Internal;
  readonly duration: HistogramRow;
}

export interface StoreSize {
  readonly bytes: number;
  readonly clusterId: string;
}

/** The metrics of requests to the store, with kube-apiserver's names (storage/etcd3/metrics). */
export class StoreMetrics {
  readonly #total: Counter<(typeof LABELS)[number]>;
  readonly #errors: Counter<(typeof LABELS)[number]>;
  readonly #duration: RowHistogram<(typeof LABELS)[number]>;
  readonly #rows = new Map<string, Row>();

  /** `sizes` returns the database size of each store that is reachable. */
  constructor(registry: MetricsRegistry, sizes: () => Promise<readonly StoreSize[]>) {
    const shared = { labelNames: LABELS, registers: [registry] };
    this.#total = new Counter({ ...shared, name: 'etcd_requests_total', help: 'Number of requests to the store.' });
    this.#errors = new Counter({
      ...shared,
      name: 'etcd_request_errors_total',
      help: 'Number of failed requests to the store.',
    });
    this.#duration = new RowHistogram(registry, {
      name: 'etcd_request_duration_seconds',
      help: 'Latency of requests to the store.',
      buckets: DURATION_BUCKETS,
    });
    new Gauge({
      name: 'apiserver_storage_size_bytes',
      help: "Size of the store's database file.",
      labelNames: ['storage_cluster_id'],
      registers: [registry],
      async collect() {
        this.reset();
        for (const { clusterId, bytes } of await sizes()) this.set({ storage_cluster_id: clusterId }, bytes);
      },
    });
  }

  answered(operation: string, { group, resource }: GroupResource, seconds: number, hasFailed: boolean): void {
    const key = `${operation} ${group} ${resource}`;
    let row = this.#rows.get(key);
    if (row === undefined) {
      const labels = { operation, group, resource };
      row = {
        total: this.#total.labels(labels),
        errors: this.#errors.labels(labels),
        duration: this.#duration.row(labels),
      };
      this.#rows.set(key, row);
    }
    row.total.inc();
    row.duration.observe(seconds);
    if (hasFailed) row.errors.inc();
  }
}
