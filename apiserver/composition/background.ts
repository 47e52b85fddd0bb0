import type { Registry as MetricsRegistry } from 'prom-client';
import type { ServiceNetwork } from '../allocation/service-network.ts';
import type { TrustedCas } from '../authn/trusted-cas.ts';
import type { ApiClient } from '../controller-api/api-client.ts';
import { BOOTSTRAP } from '../controller-runner/identities.ts';
import { Leadership, leaderKey, type Presence } from '../controller-runner/leadership.ts';
import { fenceAccess } from '../controller-runner/local-client.ts';
import { OperatorPause, type PauseState } from '../controller-runner/operator-pause.ts';
import { type Pause, Pauses } from '../controller-runner/pauses.ts';
import { ControllerHost } from '../controller-runner/process/host.ts';
import { createControllersReport, createPausesReport } from '../controller-runner/report.ts';
import { createRouteReport } from '../controller-runner/route-report.ts';
import { startControllers, untilDone } from '../controller-runner/run.ts';
import { controllerOf, type RecordServices, servicesOf } from '../controller-runner/runner.ts';
import { publishAuthentication } from '../controllers/authentication-config-map.ts';
import { bootstrap } from '../controllers/bootstrap.ts';
import { crdServing } from '../controllers/crd-serving.ts';
import { keepIdentityLease } from '../controllers/identity-lease.ts';
import { deferToKubernetes } from '../controllers/kube-apiservers.ts';
import { KubernetesService } from '../controllers/kubernetes-service.ts';
import { copyEarlierCrds } from '../crd/earlier-place.ts';
import type { Fairness } from '../filters/fairness/fairness.ts';
import { followFlowControl } from '../filters/fairness/follow.ts';
import { keepCompacting } from '../store/compactor.ts';
import type { LeaderFence } from '../store/leader-fence.ts';
import { STORE_LIMITS } from '../store/limits.ts';
import { keepPublishing } from '../store/server-report.ts';
import { isStoreFull } from '../store/store-failure.ts';
import { keepReporting } from '../store/unreadable-report.ts';
import { type Aggregation, followApiServices } from './aggregation.ts';
import type { Authorization } from './authorization.ts';
import { exportControllers } from './controller-metrics.ts';
import { controllersOf, type ServicePools } from './controllers.ts';
import type { ServerSettings } from './options.ts';
import type { Storage } from './storage.ts';
import { isPrimary, keepsEndpoint } from './worker.ts';

export interface BackgroundParts {
  readonly settings: ServerSettings;
  readonly storage: Storage;
  readonly services: RecordServices;
  readonly client: ApiClient;
  readonly authorization: Authorization;
  readonly trust: TrustedCas;
  readonly aggregation: Aggregation;
  readonly pools: ServicePools;
  readonly network: ServiceNetwork;
  readonly fairness: Fairness | undefined;
  readonly metrics: MetricsRegistry;
}

export interface Background {
  /** Resolves when the caches are filled and the default objects exist. */
  readonly ready: Promise<void>;
  /** Renews this server's endpoint now. */
  announce?(): Promise<void>;
  /** Publishes the current CAs for aggregated servers. Retries until it succeeds or the server stops. */
  publishTrust?(): Promise<void>;
  /** Removes this server from the endpoints of the Service `kubernetes`. */
  leave(): Promise<void>;
  close(): Promise<void>;
}

/**
 * Starts an API server's background work: filling caches, serving CRDs, electing the server that runs the controllers,
 * creating default objects, maintaining the Service `kubernetes` and compacting the store. While it defers to
 * kube-apiservers, it only fills its caches and compacts. `signal` aborts all waiting.
 */
