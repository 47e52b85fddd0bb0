import type { Registry as MetricsRegistry } from 'prom-client';
import { Cancellation } from '../../base/cancel.ts';
import { messageOf } from '../../base/error-message.ts';
import type { UsageReport } from '../../base/usage-report.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Accounts } from '../accounts/accounts.ts';
import type { Shortages } from '../accounts/shortages.ts';
import { isExposed, type RuntimeConfig } from '../api/runtime-config.ts';
import type { AuditLog } from '../audit/audit-log.ts';
import type { Authenticator } from '../authn/authenticator.ts';
import type { TrustedCas } from '../authn/trusted-cas.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import { Discovery } from '../discovery/discovery.ts';
import type { HealthChecks } from '../endpoints/health.ts';
import { HealthIndicators } from '../endpoints/health-indicators.ts';
import type { ServePast } from '../endpoints/past.ts';
import { ServersSlice } from '../endpoints/servers-slice.ts';
import type { AccountParts } from '../filters/accounts.ts';
import type { Fairness } from '../filters/fairness/fairness.ts';
import { readOnlyCopy } from '../filters/read-only-copy.ts';
import { handlerChain } from '../handler-chain.ts';
import type { ApiRequest } from '../handlers/api-request.ts';
import { FormCache, formCacheBytes } from '../handlers/form-cache.ts';
import type { Reply } from '../handlers/reply.ts';
import { OpenApi } from '../openapi/open-api.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { Component } from '../registry/definition.ts';
import { versionDocument } from '../version.ts';
import type { Aggregation } from './aggregation.ts';
import type { ServerSettings } from './options.ts';
import { buildRequestLimit } from './request-limit.ts';
import { buildRequestMetrics } from './request-metrics.ts';
import type { Storage } from './storage.ts';

interface HandlerParts {
  readonly storage: Storage;
  readonly accounts: Accounts;
  readonly shortages: Shortages;
  readonly usage: () => Promise<UsageReport>;
  readonly aggregation: Aggregation;
  readonly authenticator: Authenticator;
  readonly trust: TrustedCas;
  readonly authorizer: Authorizer;
  readonly servePast: ServePast | undefined;
  readonly metrics: MetricsRegistry;
  readonly audit: AuditLog | undefined;
  /** Aborted when the server begins to stop: watches end. */
  readonly stopping: AbortSignal;
  readonly health: HealthChecks;
  readonly isStarting: () => boolean;
  /** Undefined if priority and fairness is disabled. */
  readonly fairness: Fairness | undefined;
}

