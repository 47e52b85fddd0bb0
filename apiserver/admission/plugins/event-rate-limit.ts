import { hash } from 'node:crypto';
import { BoundedMap } from '../../../base/bounded-map.ts';
import type { Clock } from '../../../io/interfaces.ts';
import type { Event } from '../../api/core/event.ts';
import type { EventV1 } from '../../api/events/event-v1.ts';
import { ApiError } from '../../errors.ts';
import type { EventLimit } from '../configuration/shapes.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import type { AdmissionServices } from '../services.ts';

const BUCKETS = 4096;
/** More than a bucket with its digest needs. */
const BUCKET_BYTES = 4096;

/**
 * Keeps a component that floods the cluster with events from filling the store. Source:
 * plugin/pkg/admission/eventratelimit.
 */
export function eventRateLimit({ settings, clock }: Pick<AdmissionServices, 'settings' | 'clock'>): AdmissionPlugin {
  const limiters = (settings.plugins?.eventLimits ?? []).map((limit) => ({
    limit,
    buckets: new Buckets(limit, clock),
  }));
  return {
    name: 'EventRateLimit',
    async validate(request) {
      const { definition, operation, dryRun } = request;
      if (definition.kind !== 'Event' || !definition.builtIn || dryRun) return;
      if (operation !== 'CREATE' && operation !== 'UPDATE') return;
      const reached = limiters.flatMap(({ limit, buckets }) => {
        const key = keyOf(limit, request);
        return buckets.take(key) ? [] : [`limit reached on type ${limit.type} for key ${key}`];
      });
      if (reached.length === 0) return;
      const why = reached.length === 1 ? reached[0] : `[${reached.join(', ')}]`;
      throw new ApiError(429, 'TooManyRequests', `Too many requests: ${why}`);
    },
  };
}

function keyOf({ type }: EventLimit, { namespace, context, object }: AdmissionRequest): string {
  switch (type) {
    case 'Namespace':
      return namespace;
    case 'User':
      return context.user.name;
    case 'SourceAndObject': {
      const event = object as Event | EventV1;
      const [source, about] =
        'involvedObject' in event ? [event.source, event.involvedObject] : [event.deprecatedSource, event.regarding];
      return [source.component, source.host, about.kind, about.namespace, about.name, about.uid, about.apiVersion].join(
        '',
      );
    }
    default:
      return '';
  }
}

/** Token buckets by the digest of their key, so that no key is too large to be limited. The least recently used are evicted. */
class Buckets {
  readonly #limit: EventLimit;
  readonly #clock: Clock;
  readonly #buckets: BoundedMap<{ readonly tokens: number; readonly atMs: number }>;

  constructor(limit: EventLimit, clock: Clock) {
    this.#limit = limit;
    this.#clock = clock;
    const maxEntries = Math.max(0, limit.cacheSize ?? 0) || BUCKETS;
    this.#buckets = new BoundedMap(maxEntries * BUCKET_BYTES, { maxEntries });
  }

  take(key: string): boolean {
    const { qps = 0, burst = 0 } = this.#limit;
    const digest = hash('sha256', key, 'base64');
    const atMs = this.#clock.nowMs();
    const old = this.#buckets.get(digest);
    const tokens = old === undefined ? burst : Math.min(burst, old.tokens + ((atMs - old.atMs) / 1000) * qps);
    const isThere = tokens >= 1;
    this.#buckets.set(digest, { tokens: isThere ? tokens - 1 : tokens, atMs });
    return isThere;
  }
}
