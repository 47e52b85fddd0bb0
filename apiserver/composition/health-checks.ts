import { whenAborted } from '../../base/cancel.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { WRONG_DATE } from '../../etcd-client/wrong-clock.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { HealthCheck, HealthChecks } from '../endpoints/health.ts';
import type { OtherStore } from '../store/other-stores.ts';
import { NO_QUORUM, type QuorumMonitor } from '../store/quorum-monitor.ts';
import { rangeOf } from '../store/range-request.ts';
import type { Tuning } from './options.ts';
import type { WorkerRole } from './worker.ts';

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
  readonly worker?: WorkerRole | undefined;
  readonly quorum?: QuorumMonitor | undefined;
  readonly hasOwnMember?: boolean;
  readonly checkKms?: HealthCheck['check'];
  /** Aborted when the shutdown begins, before its delay. */
  readonly stopping: AbortSignal;
  /** Returns why the server should not be given requests; undefined when it should. */
  readonly problem: () => string | undefined;
}

/** Returns the health checks of an API server, with kube-apiserver's names. Only `clock` is Keelson's own. */
export function healthChecks(parts: HealthParts): HealthChecks {
  const { kv, otherStores = [], storePrefix, clock, tuning = {}, stopping, problem, quorum } = parts;
  const answers: HealthCheck['check'] = async () => undefined;
  const started: HealthCheck['check'] = async () => (stopping.aborted ? undefined : problem());
  const graceEndMs = clock.nowMs() + (tuning.livezGraceMs ?? 0);
  const startedInTime: HealthCheck['check'] = async () => (clock.nowMs() < graceEndMs ? undefined : started());
  const request = rangeOf({ key: `${storePrefix}/health`, countOnly: true });
  const { storeHealthMs = STORE_TIMEOUT_MS, storeReadyMs = STORE_TIMEOUT_MS } = tuning;
  const readMain = (timeoutMs: number) => quorum?.read({ timeoutMs }) ?? kv.range(request, { timeoutMs });
  const mainStore = (timeoutMs: number) =>
    failWithoutQuorum(
      storeCheck(() => readMain(timeoutMs)),
      quorum,
    );
  const store = mainStore(storeHealthMs);
  const others = (group: string, name: string, timeoutMs: number): readonly HealthCheck[] =>
    otherStores.map((other, i) => ({
      name: `${name}-${i}`,
      group,
      check: storeCheck(() => other.kv.range(request, { timeoutMs })),
    }));
  const date: HealthCheck = { name: 'clock', check: async () => (quorum?.hasWrongDate ? WRONG_DATE : undefined) };
  return {
    live: [
      { name: 'ping', check: answers },
      // Logging is synchronous, so a server that responds is not stuck in it.
      { name: 'log', check: answers },
      { name: 'etcd', check: store },
      ...others('etcd', 'etcd-override', storeHealthMs),
      ...START_UP.map((name) => ({ name, check: startedInTime })),
    ],
    healthy: parts.checkKms ? [{ name: 'kms-providers', check: parts.checkKms }] : [],
    ready: [
      { name: 'etcd-readiness', check: storeReadyMs === storeHealthMs ? store : mainStore(storeReadyMs) },
      ...others('etcd-readiness', 'etcd-override-readiness', storeReadyMs),
      ...(parts.hasOwnMember ? [date] : []),
      { name: 'informer-sync', check: started },
      {
        name: 'shutdown',
        check: async () => (stopping.aborted && !parts.worker?.isReplaced ? 'process is shutting down' : undefined),
      },
    ],
  };
}

/** Adds the check that covers the dispatcher, and keeps a port unready until all its workers have started. */
export function withOtherWorkers(checks: HealthChecks, worker: WorkerRole | undefined): HealthChecks {
  if (worker === undefined) return checks;
  return { ...checks, ready: [...checks.ready, { name: 'workers', check: () => worker.checkOthers() }] };
}

/** Makes a check fail as soon as the quorum counts as lost, so that balancers need not wait for its timeout. */
function failWithoutQuorum(check: HealthCheck['check'], quorum: QuorumMonitor | undefined): HealthCheck['check'] {
  if (quorum === undefined) return check;
  return () =>
    new Promise((resolve, reject) => {
      const { signal } = quorum;
      const fail = (): void => {
        if (quorum.isLost) resolve(NO_QUORUM);
      };
      whenAborted(signal, fail);
      void check()
        .then(resolve, reject)
        .finally(() => signal.removeEventListener('abort', fail));
    });
}

/**
 * A linearizable read, which needs a quorum. Anonymous users may request health checks, so concurrent checks share one.
 */
function storeCheck(read: () => Promise<unknown>): HealthCheck['check'] {
  let reading: Promise<undefined> | undefined;
  return () =>
    (reading ??= read()
      .then(() => undefined)
      .finally(() => {
        reading = undefined;
      }));
}
