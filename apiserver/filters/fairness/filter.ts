import { whenAborted } from '../../../base/cancel.ts';
import type { Clock } from '../../../io/interfaces.ts';
import type { Reply } from '../../handlers/reply.ts';
import { sinkWith, textReply } from '../../handlers/reply.ts';
import { excuse } from '../../request.ts';
import { timeoutOf } from '../deadline.ts';
import type { Exchange, Filter } from '../exchange.ts';
import type { Fairness } from './fairness.ts';
import { FAIRNESS_LIMITS } from './limits.ts';

export interface FairnessParts {
  readonly fairness: Fairness;
  readonly clock: Clock;
  /** How many objects of the resource there are; 0 when they have not been counted. */
  readonly sizeOf: (info: Exchange['info']) => number;
}

/**
 * Admits requests by priority and fairness, or rejects them with 429. A watch holds its seat until it has sent its
 * initial events, or its client stops reading them. Connections to containers are not counted. Source: apiserver
 * pkg/server/filters/priority-and-fairness.go.
 */
export const priorityAndFairness =
  ({ fairness, clock, sizeOf }: FairnessParts): Filter =>
  async (exchange, next) => {
    const { info, user, query, signal, isLongRunning, charge } = exchange;
    const isWatch = info.verb === 'watch';
    if (isLongRunning && !isWatch) return next(exchange);
    const objects = readsMany(exchange) ? atMost(query.get('limit'), sizeOf(info)) : 1;
    const pending = fairness.enter({ info, user, objects, timeoutMs: timeoutOf(query), signal, charge });
    const ticket = pending instanceof Promise ? await excuse(exchange, clock, pending) : pending;
    exchange.headers = ticket.headers;
    if (ticket.type === 'refused') {
      const headers = { 'retry-after': String(ticket.retryAfterSeconds) };
      return textReply(429, 'Too many requests, please try again later.\n', headers);
    }
    let reply: Reply | undefined;
    try {
      reply = await next(exchange);
    } finally {
      if (reply?.type !== 'stream') ticket.leave();
    }
    if (reply.type !== 'stream') return reply;
    // A stream never runs if its client has gone, or its WebSocket handshake fails.
    whenAborted(exchange.request.signal, ticket.leave);
    return untilBegun(reply, ticket.leave, clock);
  };

/** Source: apiserver pkg/util/flowcontrol/request/list_work_estimator.go. */
function readsMany({ info, query }: Exchange): boolean {
  if (info.name !== '' || !info.isResourceRequest) return false;
  if (info.verb === 'list') return true;
  if (info.verb !== 'watch') return false;
  const version = query.get('resourceVersion') ?? '';
  return version === '' || version === '0' || query.get('sendInitialEvents') === 'true';
}

const atMost = (limit: string | null, size: number): number => Math.min(size, Number(limit) || size);

const untilBegun = (reply: Reply & { type: 'stream' }, leave: () => void, clock: Clock): Reply => ({
  ...reply,
  run: async (sink, onBegun) => {
    const drained = (): Promise<void> => sink.drained().finally(clock.after(FAIRNESS_LIMITS.stalledWatchMs, leave));
    try {
      await reply.run(sinkWith(sink, { drained }), () => {
        leave();
        onBegun?.();
      });
    } finally {
      leave();
    }
  },
});
