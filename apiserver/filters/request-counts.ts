import { type CancelSignal, whenAborted } from '../../base/cancel.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { Reply } from '../handlers/reply.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { RequestInfo } from '../request.ts';
import type { Filter } from './exchange.ts';
import type { RequestMetrics } from './metrics.ts';

/** Counts every response and measures its latency. A watch is counted while it lasts. */
export const requestCounts =
  ({
    catalog,
    clock,
    metrics,
  }: {
    readonly catalog: Catalog;
    readonly clock: Clock;
    readonly metrics: RequestMetrics;
  }): Filter =>
  async (exchange, next) => {
    const startedMs = clock.nowMs();
    const reply = await next(exchange);
    const seconds = (clock.nowMs() - startedMs) / 1000;
    const isDryRun = exchange.query.get('dryRun') === 'All';
    const info = countable(catalog, exchange.info);
    const warning = catalog.lookup(info.group, info.version, info.resource)?.deprecationWarning;
    if (warning !== undefined) metrics.deprecated(info, warning);
    const count = (sizeBytes = 0): void =>
      metrics.answered(info, reply.status, {
        seconds,
        excusedSeconds: exchange.excused.ms / 1000,
        isDryRun,
        sizeBytes,
      });
    if (reply.type === 'chunks' && reply.sizeBytes === undefined)
      return measured(reply, exchange.request.signal, count);
    count(reply.type === 'bytes' ? reply.body.length : reply.type === 'chunks' ? reply.sizeBytes : 0);
    return exchange.info.verb === 'watch' && reply.type === 'stream' ? countedWatch(reply, metrics, info) : reply;
  };

/** Reports the size of a body when its request is over. */
function measured(reply: Reply & { type: 'chunks' }, over: CancelSignal, report: (sizeBytes: number) => void): Reply {
  let sizeBytes = 0;
  whenAborted(over, () => report(sizeBytes));
  async function* chunks(): AsyncGenerator<readonly Buffer[]> {
    for await (const chunk of reply.chunks) {
      for (const { length } of chunk) sizeBytes += length;
      yield chunk;
    }
  }
  return { ...reply, chunks: chunks() };
}

const countedWatch = (reply: Reply & { type: 'stream' }, metrics: RequestMetrics, info: RequestInfo): Reply => ({
  ...reply,
  run: async (sink) => {
    const ended = metrics.watching(info);
    try {
      await reply.run(sink);
    } finally {
      ended();
    }
  },
});

/** Paths that clients invent are counted together: each would add a row to the metrics. */
function countable(catalog: Catalog, info: RequestInfo): RequestInfo {
  const definition = catalog.lookup(info.group, info.version, info.resource);
  if (info.isResourceRequest && definition !== undefined) {
    const known = info.subresource === '' || definition.subresources.some(({ name }) => name === info.subresource);
    return known ? info : { ...info, subresource: 'other' };
  }
  return {
    ...info,
    isResourceRequest: false,
    group: '',
    version: '',
    resource: '',
    subresource: '',
    name: '',
    namespace: '',
  };
}
