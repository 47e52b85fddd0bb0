import { Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { ValidatingWebhookConfiguration } from '../api/admissionregistration/validating-webhook-configuration.ts';
import type { UnderWay } from '../filters/in-flight.ts';
import { RequestMetrics } from '../filters/metrics.ts';
import type { CachePool } from '../registry/cache-pool.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { JsonObject } from '../scheme/json.ts';
import type { Storage } from './storage.ts';

/** The metrics of the build and of the requests. `version`: the document at /version. */
export function buildRequestMetrics(
  register: MetricsRegistry,
  {
    inFlight,
    catalog,
    caches,
    version,
  }: {
    readonly inFlight: UnderWay;
    readonly catalog: Catalog;
    readonly caches: CachePool;
    readonly version: JsonObject;
  },
): RequestMetrics {
  exportBuild(register, version);
  const objects = () =>
    caches.sizes().map(({ definition: { group, plural }, objects: count }) => {
      return [group === '' ? plural : `${plural}.${group}`, count] as const;
    });
  return new RequestMetrics(register, { catalog, inFlight, objects });
}

/** Exports the build info, by which monitoring compares the versions in a cluster. */
function exportBuild(register: MetricsRegistry, version: JsonObject): void {
  const labels = {
    major: String(version['major']),
    minor: String(version['minor']),
    git_version: String(version['gitVersion']),
    platform: String(version['platform']),
  };
  const help = 'The Kubernetes version that the server implements.';
  const labelNames = Object.keys(labels) as (keyof typeof labels)[];
  new Gauge({ name: 'kubernetes_build_info', help, labelNames, registers: [register] }).set(labels, 1);
}

/** Returns the names of all admission webhooks, which own rows of metrics. */
export const webhookNames = ({ catalog, caches }: Storage): readonly string[] =>
  ['mutating', 'validating']
    .flatMap((type) => catalog.lookup('admissionregistration.k8s.io', 'v1', `${type}webhookconfigurations`) ?? [])
    .flatMap((definition) => caches.get(definition).listReadable())
    .flatMap((cached) => (cached.object() as ValidatingWebhookConfiguration).webhooks ?? [])
    .map(({ name }) => name);
