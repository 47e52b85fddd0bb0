import type { Discovery } from './discovery/discovery.ts';
import { aggregatedApis } from './endpoints/aggregated-apis.ts';
import {
  discovery,
  metrics,
  openApi,
  readsOnly,
  rootPaths,
  type TokenIssuer,
  tokenKeys,
  usage,
  version,
} from './endpoints/documents.ts';
import { type HealthParts, health } from './endpoints/health.ts';
import type { ServePast } from './endpoints/past.ts';
import { resources, type VerbHandlers } from './endpoints/resources.ts';
import { type ZPageParts, zPagePaths, zPages } from './endpoints/z-pages.ts';
import { ApiError } from './errors.ts';
import { type AccountParts, chargedAnswers, chargedRequests } from './filters/accounts.ts';
import { auditedAnswers, auditedRequests } from './filters/audit.ts';
import { type AuthenticationParts, authentication } from './filters/authentication.ts';
import { authorization } from './filters/authorization.ts';
import { withholdSecrets } from './filters/cut-off.ts';
import { deadline } from './filters/deadline.ts';
import { errorsAsStatus } from './filters/errors.ts';
import { chain, type Endpoint, Exchange, type Filter, type Handler } from './filters/exchange.ts';
import { impersonation } from './filters/impersonation.ts';
import { requestCounts } from './filters/request-counts.ts';
import { responseHeaders, strictTransport } from './filters/response-headers.ts';
import type { Routes } from './filters/route.ts';
import { retryWhileStarting } from './filters/starting.ts';
import { limitUnsent } from './filters/unsent.ts';
import type { ApiRequest } from './handlers/api-request.ts';
import { create } from './handlers/create.ts';
import { deleteCollection, deleteOne } from './handlers/delete.ts';
import { get } from './handlers/get.ts';
import { patch } from './handlers/patch.ts';
import { type Reply, textReply } from './handlers/reply.ts';
import { listOrStale } from './handlers/stale.ts';
import { update } from './handlers/update.ts';
import { watch } from './handlers/watch.ts';
import type { OpenApi } from './openapi/open-api.ts';
import { BASELINE_FEATURES, type Features, isAvailable } from './scheme/features.ts';

/**
 * Returns the function that serves every request; it never throws. The request is resolved once (`filters/route.ts`),
 * passes the filters, and is then served by its route.
 */
export function handlerChain(server: ChainParts): (request: ApiRequest) => Promise<Reply> {
  const handle = chain(
    [
      ...(server.hsts === undefined ? [] : [strictTransport(server.hsts)]),
      responseHeaders,
      requestCounts(server),
      auditedAnswers(server),
      chargedAnswers(server),
      errorsAsStatus(server),
      authentication(server),
      auditedRequests(server),
      retryWhileStarting,
      impersonation(server),
      ...(server.interceptor === undefined ? [] : [server.interceptor]),
      chargedRequests(server),
      server.limit,
      limitUnsent(server),
      deadline(server),
      authorization(server),
      ...(server.quorum === undefined ? [] : [withholdSecrets(server.quorum)]),
    ],
    serveRoute(server),
  );
  return (request) => {
    const exchange = new Exchange(request, server);
    if (server.refreshKinds === undefined || !mayLackKind(exchange, server)) return handle(exchange);
    return server.refreshKinds().then(() => handle(new Exchange(request, server)));
  };
}

/**
 * Reports whether the response would show that the server has not received a new CRD yet. Processes that share a port
 * must also agree on their documents.
 */
const mayLackKind = ({ route, info }: Exchange, { sharesPort = false }: ChainParts): boolean =>
  (route.type === 'none' || (route.type === 'document' && sharesPort)) && /^\/(?:apis|openapi)(?:\/|$)/.test(info.path);

function serveRoute(server: ChainParts): Handler {
  const serveResource = resources(server, VERBS);
  const serveAggregated = aggregatedApis(server.aggregation, server.identityHeaders);
  const serveDocument = firstOf(server.features, [
    readsOnly,
    health(server.health),
    version(server.version),
    zPages(server),
    metrics(server.metrics.registry, server.scrape),
    ...(server.usage === undefined ? [] : [usage(server.usage)]),
    discovery(server.discovery),
    openApi(server.openApi),
    tokenKeys(server.tokenIssuer),
    rootPaths(server.discovery, zPagePaths(server.features)),
  ]);
  return async (exchange) => {
    const { route } = exchange;
    switch (route.type) {
      case 'objects':
      case 'connect':
        return serveResource(exchange, route);
      case 'aggregated':
        return serveAggregated(exchange, route.api);
      case 'past':
        return server.servePast?.(exchange, route.operation) ?? pageNotFound(server.features);
      case 'document':
        return serveDocument(exchange);
      case 'none':
        if (route.error !== undefined) throw route.error();
        return pageNotFound(server.features);
    }
  };
}

/** Errors: ApiError 404, in the releases that respond with a Status. */
function pageNotFound(features = BASELINE_FEATURES): Reply {
  if (isAvailable(features, { since: '1.38' })) throw new ApiError(404, 'NotFound', '404 page not found');
  return textReply(404, '404 page not found\n');
}

/** The handler of each verb. */
const VERBS: VerbHandlers = {
  get,
  list: listOrStale,
  watch,
  create,
  update,
  patch,
  delete: deleteOne,
  deletecollection: deleteCollection,
};

/** The parts that filters and endpoints use. */
export type ChainParts = AuthenticationParts &
  AccountParts &
  Routes &
  ZPageParts &
  Parameters<typeof auditedAnswers>[0] &
  Parameters<typeof resources>[0] & {
    /** Limits the requests in flight. */
    readonly limit: Filter;
    readonly usage?: Parameters<typeof usage>[0];
    /** Returns the contents of /metrics. Default: this process's. */
    readonly scrape?: () => Promise<string>;
    /** Lets a worker catch up with a CRD that another one has reported as established. It never rejects. */
    readonly refreshKinds?: (() => Promise<void>) | undefined;
    readonly sharesPort?: boolean;
    readonly interceptor?: Filter | undefined;
    /** Default: the server has started. */
    readonly isStarting?: () => boolean;
    readonly requestTimeoutMs?: number;
    readonly hsts?: string;
    readonly health: HealthParts;
    readonly aggregation: Parameters<typeof aggregatedApis>[0];
    readonly discovery: Discovery;
    readonly openApi: OpenApi;
    readonly servePast?: ServePast | undefined;
    readonly tokenIssuer: TokenIssuer;
  };

const firstOf =
  (features: Features | undefined, endpoints: readonly Endpoint[]): Handler =>
  async (exchange) => {
    for (const endpoint of endpoints) {
      const reply = await endpoint(exchange);
      if (reply !== undefined) return reply;
    }
    return pageNotFound(features);
  };
