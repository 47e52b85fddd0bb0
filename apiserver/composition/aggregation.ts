import { Counter, Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { Clock } from '../../io/interfaces.ts';
import { isAvailable, RemoteApis } from '../aggregation/remote-apis.ts';
import { type ProxyIdentity, RemoteClient } from '../aggregation/remote-client.ts';
import type { ClusterObjects } from '../api/cluster-objects.ts';
import { clusterObjects } from '../lookup.ts';
import type { Storage } from './storage.ts';

/** The API servers behind this one. */
export interface Aggregation {
  readonly apis: RemoteApis;
  readonly client: RemoteClient;
  readonly objects: ClusterObjects;
}

export function buildAggregation(
  { catalog, registry }: Storage,
  { clock, identity }: { readonly clock: Clock; readonly identity: (() => ProxyIdentity) | undefined },
  onError: (what: string, error: unknown) => void,
): Aggregation {
  const objects = clusterObjects(catalog, registry);
  const client = new RemoteClient(objects, identity);
  return { apis: new RemoteApis(client, clock, onError), client, objects };
}

/** Registers the metrics of the availability of aggregated APIs. */
export function exportAvailability(registry: MetricsRegistry, apis: RemoteApis): void {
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
  const total = new Counter({
    name: 'aggregator_unavailable_apiservice_total',
    help: 'Times that an APIService became unavailable.',
    labelNames: ['name', 'reason'],
    registers: [registry],
  });
  apis.onUnavailable = (name, reason) => total.inc({ name, reason });
}

/** Begins to follow the APIServices. */
export async function followApiServices({ apis }: Aggregation, { catalog, registry }: Storage): Promise<void> {
  const definition = catalog.lookup('apiregistration.k8s.io', 'v1', 'apiservices');
  if (definition !== undefined) await apis.start(registry.cache(definition));
}
