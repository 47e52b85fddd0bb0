import { setMaxListeners } from 'node:events';
import { Registry as MetricsRegistry } from 'prom-client';
import { Accounts } from '../accounts/accounts.ts';
import { buildPlugins } from '../admission/build.ts';
import { admissionChain, asDryRuns } from '../admission/chain.ts';
import type { AdmissionPlugin } from '../admission/plugin.ts';
import type { AdmissionServices } from '../admission/services.ts';
import { DEFAULT_ADMISSION_SETTINGS } from '../admission/services.ts';
import { ClusterIps } from '../allocation/cluster-ips.ts';
import { NodePorts } from '../allocation/node-ports.ts';
import { serviceClaims } from '../allocation/service-claims.ts';
import { DEFAULT_SERVICE_NETWORK } from '../allocation/service-network.ts';
import { builtInResources } from '../api/built-ins.ts';
import { withMissingWarnings } from '../api/gates/missing.ts';
import { withoutFeatures } from '../api/gates/switch-off.ts';
import { servedVersions, unservedKeys } from '../api/runtime-config.ts';
import { AuditLog } from '../audit/audit-log.ts';
import { buildAuthentication } from '../authn/build.ts';
import { legacyTokenUse } from '../authn/legacy-token-use.ts';
import { TrustedCas } from '../authn/trusted-cas.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import { escalationCheck } from '../authz/escalation.ts';
import { authorizerUnion } from '../authz/modes.ts';
import { noPrivilegedContainers } from '../authz/privileged.ts';
import { aggregatedReads } from '../controller-runner/aggregated-reads.ts';
import { controllerRegistries } from '../controller-runner/controller-registry.ts';
import { EventRecorder } from '../controller-runner/events.ts';
import type { Presence } from '../controller-runner/leadership.ts';
import { localClient } from '../controller-runner/local-client.ts';
import { localCalls } from '../controller-runner/object-calls.ts';
import { QueueMetrics } from '../controller-runner/queue-metrics.ts';
import type { RecordServices } from '../controller-runner/runner.ts';
import { localCaches } from '../controller-runner/shared-cache.ts';
import { collectorGuard } from '../controllers/undeleted-owners.ts';
import { findUnready } from '../endpoints/health.ts';
import { ApiError } from '../errors.ts';
import { admissionTimers } from '../filters/admission-metrics.ts';
import { authorizationMetrics } from '../filters/authorization-metrics.ts';
import { podSecurityCounters } from '../filters/pod-security-metrics.ts';
import type { ApiRequest } from '../handlers/api-request.ts';
import type { Reply } from '../handlers/reply.ts';
import { clusterLookup, createNamespace, createSecretLabelWriter, systemSecrets } from '../lookup.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { BASELINE_FEATURES, isAvailable } from '../scheme/features.ts';
import { keepSampling } from '../store/sampling.ts';
import { buildAggregation, exportAvailability } from './aggregation.ts';
import { buildAuthorization } from './authorization.ts';
import { withDurationMetrics } from './certificate-metrics.ts';
import { exportKeyFetches, reloadMetrics } from './config-metrics.ts';
import { healthChecks, withOtherWorkers } from './health-checks.ts';
import type { ServerSettings } from './options.ts';
import { buildRemoteIdentity, type RemoteIdentity } from './remote-identity.ts';
import { buildRequestHandler } from './request-handler.ts';
import { buildFairness } from './request-limit.ts';
import { webhookNames } from './request-metrics.ts';
import { reviewHandlers } from './review-handlers.ts';
import { ServerLife } from './server-life.ts';
import { followSigned } from './signed-certificates.ts';
import { buildStorage, type Storage } from './storage.ts';
import { buildShortages, exportUsage, usageReporter } from './usage.ts';

/** An API server without its socket. */
export interface ServerCore {
  /** Calls a listener with the certificates of signed requests, once the server is ready. Returns what stops it. */
  readonly followSigned: (listener: (pem: string) => void) => () => void;
  /** The metrics in /metrics. */
  readonly metrics: MetricsRegistry;
  readonly accounts: Accounts;
  /** Undefined without an audit policy. */
  readonly audit: AuditLog | undefined;
  /** Serves one request; never throws. */
  readonly handle: (request: ApiRequest) => Promise<Reply>;
  /**
   * Starts the background work. `port` is the one that clients connect to. Resolves when the caches are filled and the
   * default objects exist, which /readyz also reports.
   */
  start(port: number, presence?: Presence): Promise<void>;
  /** Puts the started server into the endpoints of the Service `kubernetes` without waiting for the next renewal. */
  announce(): Promise<void>;
  /** Returns why /readyz fails, if it does. */
  readonly findProblem: () => Promise<string | undefined>;
  /** Replaces the CAs of front proxies, and publishes them and those of clients. */
  useCas(cas: Parameters<TrustedCas['use']>[0]): void;
  /** Switches to other issuers once they have been discovered. */
  useIssuers: RemoteIdentity['useIssuers'];
  /** Replaces the authorizers. Errors: Error if one needs a restart, in which case nothing changes. */
  useAuthorizers: (modes: ServerSettings['authorizationModes']) => void;
  /** Returns the recorder for the loads of a configuration. */
  readonly loadsOf: ReturnType<typeof reloadMetrics>;
  /** Begins a shutdown: the server is no longer ready, but keeps serving. */
  retire(): void;
  /** Ends the watches. Requests in flight are still served. */
  stop(): void;
  /** Ends the work in the background and frees the caches. */
  close(): Promise<void>;
}

