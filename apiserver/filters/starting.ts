import { ApiError } from '../errors.ts';
import type { Filter } from './exchange.ts';
import { FILTER_LIMITS } from './limits.ts';

/**
 * Asks the client to retry instead of giving an answer that the server may take back once it has read the roles and the
 * definitions: a denial, a review of access, or that a path does not exist. Everything else is served, so that an
 * administrator can repair what holds up the start. Source: apiserver util/notfoundhandler.
 */
export const retryWhileStarting: Filter = (exchange, next) =>
  exchange.isEarly ? withholdProvisional(exchange, next) : next(exchange);

const withholdProvisional: Filter = async (exchange, next) => {
  const { route, info } = exchange;
  const isUnrouted = (route.type === 'none' || route.type === 'document') && info.path.startsWith('/apis/');
  if (info.group === 'authorization.k8s.io') throw stillStarting();
  const reply = await next(exchange).catch((error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    // A rejection by admission is final.
    const isDenial = error.tag === 'denied';
    throw isDenial || (error.code === 404 && isUnrouted) ? stillStarting() : error;
  });
  if (reply.status === 404 && isUnrouted) throw stillStarting();
  return reply;
};

const stillStarting = (): ApiError =>
  new ApiError(503, 'ServiceUnavailable', 'the server is still starting, please try again', {
    retryAfterSeconds: FILTER_LIMITS.retryAfterSeconds,
  });
