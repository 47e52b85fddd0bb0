import { Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { ValidatingWebhookConfiguration } from '../api/admissionregistration/validating-webhook-configuration.ts';
import type { UnderWay } from '../filters/in-flight.ts';
import { RequestMetrics } from '../filters/metrics.ts';
import type { CachePool } from '../registry/cache-pool.ts';
import type { Catalog } from '../registry/catalog.ts';
import { BASELINE_FEATURES, type Features, isAvailable } from '../scheme/features.ts';
import { stageOf } from '../scheme/gate-stages.ts';
import { ALL_GATES, type Gate, isOnByDefault } from '../scheme/gates.ts';
import type { JsonObject } from '../scheme/json.ts';
import type { Storage } from './storage.ts';

/** The metrics of the build, the gates and the requests. `version`: the document at /version. */
export function buildRequestMetrics(
  register: MetricsRegistry,
  {
    inFlight,
    catalog,
    caches,
    version,
    features = BASELINE_FEATURES,
  }: {
    readonly inFlight: UnderWay;
    readonly catalog: Catalog;
    readonly caches: CachePool;
    readonly version: JsonObject;
    readonly features: Features | undefined;
  },
): RequestMetrics {
  exportBuild(register, version);
  exportGates(register, features);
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

/** Exports each gate of the served release. One that Keelson cannot switch has the release's default. */
function exportGates(register: MetricsRegistry, features: Features): void {
  const gauge = new Gauge({
    name: 'kubernetes_feature_enabled',
    help: 'Whether a feature gate of the served release is on.',
    labelNames: ['name', 'stage'],
    registers: [register],
  });
  for (const [name, facts] of ALL_GATES) {
    const stage = stageOf(name, facts, features.release);
    if (stage === undefined) continue;
    const isOn =
      facts.support === undefined
        ? isAvailable(features, { gate: name as Gate })
        : isOnByDefault(facts, features.release);
    gauge.set({ name, stage }, Number(isOn));
  }
}

/** Returns the names of all admission webhooks, which own rows of metrics. */
export const webhookNames = ({ catalog, caches }: Storage): readonly string[] =>
  ['mutating', 'validating']
    .flatMap((type) => catalog.lookup('admissionregistration.k8s.io', 'v1', `${type}webhookconfigurations`) ?? [])
    .flatMap((definition) => caches.get(definition).listReadable())
    .flatMap((cached) => (cached.object() as ValidatingWebhookConfiguration).webhooks ?? [])
    .map(({ name }) => name);