export function startBackground(
  parts: BackgroundParts,
  { port, presence }: { readonly port: number; readonly presence: Presence | undefined },
  signal: AbortSignal,
): Background {
  const { settings, storage, services, authorization, aggregation, pools } = parts;
  const { kv, worker, storeClock: clock = settings.clock } = settings;
  const identity = `${settings.identity}-${port}`;
  const host = startHost(parts, () => leadership.stepDown());
  const leadership: Leadership = new Leadership({
    kv,
    clock,
    key: leaderKey(settings.storePrefix),
    identity,
    presence,
    silentServers: settings.silentServers,
    quorum: settings.quorum,
    hasOwnMember: settings.hasOwnMember,
    isFit: () => host?.isFailing !== true,
    onError: services.onError,
  });
  const pauses = new Pauses(settings.controllers, settings.logger);
  const paused = (): readonly Pause[] => (leadership.isLeader ? pauses.current : []);
  const operatorPause = new OperatorPause(clock);
  exportControllers(parts.metrics, { leadership, host, operatorPause });
  const serving = crdServing(services, aggregation.objects);
  const ownService = kubernetesService(parts, port);
  const stops: (() => Promise<void>)[] = [];
  const persist = (what: string, work: () => Promise<unknown>): Promise<void> =>
    untilDone(work, { clock: settings.clock, signal, onFailure: (error) => services.onError(what, error) });
  const wanted = {
    rbac: authorization.policies !== undefined,
    clientCaPem: settings.clientCaPem,
    requestHeaders: settings.requestHeaders,
    isLeader: () => leadership.isLeader,
    signal,
  };
  // A full store is freed by deletions, so the server becomes ready and writes the default objects afterwards.
  const defaults = once(
    () =>
      new Promise((resolve) => {
        const attempt = (): Promise<void> =>
          bootstrap(servicesOf(BOOTSTRAP, services), wanted).catch((error: unknown) => {
            if (isStoreFull(error)) resolve();
            throw error;
          });
        void persist('creating the default objects', attempt).then(resolve);
      }),
  );
  let hasLeft = false;
  const leave = once(() => {
    hasLeft = true;
    return ownService.close({ staysListed: worker?.isReplaced === true });
  });
  const join = once(async () => (signal.aborted || hasLeft || !keepsEndpoint(worker) ? undefined : ownService.start()));
  const service = once(() => defaults().then(join));
  const roles = once(() => persist('reading the roles', async () => authorization.policies?.start()));
  // Create the default objects first, so that controllers process them together rather than one by one.
  const lead = async (fence: LeaderFence): Promise<() => Promise<void>> => {
    await Promise.all([defaults(), roles()]);
    await persist('reading the roles of the controllers', async () => authorization.policies?.waitFresh());
    if (signal.aborted) return async () => undefined;
    void service();
    const access = fenceAccess(parts, fence);
    const run = (pause: PauseState): Promise<() => Promise<void>> =>
      startControllers([
        ...controllersOf(settings, { ...access, ...pause }, { ...pools, aggregation, host }),
        controllerOf(pauses.record, access.services),
      ]);
    // Only masters pause, and the user of another store may lack the permission for that key.
    return settings.hasOwnMember ? operatorPause.lead(fence, run) : run({ isPaused: false });
  };
  const load = (): Promise<unknown> =>
    Promise.all([
      roles(),
      persist('loading the node authorization graph', async () => authorization.nodes?.start()),
      persist('reading the custom resource definitions', async () => {
        await copyEarlierCrds(storage.store, (error) =>
          services.onError('a custom resource definition of an earlier version', error),
        );
        stops.push(await serving.start());
      }),
      persist('reading the flow schemas', async () => stops.push(await follow(parts))),
      persist('reading the API services', () => followApiServices(aggregation, storage)),
    ]);
  // Start as much as possible concurrently.
  const maintain = async (loading?: Promise<unknown>): Promise<void> => {
    await Promise.all([loading, isPrimary(worker) && leadership.start(lead)]);
    const { hostname = settings.identity, keepsIdentityLease: isWanted } = settings;
    const keepLease = () =>
      isWanted && keepIdentityLease(servicesOf(BOOTSTRAP, services), { hostname, isWanted }, signal);
    await Promise.all([service(), isWanted && isPrimary(worker) && defaults().then(keepLease)]);
  };
  const waiting =
    settings.deference &&
    deferToKubernetes(settings.deference, { store: storage.store, clock, logger: settings.logger, persist, signal });
  const start = async (): Promise<void> => {
    const loading = load();
    const turn = waiting && (await waiting);
    if (turn === undefined) return maintain(loading);
    await loading;
    // Clients trust a replacement, and need its address when the last kube-apiserver has left.
    if (settings.deference === 'while-running') await join();
    turn.isOurs
      .then((isOurs) => (isOurs ? maintain() : undefined))
      .catch((error: unknown) => services.onError('taking over from kube-apiserver', error));
  };
  if (isPrimary(worker)) compact(settings, services, signal);
  const reporter = { kv, clock, identity, signal, onFailure: services.onError };
  if (isPrimary(worker))
    void keepPublishing(createRouteReport({ identity, address: presence?.address }, aggregation.routes), reporter);
  void keepReporting({ ...reporter, unreadable: () => storage.caches.unreadable() });
  const report = host && createControllersReport({ identity, address: presence?.address }, () => host.failures);
  if (report !== undefined) void keepPublishing(report, reporter);
  void keepPublishing(createPausesReport(paused), reporter);
  return {
    ready: start(),
    announce: () => ownService.run(),
    publishTrust: async () => {
      if ((await (await waiting)?.isOurs) === false) return;
      await defaults();
      await persist('publishing the CAs', () =>
        publishAuthentication(servicesOf(BOOTSTRAP, services), parts.trust.current),
      );
    },
    leave,
    close: async () => {
      await leave();
      aggregation.apis.close();
      aggregation.routes.close();
      await leadership.close();
      await host?.close();
      await Promise.all(stops.map((stop) => stop()));
    },
  };
}

