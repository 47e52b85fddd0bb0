import { Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { Histogram } from '../../base/histogram.ts';
import type { GroupResource } from '../errors.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { RowOf, Shortcut, Tally } from './metric-rows.ts';
import { DURATION_BUCKETS } from './metrics.ts';
import { ownerOf, resourceRows } from './resource-rows.ts';

const LABELS = ['operation', 'group', 'resource'] as const;

interface Row {
  readonly total: Tally;
  readonly errors: Tally;
  readonly duration: Histogram;
}

export interface StoreSize {
  readonly bytes: number;
  readonly clusterId: string;
}

/** The metrics of requests to the store, with kube-apiserver's names (storage/etcd3/metrics). */
export class StoreMetrics {
  readonly #total: RowOf<(typeof LABELS)[number], Tally>;
  readonly #errors: RowOf<(typeof LABELS)[number], Tally>;
  readonly #duration: RowOf<(typeof LABELS)[number], Histogram>;
  readonly #rows: Shortcut<Row>;

  /** `sizes` returns the database size of each store that is reachable. */
  constructor(registry: MetricsRegistry, catalog: Catalog, sizes: () => Promise<readonly StoreSize[]>) {
    const shared = { labelNames: LABELS };
    const rows = resourceRows(registry, catalog);
    this.#rows = rows.shortcut();
    this.#total = rows.counter({ ...shared, name: 'etcd_requests_total', help: 'Number of requests to the store.' });
    this.#errors = rows.counter({
      ...shared,
      name: 'etcd_request_errors_total',
      help: 'Number of failed requests to the store.',
    });
    this.#duration = rows.histogram({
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
    const labels = { operation, group, resource };
    const owner = ownerOf(labels);
    const row = this.#rows(owner, `${operation} ${resource}`, () => ({
      total: this.#total(owner, labels),
      errors: this.#errors(owner, labels),
      duration: this.#duration(owner, labels),
    }));
    row.total.add();
    row.duration.observe(seconds);
    if (hasFailed) row.errors.add();
  }
}
