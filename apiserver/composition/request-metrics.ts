import { Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { UnderWay } from '../filters/in-flight.ts';
import { RequestMetrics } from '../filters/metrics.ts';
import type { CachePool } from '../registry/cache-pool.ts';
import type { JsonObject } from '../scheme/json.ts';

/** The metrics of the build and of the requests. `version`: the document at /version. */
export function buildRequestMetrics(
  register: MetricsRegistry,
  {
    inFlight,
    caches,
    version,
  }: { readonly inFlight: UnderWay; readonly caches: CachePool; readonly version: JsonObject },
): RequestMetrics {
  exportBuild(register, version);
  const objects = () =>
    caches.sizes().map(({ definition: { group, plural }, objects: count }) => {
      return [group === '' ? plural : `${plural}.${group}`, count] as const;
    });
  return new RequestMetrics(register, { inFlight, objects });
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