/** Starts the background work of a read-only copy: it loads the roles and the CRDs, and ignores APIServices. */
export function startReading({ services, authorization }: BackgroundParts): Background {
  const serving = crdServing(services, undefined).start();
  return {
    ready: Promise.all([serving, authorization.policies?.start()]).then(() => undefined),
    leave: async () => undefined,
    close: () => serving.then((stop) => stop()),
  };
}

/** Starts the background work of a trial: it follows everything that requests depend on, and writes nothing. */
export function startFollowing({ services, storage, authorization, aggregation }: BackgroundParts): Background {
  const serving = crdServing(services, aggregation.objects).start();
  const others = [
    authorization.policies?.start(),
    authorization.nodes?.start(),
    followApiServices(aggregation, storage),
  ];
  return {
    ready: Promise.all([serving, ...others]).then(() => undefined),
    leave: async () => undefined,
    close: async () => {
      aggregation.apis.close();
      aggregation.routes.close();
      // The CRDs may never load, and then the closing of the caches ends the wait.
      serving.then((stop) => stop()).catch(() => undefined);
    },
  };
}

/** Runs the work on the first call. All calls get its outcome. */
function once(work: () => Promise<void>): () => Promise<void> {
  let done: Promise<void> | undefined;
  return () => {
    done ??= work();
    return done;
  };
}

function startHost(
  { settings, storage, services, client }: BackgroundParts,
  onFailing: () => void,
): ControllerHost | undefined {
  const { controllersProcess, storePrefix, logger } = settings;
  if (controllersProcess === undefined || !isPrimary(settings.worker)) return undefined;
  const feeds = { ...services, storePrefix, unreadable: () => storage.caches.unreadable() };
  const host = new ControllerHost(controllersProcess, { access: { services, client }, feeds, logger, onFailing });
  services.queues?.include(() => host.samples());
  return host;
}

function kubernetesService({ settings, storage, services, network }: BackgroundParts, port: number): KubernetesService {
  const { endpoint } = settings;
  return new KubernetesService(servicesOf(BOOTSTRAP, services), {
    store: storage.store,
    clock: settings.storeClock ?? settings.clock,
    network,
    // Simulated Pods send no traffic, so a machine with only loopback still lists the server.
    address: endpoint?.address ?? settings.extension?.simulation?.apiServerAddress,
    port,
    silentServers: settings.silentServers,
    keepsOnlyAddress: !isPrimary(settings.worker),
    keepsEndpoints: endpoint?.isKept === true,
  });
}

/** Requests are sorted by the FlowSchemas of the cluster as soon as they are known. */
async function follow({ fairness, storage }: BackgroundParts): Promise<() => Promise<void>> {
  const end = fairness === undefined ? undefined : await followFlowControl(fairness, storage);
  return async () => end?.();
}

function compact(settings: ServerSettings, { onError }: RecordServices, signal: AbortSignal): void {
  const { otherStores = [], clock, compactionIntervalMs: intervalMs = STORE_LIMITS.compactionIntervalMs } = settings;
  if (intervalMs <= 0) return;
  for (const { kv } of [settings, ...otherStores])
    void keepCompacting({ kv, clock, intervalMs, signal, onFailure: onError });
}