/**
 * Connects the parts of an API server. The built-in kinds need the authorizers and the registry, and these need the
 * kinds: the lists of authorizers and of admission plug-ins are handed out empty and filled before the first request.
 */
export function buildServerCore(settings: ServerSettings): ServerCore {
  const { clock, random, logger, serviceAccounts } = settings;
  const onError = (what: string, error: unknown): void => logger.warn({ err: withoutStackIfRejected(error) }, what);
  const metrics = new MetricsRegistry();
  const limitBytes = settings.host?.memory().limitBytes;
  const workers = settings.worker?.count ?? 1;
  const accounts = new Accounts(clock, { limitBytes, workers, busyMs: settings.host?.busyMs });
  const shortages = buildShortages(settings, { accounts, caches: () => storage.caches });
  if (settings.host !== undefined) exportUsage(metrics, settings.host, shortages);

  const plugins: AdmissionPlugin[] = [];
  const timers = admissionTimers(metrics, clock, () => webhookNames(storage));
  const chain = admissionChain(plugins, timers);
  const admission = settings.isTrial ? asDryRuns(chain) : chain;
  const requestClock = accounts.clock;
  const storage: Storage = buildStorage({
    ...settings,
    admission,
    metrics,
    onError,
    requestClock,
    limitBytes: limitBytes && limitBytes / workers,
    growth: shortages,
  });
  const { catalog, registry, store } = storage;

  const lookup = clusterLookup(catalog, registry);
  const { apiAudiences } = serviceAccounts;
  const remote = buildRemoteIdentity(settings.remoteIdentity ?? {}, { apiAudiences, onError });
  const { hostname = settings.identity } = settings;
  exportKeyFetches(metrics, hostname, remote.keyFetches);
  const authorizers: Authorizer[] = [];
  let allowsEveryone = false;
  const authentication = buildAuthentication({
    ...settings,
    // With AlwaysAllow an anonymous user would be an administrator. A list of paths limits that user, and stays.
    anonymous: () => (settings.anonymous === true && allowsEveryone ? false : settings.anonymous),
    remote: remote.authenticators,
    bootstrapSecretOf: settings.bootstrapTokens ? systemSecrets(catalog, registry) : undefined,
    serviceAccount: {
      ...serviceAccounts,
      keys: serviceAccounts.verifying,
      lookup,
      skipsLegacyLookup: settings.tuning?.skipsLegacyLookup,
      onLegacyUse: legacyTokenUse(createSecretLabelWriter(catalog, registry), clock, onError),
    },
  });
  const authorizer = authorizerUnion(authorizers);

  const network = settings.serviceNetwork ?? DEFAULT_SERVICE_NETWORK;
  const pools = {
    ips: new ClusterIps(registry, random, network.ranges),
    ports: new NodePorts(store, network.nodePorts, random),
    clock,
  };
  const features = settings.tuning?.features ?? BASELINE_FEATURES;
  const families = network.ranges.map(({ family }) => family);
  const builtIns = builtInResources({
    ...reviewHandlers(settings, { tokens: authentication.tokens, authorizer, lookup }),
    serviceClaims: serviceClaims({ ...pools, registry, features, families, onError }),
  });
  const kinds = withDurationMetrics(builtIns, metrics);
  const audit = settings.audit === undefined ? undefined : new AuditLog(settings.audit, { metrics, logger });
  const registryOf = controllerRegistries({ registry, catalog, authorizer, audit, clock, random, accounts, features });
  const services: RecordServices = {
    staysPaused: settings.staysPaused,
    features,
    registry,
    registryOf,
    catalog,
    onError,
    queues: new QueueMetrics(metrics, clock),
    caches: localCaches(registry, catalog),
    calls: localCalls({ registry, registryOf, catalog, clock }),
    events: new EventRecorder(registryOf, catalog, clock),
    clock,
    random,
  };
  const { signingCa, rootCaPem, isRootCaFallback } = settings;
  const aggregation = buildAggregation(storage, settings, onError);
  const client = localClient(services, {
    readAggregated: aggregatedReads(aggregation, authorizer),
    authorizer,
    signingCa,
    rootCaPem,
    isRootCaFallback,
    tokenKey: serviceAccounts.signing,
  });
  const released = kinds.filter(({ availability = {} }) => isAvailable(features, availability));
  const versions = unservedKeys(released, settings.runtimeConfig ?? new Map(), features);
  if (versions.length > 0) logger.warn({ versions }, '--runtime-config enables versions that are not served');
  const addedKinds = settings.extension?.kinds(client) ?? [];
  catalog.replace(
    [],
    [
      ...withoutFeatures(
        servedVersions(
          withEventTtl(kinds, settings.tuning?.eventTtlSeconds),
          settings.runtimeConfig ?? new Map(),
          features,
        ),
        features,
      ).map((kind) => withMissingWarnings(kind, settings.controllers)),
      ...addedKinds,
    ],
  );

  const authorization = buildAuthorization(settings.authorizationModes, storage, {
    features,
    metrics: authorizationMetrics(metrics, clock),
    onError,
  });
  const useAuthorizers: ServerCore['useAuthorizers'] = (modes) => {
    authorizers.splice(0, authorizers.length, ...authorization.choose(modes));
    allowsEveryone = modes.includes('AlwaysAllow');
  };
  useAuthorizers(settings.authorizationModes);
  // kube-apiserver makes these two checks before validating admission, so no webhook or quota sees the requests that
  // they reject.
  if (authorization.policies !== undefined) plugins.push(escalationCheck(authorization.policies, authorizer));
  if (settings.allowPrivileged === false) plugins.push(noPrivilegedContainers);
  plugins.push(
    collectorGuard(catalog, registry),
    ...admissionPlugins({ ...settings, clock: requestClock }, storage, {
      features,
      authorizer,
      timers,
      podSecurityCounters: podSecurityCounters(metrics),
      objects: aggregation.objects,
    }),
  );

  exportAvailability(metrics, aggregation);
  const stopping = new AbortController();
  setMaxListeners(0, stopping.signal); // background work listens
  const fairness = buildFairness(settings);
  const trust = new TrustedCas(settings);
  const life = new ServerLife(
    { settings, storage, services, client, authorization, aggregation, pools, network, fairness, metrics, trust },
    stopping,
  );
  const { storeClock = clock, quorum, revisionSampleMs: intervalMs } = settings;
  if (intervalMs !== undefined)
    void keepSampling(store, { clock: storeClock, intervalMs, quorum, signal: stopping.signal });
  const isFork = settings.extension?.simulation?.fork !== undefined;
  const past = { store, catalog, admission, authorizer, isFork, pools: { ...pools, registry } };
  const health = healthChecks({ ...settings, stopping: life.retiring, problem: () => life.problem });
  let name = settings.identity;
  const handle = buildRequestHandler(settings, {
    accounts,
    shortages,
    usage: usageReporter(settings, { accounts, shortages, name: () => name }),
    servePast: settings.history?.({ ...past, features, clock: storeClock, stopping: stopping.signal }),
    audit,
    storage,
    aggregation,
    authenticator: authentication.requests,
    trust,
    authorizer,
    metrics,
    stopping: stopping.signal,
    health: withOtherWorkers(health, settings.worker),
    isStarting: () => life.isStarting,
    fairness,
  });
  const close = async (): Promise<void> => {
    await life.close();
    await audit?.close();
    authorization.close();
    remote.close();
  };
  return {
    metrics,
    accounts,
    audit,
    handle,
    start: (port, presence) => {
      name = `${settings.identity}:${port}`;
      void shortages.refresh();
      return life.start(port, presence);
    },
    findProblem: () => findUnready(health),
    announce: () => life.announce(),
    retire: () => life.retire(),
    stop: () => life.stop(),
    close,
    followSigned: (listener) => followSigned(storage, listener),
    useCas: (cas) => {
      if (trust.use(cas)) life.publishTrust();
    },
    useIssuers: remote.useIssuers,
    loadsOf: reloadMetrics(metrics, { hostname, clock }),
    useAuthorizers,
  };
}

/** A rejected write is retried, and its stack would be most of the log. */
function withoutStackIfRejected(error: unknown): unknown {
  if (error instanceof ApiError && error.code < 500) error.stack = '';
  return error;
}

/** Events are the only kinds that expire. */
function withEventTtl(
  kinds: readonly ResourceDefinition[],
  seconds: number | undefined,
): readonly ResourceDefinition[] {
  return kinds.map((kind) =>
    seconds === undefined || kind.strategy.ttlSeconds === undefined
      ? kind
      : { ...kind, strategy: { ...kind.strategy, ttlSeconds: () => seconds } },
  );
}

function admissionPlugins(
  { admission: flags, controllers, clock, random, callWebhook }: ServerSettings,
  { catalog, registry }: Storage,
  services: Pick<AdmissionServices, 'features' | 'authorizer' | 'timers' | 'podSecurityCounters' | 'objects'>,
): readonly AdmissionPlugin[] {
  return buildPlugins(flags, {
    ...services,
    createNamespace: (name) => createNamespace(catalog, registry, name),
    hasQuotaController: controllers.includes('resourcequota'),
    catalog,
    registry,
    settings: flags.settings ?? DEFAULT_ADMISSION_SETTINGS,
    clock,
    random,
    callWebhook,
  });
}
