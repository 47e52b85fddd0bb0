import type { KvClient } from '../../client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { HealthCheck, HealthChecks } from '../endpoints/health.ts';
import type { OtherStore } from '../store/other-stores.ts';
import { rangeOf } from '../store/range-request.ts';
import type { Tuning } from './options.ts';

/** Time limit for the read that checks the store. Source: kube-apiserver's --etcd-healthcheck-timeout. */
const STORE_TIMEOUT_MS = 2_000;

/**
 * The start-up steps of kube-apiserver that have a counterpart here. Keelson completes them together, so all of these
 * checks pass at the same moment.
 */
const START_UP = [
  'autoregister-completion',
  'poststarthook/apiservice-openapi-controller',
  'poststarthook/apiservice-registration-controller',
  'poststarthook/apiservice-status-local-available-controller',
  'poststarthook/apiservice-status-remote-available-controller',
  'poststarthook/bootstrap',
  'poststarthook/bootstrap-controller',
  'poststarthook/crd-informer-synced',
  'poststarthook/generic-apiserver-start-informers',
  'poststarthook/kube-apiserver-autoregistration',
  'poststarthook/rbac/bootstrap-roles',
  'poststarthook/scheduling/bootstrap-system-priority-classes',
  'poststarthook/start-apiextensions-controllers',
  'poststarthook/start-apiextensions-informers',
  'poststarthook/start-apiserver-admission-initializer',
  'poststarthook/start-cluster-authentication-info-controller',
  'poststarthook/start-kube-aggregator-informers',
  'poststarthook/start-service-ip-repair-controllers',
  'poststarthook/start-system-namespaces-controller',
  'poststarthook/storage-readiness',
];

interface HealthParts {
  readonly kv: KvClient;
  readonly otherStores?: readonly OtherStore[];
  readonly storePrefix: string;
  readonly clock: Clock;
  readonly tuning?: Tuning;
  /** Aborted when the shutdown begins, before its delay. */
  readonly stopping: AbortSignal;
  /** Returns why the server should not be given requests; undefined when it should. */
  readonly problem: () => string | undefined;
}

/** Returns the health checks of an API server, with kube-apiserver's names. */
export function healthChecks(parts: HealthParts): HealthChecks {
  const { kv, otherStores = [], storePrefix, clock, tuning = {}, stopping, problem } = parts;
  const answers: HealthCheck['check'] = async () => undefined;
  const started: HealthCheck['check'] = async () => (stopping.aborted ? undefined : problem());
  const graceEndMs = clock.nowMs() + (tuning.livezGraceMs ?? 0);
  const startedInTime: HealthCheck['check'] = async () => (clock.nowMs() < graceEndMs ? undefined : started());
  const key = `${storePrefix}/health`;
  const { storeHealthMs = STORE_TIMEOUT_MS, storeReadyMs = STORE_TIMEOUT_MS } = tuning;
  const store = storeCheck(kv, key, storeHealthMs);
  const others = (group: string, name: string, timeoutMs: number): readonly HealthCheck[] =>
    otherStores.map((other, i) => ({ name: `${name}-${i}`, group, check: storeCheck(other.kv, key, timeoutMs) }));
  return {
    live: [
      { name: 'ping', check: answers },
      // Logging is synchronous, so a server that responds is not stuck in it.
      { name: 'log', check: answers },
      { name: 'etcd', check: store },
      ...others('etcd', 'etcd-override', storeHealthMs),
      ...START_UP.map((name) => ({ name, check: startedInTime })),
    ],
    ready: [
      { name: 'etcd-readiness', check: storeReadyMs === storeHealthMs ? store : storeCheck(kv, key, storeReadyMs) },
      ...others('etcd-readiness', 'etcd-override-readiness', storeReadyMs),
      { name: 'informer-sync', check: started },
      { name: 'shutdown', check: async () => (stopping.aborted ? 'process is shutting down' : undefined) },
    ],
  };
}

/**
 * A linearizable read, which needs a quorum. Anonymous users may request health checks, so concurrent checks share one.
 */
function storeCheck(kv: KvClient, key: string, timeoutMs: number): HealthCheck['check'] {
  let reading: Promise<undefined> | undefined;
  return () =>
    (reading ??= kv
      .range(rangeOf({ key, countOnly: true }), { timeoutMs })
      .then(() => undefined)
      .finally(() => {
        reading = undefined;
      }));
}
