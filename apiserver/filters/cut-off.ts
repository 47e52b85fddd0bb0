import { ApiError } from '../errors.ts';
import { NO_QUORUM, type QuorumMonitor } from '../store/quorum-monitor.ts';
import type { Exchange, Filter } from './exchange.ts';
import { FILTER_LIMITS } from './limits.ts';

/**
 * Rejects the requests that can reveal a Secret or a credential while the server has no quorum. It then cannot learn
 * of a revoked certificate or a deleted binding. Its other cached reads continue.
 */
export const withholdSecrets =
  (quorum: Pick<QuorumMonitor, 'isOutdated'>): Filter =>
  (exchange, next) => {
    if (!quorum.isOutdated || !mayRevealSecret(exchange)) return next(exchange);
    const { retryAfterSeconds } = FILTER_LIMITS;
    const message = `${NO_QUORUM}, so it cannot confirm your access to secret data`;
    return Promise.reject(new ApiError(503, 'ServiceUnavailable', message, { retryAfterSeconds }));
  };

function mayRevealSecret({ route, info }: Exchange): boolean {
  // A container has its Secrets, and the history has earlier ones.
  if (route.type === 'connect' || route.type === 'past') return true;
  // A watch gets 429, after which clients keep their caches.
  if (route.type !== 'objects' || route.verb === 'watch' || info.group !== '') return false;
  return info.resource === 'secrets' || (info.resource === 'serviceaccounts' && info.subresource === 'token');
}
