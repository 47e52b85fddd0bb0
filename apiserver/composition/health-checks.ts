import type { KvClient } from '../../client/kv-client.ts';
import type { HealthCheck, HealthChecks } from '../endpoints/health.ts';
import { rangeOf } from '../store/object-store.ts';

/** Time limit for the read that checks the store. Source: kube-apiserver's --etcd-healthcheck-timeout. */
const STORE_TIMEOUT_MS = 2_000;

/**
 * The start-up steps of kube-apiserver that have a counterpart here. Keelson completes them together, so all of these
 * checks pass at the same moment.
 */
const START_UP = [
  'poststarthook/bootstrap',
  'poststarthook/bootstrap-controller',
  'poststarthook/crd-informer-synced',
  'poststarthook/generic-apiserver-start-informers',
  'poststarthook/rbac/bootstrap-roles',
  'poststarthook/scheduling/bootstrap-system-priority-classes',
  'poststarthook/start-system-namespaces-controller',
];

interface HealthParts {
  readonly kv: KvClient;
  readonly storePrefix: string;
  readonly stopping: AbortSignal;
  /** Returns why the server should not be given requests; undefined when it should. */
  readonly problem: () => string | undefined;
}

/** Returns the health checks of an API server, with kube-apiserver's names. */
export function healthChecks({ kv, storePrefix, stopping, problem }: HealthParts): HealthChecks {
  const answers: HealthCheck['check'] = async () => undefined;
  const started: HealthCheck['check'] = async () => (stopping.aborted ? undefined : problem());
  const store = storeCheck(kv, `${storePrefix}/health`);
  return {
    live: [
      { name: 'ping', check: answers },
      // Logging is synchronous, so a server that answers is not stuck in it.
      { name: 'log', check: answers },
      { name: 'etcd', check: store },
      ...START_UP.map((name) => ({ name, check: started })),
    ],
    ready: [
      { name: 'etcd-readiness', check: store },
      { name: 'informer-sync', check: started },
      { name: 'shutdown', check: async () => (stopping.aborted ? 'process is shutting down' : undefined) },
    ],
  };
}

/** A linearizable read, which needs a quorum. Anonymous users may ask for health, so concurrent checks share one. */
function storeCheck(kv: KvClient, key: string): HealthCheck['check'] {
  let reading: Promise<undefined> | undefined;
  return () =>
    (reading ??= kv
      .range(rangeOf({ key, countOnly: true }), { timeoutMs: STORE_TIMEOUT_MS })
      .then(() => undefined)
      .finally(() => {
        reading = undefined;
      }));
}
