import { ApiError } from '../errors.ts';
import type { Filter } from './exchange.ts';

/**
 * Rejects writes, and the reads that a node or a Pod would answer. It precedes admission, so that no webhook is called,
 * not even for a dry run or a review.
 */
export const readOnlyCopy: Filter = async (exchange, next) => {
  if (exchange.route.type === 'connect') throw rejection('it does not connect to nodes, Pods or Services');
  if (!['GET', 'HEAD'].includes(exchange.request.method)) throw rejection('it accepts only get, list and watch');
  return next(exchange);
};

/** kubectl prints the message of this reason as it is. */
const rejection = (why: string): ApiError =>
  new ApiError(403, 'Forbidden', `this is a read-only copy of a past cluster: ${why}`);
