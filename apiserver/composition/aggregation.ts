import { Gauge, type Registry as MetricsRegistry } from 'prom-client';
import { RouteMonitor } from '../admission/extensions/route-monitor.ts';
import { isAvailable, RemoteApis } from '../aggregation/remote-apis.ts';
import { RemoteClient } from '../aggregation/remote-client.ts';
import type { ClusterObjects } from '../api/cluster-objects.ts';
import { MetricRows } from '../filters/metric-rows.ts';
import { clusterObjects } from '../lookup.ts';
import type { ServerSettings } from './options.ts';
import type { Storage } from './storage.ts';

/** The API servers behind this one. */
export interface Aggregation {
  readonly apis: RemoteApis;
  readonly client: RemoteClient;
  readonly objects: ClusterObjects;
  readonly routes: RouteMonitor;
}

export function buildAggregation(
  { catalog, registry }: Storage,
  { clock, proxyClient, extension }: ServerSettings,
  onError: (what: string, error: unknown) => void,
): Aggregation {
  const objects: ClusterObjects = {
    ...clusterObjects(catalog, registry),
    simulation: extension?.simulation,
    onCallFailure: (service) => routes.suspect(service),
  };
  const routes = new RouteMonitor(objects, clock);
  const client = new RemoteClient(objects, proxyClient);
  return { apis: new RemoteApis(client, clock, onError), client, objects, routes };
}

/** Registers the metrics of the availability of aggregated APIs. */
export function exportAvailability(registry: MetricsRegistry, { apis, routes }: Aggregation): void {
  new Gauge({
    name: 'keelson_apiserver_unreachable_services',
    help: 'Services of webhooks and aggregated APIs whose ready Pods this server cannot reach.',
    registers: [registry],
    collect() {
      this.set(routes.missing.length);
    },
  });
  new Gauge({
    name: 'aggregator_unavailable_apiservice',
    help: 'Whether an APIService is unavailable.',
    labelNames: ['name'],
    registers: [registry],
    collect() {
      this.reset();
      for (const [name, api] of apis.all) this.set({ name }, Number(!isAvailable(api)));
    },
  });
  const total = new MetricRows(registry, () => apis.all.keys()).counter({
    name: 'aggregator_unavailable_apiservice_total',
    help: 'Times that an APIService became unavailable.',
    labelNames: ['name', 'reason'],
  });
  apis.onUnavailable = (name, reason) => total(name, { name, reason }).add();
}

/** Begins to follow the APIServices. */
export async function followApiServices({ apis }: Aggregation, { catalog, registry }: Storage): Promise<void> {
  const definition = catalog.lookup('apiregistration.k8s.io', 'v1', 'apiservices');
  if (definition !== undefined) await apis.start(registry.cache(definition));
}
