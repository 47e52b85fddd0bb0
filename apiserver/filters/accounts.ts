import { whenAborted } from '../../base/cancel.ts';
import { sizeText } from '../../base/size-text.ts';
import { USAGE_PATH } from '../../base/usage-report.ts';
import type { Accounts } from '../accounts/accounts.ts';
import { RequestCharge } from '../accounts/charge.ts';
import type { Flow, Lane } from '../accounts/flow.ts';
import { isObjectHeartbeat } from '../accounts/heartbeats.ts';
import { ACCOUNT_LIMITS } from '../accounts/limits.ts';
import { accountName, isAdministrator, isComponent } from '../accounts/parties.ts';
import { type Shortages, shortOf } from '../accounts/shortages.ts';
import { ANONYMOUS } from '../authn/users.ts';
import { ApiError } from '../errors.ts';
import { headBytes } from '../http/header-budget.ts';
import type { UserInfo } from '../request.ts';
import { timeoutOf } from './deadline.ts';
import type { Exchange, Filter } from './exchange.ts';
import { FILTER_LIMITS } from './limits.ts';

export interface AccountParts {
  readonly accounts: Accounts;
  readonly shortages: Pick<Shortages, 'memoryRejects'>;
}

/** Counts every response, and ends its charge when the request is over. `next` must not throw. */
export const chargedAnswers =
  ({ accounts }: AccountParts): Filter =>
  async (exchange, next) => {
    const reply = await next(exchange);
    const charge = exchange.charge ?? openCharge(accounts, exchange, { isHeartbeat: false });
    charge.answer(reply.status, { isWatch: exchange.info.verb === 'watch' && reply.type === 'stream' });
    const { route } = exchange;
    if ('definition' in route && route.definition.availability !== undefined && reply.status < 400)
      accounts.noteCaller(exchange.user, route.definition);
    whenAborted(exchange.request.signal, () => charge.close());
    return reply;
  };

/**
 * Charges a request to its user, and serves it in that user's time slices. It is rejected if the user holds too much
 * memory, if it waits too long, or if the server cannot afford it. Errors: ApiError 429.
 */
export const chargedRequests =
  ({ accounts, shortages }: AccountParts): Filter =>
  async (exchange, next) => {
    const { request, user } = exchange;
    const sentBytes = headBytes(request.url, request.rawHeaders);
    const isSmall = sentBytes + Number(request.headers['content-length'] ?? 0) <= ACCOUNT_LIMITS.smallRequestBytes;
    const isHeartbeat = isSmall && isHeartbeatRoute(exchange);
    const charge = openCharge(accounts, exchange, { isHeartbeat });
    const sizeBytes = memoryOf(exchange, sentBytes);
    const rejects = shortages.memoryRejects;
    const maxBytes = accounts.maxHeldBytes * (rejects === undefined ? 1 : ACCOUNT_LIMITS.shortShare);
    if (rejects !== undefined) accounts.shedWatches(maxBytes);
    if (!isAdministrator(user)) {
      if (rejects === 'most' && !isHeartbeat && !isEssential(exchange, { isSmall })) throw shortOf('memory');
      checkHeld(
        user,
        charge.account.total('heldBytes') + sizeBytes,
        isHeartbeat ? 2 * accounts.maxHeldBytes : maxBytes,
      );
    }
    charge.hold(sizeBytes);
    const flow = accounts.arrivals.firstFlow(charge.flow, exchange.info);
    const waitedMs = request.inlet?.waitedMs ?? 0;
    const sinceMs = accounts.clock.nowMs() - waitedMs;
    checkWait(exchange, { flow, waitedMs });
    await accounts.scheduler.wait(charge, flow, waitedMs);
    checkWait(exchange, { flow, waitedMs: accounts.clock.nowMs() - sinceMs });
    return next(exchange);
  };

