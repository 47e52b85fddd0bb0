import type { Reply } from '../../handlers/reply.ts';
import { textReply } from '../../handlers/reply.ts';
import { timeoutOf } from '../deadline.ts';
import type { Exchange, Filter } from '../exchange.ts';
import type { Fairness } from './fairness.ts';

export interface FairnessParts {
  readonly fairness: Fairness;
  /** How many objects of the resource there are; 0 when they have not been counted. */
  readonly sizeOf: (info: Exchange['info']) => number;
}

/**
 * Admits requests by priority and fairness, or rejects them with 429. A watch holds its seat until it has sent its
 * initial events. Connections to containers are not counted. Source: apiserver
 * pkg/server/filters/priority-and-fairness.go.
 */
export const priorityAndFairness =
  ({ fairness, sizeOf }: FairnessParts): Filter =>
  async (exchange, next) => {
    const { info, user, query, signal, isLongRunning } = exchange;
    const isWatch = info.verb === 'watch';
    if (isLongRunning && !isWatch) return next(exchange);
    const objects = readsMany(exchange) ? atMost(query.get('limit'), sizeOf(info)) : 1;
    const pending = fairness.enter({ info, user, objects, timeoutMs: timeoutOf(query), signal });
    const turn = pending instanceof Promise ? await pending : pending;
    exchange.headers = turn.headers;
    if (turn.type === 'refused') {
      const headers = { 'retry-after': String(turn.retryAfterSeconds) };
      return textReply(429, 'Too many requests, please try again later.\n', headers);
    }
    let reply: Reply | undefined;
    try {
      reply = await next(exchange);
    } finally {
      if (reply?.type !== 'stream') turn.leave();
    }
    return reply.type === 'stream' ? untilBegun(reply, turn.leave) : reply;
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

const untilBegun = (reply: Reply & { type: 'stream' }, leave: () => void): Reply => ({
  ...reply,
  run: async (sink, onBegun) => {
    try {
      await reply.run(sink, () => {
        leave();
        onBegun?.();
      });
    } finally {
      leave();
    }
  },
});
