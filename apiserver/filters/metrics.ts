import { Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { Histogram } from '../../base/histogram.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { RequestInfo } from '../request.ts';
import type { UnderWay } from './in-flight.ts';
import { type RowOf, SERVER, type Shortcut, type Tally } from './metric-rows.ts';
import { ownerOf, resourceRows } from './resource-rows.ts';

const VERBS: Readonly<Record<string, string>> = { create: 'POST', update: 'PUT' };
const CONNECTIONS: ReadonlySet<string> = new Set(['attach', 'exec', 'log', 'portforward', 'proxy']);
const LABELS = ['verb', 'group', 'version', 'resource', 'subresource', 'scope', 'component'] as const;
/** Source: endpoints/metrics/metrics.go. */
export const DURATION_BUCKETS = [
  0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60,
] as const;
/** Source: authentication/request/x509/x509.go. From half an hour to a year. */
const EXPIRY_BUCKETS = [
  0, 1_800, 3_600, 7_200, 21_600, 43_200, 86_400, 172_800, 345_600, 604_800, 2_592_000, 7_776_000, 15_552_000,
  31_104_000,
];

interface Row {
  readonly total: Tally;
  readonly duration: Histogram;
  readonly indicator: Histogram;
  /** The response size histogram. Only reads have one. */
  readonly size: Histogram | undefined;
}

interface Measured {
  readonly seconds: number;
  readonly excusedSeconds: number;
  readonly isDryRun: boolean;
  readonly sizeBytes: number;
}

/** The metrics of requests, with kube-apiserver's names and labels. */
export class RequestMetrics {
  readonly #total: RowOf<(typeof LABELS)[number] | 'code' | 'dry_run', Tally>;
  readonly #duration: RowOf<(typeof LABELS)[number] | 'dry_run', Histogram>;
  readonly #indicator: RowOf<(typeof LABELS)[number], Histogram>;
  readonly #size: RowOf<(typeof LABELS)[number], Histogram>;
  readonly #deprecated: RowOf<'group' | 'version' | 'resource' | 'subresource' | 'removed_release', Tally>;
  readonly #expiry: Histogram;
  readonly #longRunning: RowOf<(typeof LABELS)[number], Tally>;
  readonly #watchEvents: RowOf<'group' | 'version' | 'resource', Tally>;
  readonly #terminated: RowOf<(typeof LABELS)[number] | 'code', Tally>;
  readonly #rows: Shortcut<Row>;
  readonly #watched = new WeakMap<object, Tally>();
  readonly registry: MetricsRegistry;

  constructor(
    registry: MetricsRegistry,
    options: {
      readonly catalog: Catalog;
      readonly inFlight: UnderWay;
      readonly objects: () => Iterable<readonly [string, number]>;
    },
  ) {
    const registers = [registry];
    this.registry = registry;
    const rows = resourceRows(registry, options.catalog);
    this.#rows = rows.shortcut();
    this.#total = rows.counter({
      name: 'apiserver_request_total',
      help: 'Requests answered.',
      labelNames: [...LABELS, 'code', 'dry_run'],
    });
    this.#duration = rows.histogram({
      name: 'apiserver_request_duration_seconds',
      help: 'Response latency of requests, excluding watches.',
      buckets: DURATION_BUCKETS,
    });
    this.#indicator = rows.histogram({
      name: 'apiserver_request_sli_duration_seconds',
      help: 'Response latency of requests, excluding watches, webhooks and queueing.',
      buckets: DURATION_BUCKETS.slice(2),
    });
    this.#size = rows.histogram({
      name: 'apiserver_response_sizes',
      help: 'Size of the responses to reads in bytes, before compression.',
      buckets: [1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9],
    });
    this.#deprecated = rows.gauge({
      name: 'apiserver_requested_deprecated_apis',
      help: 'Deprecated APIs that have been requested.',
      labelNames: ['group', 'version', 'resource', 'subresource', 'removed_release'],
    });
    this.#expiry = rows.histogram({
      name: 'apiserver_client_certificate_expiration_seconds',
      help: 'Remaining lifetime of the client certificates presented with requests.',
      buckets: EXPIRY_BUCKETS,
    })(SERVER, {});
    this.#longRunning = rows.gauge({
      name: 'apiserver_longrunning_requests',
      help: 'Number of active watches.',
      labelNames: LABELS,
    });
    this.#watchEvents = rows.counter({
      name: 'apiserver_watch_events_total',
      help: 'Events sent to watchers.',
      labelNames: ['group', 'version', 'resource'],
    });
    this.#terminated = rows.counter({
      name: 'apiserver_request_terminations_total',
      help: 'Number of requests rejected to protect the server.',
      labelNames: [...LABELS, 'code'],
    });
    new Gauge({
      name: 'apiserver_current_inflight_requests',
      help: 'Number of requests in flight, excluding watches.',
      labelNames: ['request_kind'],
      registers,
      collect() {
        this.set({ request_kind: 'readOnly' }, options.inFlight.reads);
        this.set({ request_kind: 'mutating' }, options.inFlight.writes);
      },
    });
    new Gauge({
      name: 'apiserver_storage_objects',
      help: 'Number of objects of each cached resource.',
      labelNames: ['resource'],
      registers,
      collect() {
        this.reset();
        for (const [resource, objects] of options.objects()) this.set({ resource }, objects);
      },
    });
  }

  answered(info: RequestInfo, code: number, { seconds, excusedSeconds, isDryRun, sizeBytes }: Measured): void {
    const row = this.#rowOf(info, code, isDryRun);
    row.size?.observe(sizeBytes);
    row.total.add();
    if (info.verb !== 'watch') {
      row.duration.observe(seconds);
      row.indicator.observe(seconds - excusedSeconds);
    }
    if (code === 429) this.#terminated(ownerOf(info), { ...labelsOf(info), code: '429' }).add();
  }

  /** Records the remaining lifetime of a request's client certificate. */
  certificate(seconds: number): void {
    this.#expiry.observe(seconds);
  }

  #rowOf(info: RequestInfo, code: number, dryRun: boolean): Row {
    const labels = labelsOf(info);
    const dry = dryRun ? 'All' : '';
    const owner = ownerOf(info);
    const key = `${labels.verb} ${labels.version} ${labels.resource} ${labels.subresource} ${labels.scope} ${code} ${dry}`;
    return this.#rows(owner, key, () => ({
      total: this.#total(owner, { ...labels, code: String(code), dry_run: dry }),
      duration: this.#duration(owner, { ...labels, dry_run: dry }),
      indicator: this.#indicator(owner, labels),
      size: labels.verb === 'GET' || labels.verb === 'LIST' ? this.#size(owner, labels) : undefined,
    }));
  }

  /** Records the start of a watch, and returns a function to call when it ends. */
  watching(info: RequestInfo): () => void {
    const row = this.#longRunning(ownerOf(info), labelsOf(info));
    row.add();
    return () => row.add(-1);
  }

  /** Records a request for a deprecated version, whose warning may name the release that removed it. */
  deprecated({ group, version, resource, subresource }: RequestInfo, warning: string): void {
    const removed = /unavailable in v(\d+\.\d+)/.exec(warning)?.[1] ?? '';
    const labels = { group, version, resource, subresource, removed_release: removed };
    this.#deprecated(ownerOf(labels), labels).value = 1;
  }

  watchEvents(
    place: { readonly group: string; readonly version: string; readonly plural: string },
    events: number,
  ): void {
    const { group, version, plural: resource } = place;
    let row = this.#watched.get(place);
    if (row === undefined)
      this.#watched.set(place, (row = this.#watchEvents(ownerOf({ group, resource }), { group, version, resource })));
    row.add(events);
  }
}

/**
 * Only values that the server knows become labels, because arbitrary client paths would make them grow without bound.
 */
function labelsOf(info: RequestInfo): Record<(typeof LABELS)[number], string> {
  const { group, version, resource, subresource } = info;
  const isOfOne = info.name !== '' || info.verb === 'create';
  const scope = isOfOne ? 'resource' : info.namespace !== '' ? 'namespace' : 'cluster';
  const verb = CONNECTIONS.has(subresource) ? 'CONNECT' : (VERBS[info.verb] ?? info.verb.toUpperCase());
  return {
    verb: KNOWN.has(verb) ? verb : 'OTHER',
    group,
    version,
    resource,
    subresource,
    scope: info.isResourceRequest ? scope : '',
    component: 'apiserver',
  };
}

const KNOWN: ReadonlySet<string> = new Set([
  'GET',
  'LIST',
  'WATCH',
  'POST',
  'PUT',
  'PATCH',
  'DELETE',
  'DELETECOLLECTION',
  'HEAD',
  'CONNECT',
]);