/** Builds a server's handler chain and its dependencies. */
export function buildRequestHandler(
  settings: ServerSettings,
  {
    storage,
    accounts,
    shortages,
    usage,
    aggregation,
    authenticator,
    trust,
    authorizer,
    servePast,
    metrics: register,
    audit,
    stopping,
    health,
    isStarting,
    fairness,
  }: HandlerParts,
): (request: ApiRequest) => Promise<Reply> {
  const { clock, random, kubelets, logger, serviceAccounts, requestHeaders, trustsFrontProxies } = settings;
  const { catalog, registry, caches } = storage;
  const realClock = settings.storeClock ?? clock;
  const exposed = exposedKinds(catalog, settings.runtimeConfig);
  const features = settings.tuning?.features;
  const version = versionDocument(features?.release);
  const { limit, underWay: inFlight } = buildRequestLimit(settings, { storage, fairness, metrics: register });
  const metrics = buildRequestMetrics(register, { inFlight, catalog, caches, version, features });
  // Every watch listens, which is too many for an AbortSignal.
  const endOfWatches = new Cancellation();
  stopping.addEventListener('abort', () => endOfWatches.abort());
  const formCache = new FormCache(
    clock,
    endOfWatches,
    formCacheBytes(settings.host?.memory().limitBytes, settings.worker?.count),
  );
  const indicators = new HealthIndicators();
  const own = { usage, metrics: () => register.metrics(), indicators: () => indicators.registry.metrics() };
  const reports = settings.worker?.share(own, accounts) ?? own;
  return handlerChain({
    ...settings.tuning,
    catalog,
    exposed,
    registry,
    clock: accounts.clock,
    random,
    formCache,
    components: () => componentsOf(settings),
    ...(kubelets === undefined ? {} : { kubelets }),
    isSimulatedNode: settings.extension?.simulation?.hasNode,
    isFork: settings.extension?.simulation?.fork !== undefined,
    podLog: settings.extension?.podLog,
    stopping: endOfWatches,
    quorum: settings.quorum,
    countWatchEvents: (definition, events) => metrics.watchEvents(definition, events),
    ...(audit === undefined ? {} : { audit }),
    authenticator,
    audiences: serviceAccounts.apiAudiences,
    identityHeaders: settings.identityHeaders ?? requestHeaders,
    frontProxyUser: trustsFrontProxies ? trust.proxiedUser : undefined,
    authorizer,
    servePast,
    interceptor: settings.isReadOnlyCopy ? readOnlyCopy : settings.interceptor,
    limit,
    accounts,
    shortages: releasing(formCache, shortages),
    usage: reports.usage,
    scrape: reports.metrics,
    refreshKinds: () => refreshKinds(settings, storage),
    sharesPort: settings.worker !== undefined,
    metrics,
    health: {
      ...health,
      readyHeaders: settings.readinessHeaders,
      indicators,
      scrapeIndicators: reports.indicators,
      clock: realClock,
      stopping: endOfWatches,
      slice: new ServersSlice({ clock: realClock, catalog, registry, authorizer }),
      silentServers: settings.silentServers,
      quorum: settings.quorum,
    },
    isStarting,
    version,
    aggregation,
    discovery: new Discovery(exposed, aggregation.apis, features),
    openApi: new OpenApi(
      exposed,
      { title: 'Kubernetes', version: String(version['gitVersion']), features },
      accounts.clock,
      aggregation.apis,
    ),
    tokenIssuer: {
      issuer: serviceAccounts.issuers[0] ?? '',
      jwksUri: serviceAccounts.jwksUri,
      keys: serviceAccounts.verifying,
    },
    logger,
  });
}

/** Empties the cache whenever a request finds memory short, so that it does not prolong the shortage. */
const releasing = (cache: FormCache, shortages: Shortages): AccountParts['shortages'] => ({
  get memoryRejects() {
    const { memoryRejects } = shortages;
    if (memoryRejects !== undefined) cache.clear();
    return memoryRejects;
  },
});

/** Waits until the server has every CRD that is stored, unless the store is unavailable. */
async function refreshKinds({ quorum }: ServerSettings, { catalog, caches }: Storage): Promise<void> {
  const crds = catalog.lookup('apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
  if (crds !== undefined && !quorum?.isLost)
    await caches
      .warm(crds)
      ?.waitFresh()
      .catch(() => undefined);
}

const exposedKinds = (catalog: Catalog, config: RuntimeConfig = new Map()): Catalog =>
  config.size === 0 ? catalog : catalog.filtered((definition) => isExposed(definition, config));

/**
 * This server has connections to its store only, so it reports the health of the store's servers and of no other part
 * of the control plane.
 */
function componentsOf({ kv, storeServers }: ServerSettings): Promise<readonly Component[]> {
  const problemOf = (client: KvClient): Promise<string | undefined> =>
    client.status({ timeoutMs: STATUS_MS }).then(
      () => undefined,
      (error: unknown) => messageOf(error),
    );
  const ask = async (connect: () => KvClient): Promise<string | undefined> => {
    const client = connect();
    try {
      return await problemOf(client);
    } finally {
      await client.close();
    }
  };
  const problems = storeServers === undefined ? [problemOf(kv)] : storeServers.map(ask);
  return Promise.all(problems.map(async (problem, i) => ({ name: `etcd-${i}`, problem: await problem })));
}

const STATUS_MS = 2_000;
