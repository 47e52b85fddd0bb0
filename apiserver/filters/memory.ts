import type { AdmissionPlugin } from '../admission/plugin.ts';
import { ApiError } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import type { Verb } from '../request.ts';
import type { Filter } from './exchange.ts';

/** How close the server is to its memory limit. */
export type MemoryPressure = 'none' | 'high' | 'critical';

const RETRY_AFTER_SECONDS = 5;
/** Verbs that need little memory, or free some. */
const ESSENTIAL_VERBS: ReadonlySet<Verb> = new Set(['get', 'delete', 'deletecollection']);

/** Without leases, nodes would be evicted and leaders would step down. */
const isLease = ({ group, plural }: ResourceDefinition): boolean =>
  group === 'coordination.k8s.io' && plural === 'leases';

const shortOfMemory = (): ApiError =>
  new ApiError(429, 'TooManyRequests', 'the server is short of memory, please try again later', {
    retryAfterSeconds: RETRY_AFTER_SECONDS,
  });

/**
 * Rejects new objects under high pressure. It is an admission plugin, so that it also stops the server's own
 * controllers, and updates that create an object. Errors: ApiError 429.
 */
export const noGrowth = (pressure: () => MemoryPressure): AdmissionPlugin => ({
  name: 'MemoryPressure',
  async mutate({ operation, definition, subresource }) {
    const isNew = operation === 'CREATE' && subresource === '' && definition.stored;
    if (isNew && !isLease(definition) && pressure() !== 'none') throw shortOfMemory();
  },
});

/**
 * Under critical pressure, serves only health checks and other documents, single objects, deletions, leases, and reviews
 * of tokens and access. Errors: ApiError 429.
 */
export const shedLoad =
  (pressure: () => MemoryPressure): Filter =>
  (exchange, next) => {
    const { route } = exchange;
    if (route.type !== 'objects' || pressure() !== 'critical') return next(exchange);
    const { verb, definition } = route;
    const isReview = verb === 'create' && !definition.stored;
    return ESSENTIAL_VERBS.has(verb) || isLease(definition) || isReview
      ? next(exchange)
      : Promise.reject(shortOfMemory());
  };