/** Rejects a request whose client has given up, or probably would before the response. */
function checkWait(
  { request, query, isLongRunning }: Exchange,
  { flow, waitedMs }: { flow: Flow; waitedMs: number },
): void {
  const { maxWaitMs, maxCommonWaitMs, minLateMs, lateShare } = ACCOUNT_LIMITS;
  if (waitedMs > (flow.isCommon ? maxCommonWaitMs : maxWaitMs) || request.signal.aborted)
    throw tooMany(
      flow.isCommon ? 'too many requests of nodes are waiting' : 'too many requests of this user are waiting',
    );
  if (waitedMs > minLateMs && !isLongRunning && waitedMs > lateShare * timeoutOf(query))
    throw tooMany('the server is too busy to respond within the timeout of this request');
}

/** A request that fails authentication is the anonymous user's. */
function openCharge(accounts: Accounts, exchange: Exchange, { isHeartbeat }: { readonly isHeartbeat: boolean }) {
  const { route, request } = exchange;
  const charge = new RequestCharge(accounts, exchange.hasUser ? exchange.user : ANONYMOUS, {
    queue: isHeartbeat ? 'heartbeats' : 'requests',
    definition: 'definition' in route ? route.definition : undefined,
    verb: exchange.isLongRunning ? '' : exchange.info.verb,
  });
  charge.lane = laneOf(exchange);
  request.inlet?.assign(charge);
  exchange.charge = charge;
  return charge;
}

function laneOf({ route, info }: Exchange): Lane {
  if (route.type === 'document') return info.path.startsWith('/openapi/') ? 'shared' : 'reads';
  return route.type === 'objects' && route.verb === 'get' ? 'reads' : 'ordinary';
}

const HEALTH = /^\/(?:healthz|livez|readyz)(?:\/|$)/;

/** Reports whether a request shows that its sender or this server is alive. */
function isHeartbeatRoute({ route, info }: Exchange): boolean {
  if (route.type === 'document') return HEALTH.test(info.path) || info.path === USAGE_PATH;
  return route.type === 'objects' && isObjectHeartbeat(info);
}

/** Reports whether a request is served while memory is critical. Whether a write may add data is decided later. */
function isEssential({ route, user }: Exchange, { isSmall }: { readonly isSmall: boolean }): boolean {
  if (route.type !== 'objects') return true;
  const { verb, definition } = route;
  if (verb === 'list' || verb === 'watch') return false;
  // Controllers complete deletions by updates, evictions and reports of a status.
  if (isComponent(user)) return true;
  const isReview = verb === 'create' && !definition.stored;
  return isSmall && (isReview || verb === 'get' || verb === 'delete' || verb === 'deletecollection');
}

/** Estimates the memory that a request holds apart from a large body and its response. */
function memoryOf({ request, info, route, isLongRunning }: Exchange, sentBytes: number): number {
  const { requestBytes, watchBytes, bytesPerHeadChar, selector, smallRequestBytes } = ACCOUNT_LIMITS;
  const chars = info.labelSelector.length + info.fieldSelector.length;
  const hasBody = request.method !== 'GET' && request.method !== 'HEAD';
  const bodyBytes = Number(request.headers['content-length'] ?? (hasBody ? smallRequestBytes : 0));
  const isStream = isLongRunning && (route.type === 'connect' || route.type === 'aggregated');
  return (
    (isStream ? ACCOUNT_LIMITS.streamBytes : 0) +
    (info.verb === 'watch' ? watchBytes : requestBytes) +
    bytesPerHeadChar * sentBytes +
    Math.min(selector.bytesPerKeyChar * chars, selector.keysBytes + selector.bytesPerValueChar * chars) +
    (bodyBytes < smallRequestBytes ? bodyBytes : smallRequestBytes)
  );
}

function checkHeld(user: UserInfo, sizeBytes: number, maxBytes: number): void {
  if (sizeBytes > maxBytes)
    throw tooMany(
      `the requests and watches of user ${accountName(user)} would hold more than ${sizeText(maxBytes)} of memory`,
    );
}

const tooMany = (why: string): ApiError =>
  new ApiError(429, 'TooManyRequests', `${why}, please try again later`, {
    retryAfterSeconds: FILTER_LIMITS.retryAfterSeconds,
  });
