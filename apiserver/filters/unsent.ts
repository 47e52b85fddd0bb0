import { whenAborted } from '../../base/cancel.ts';
import type { Accounts } from '../accounts/accounts.ts';
import type { RequestCharge } from '../accounts/charge.ts';
import { isAdministrator } from '../accounts/parties.ts';
import { ApiError, timeout } from '../errors.ts';
import { type Sink, sinkWith } from '../handlers/reply.ts';
import type { Exchange, Filter } from './exchange.ts';
import { FILTER_LIMITS } from './limits.ts';

/**
 * Limits the memory of the responses that a user has yet to read. kube-apiserver limits them by keeping their seats,
 * which lets one user block a whole priority level. system:masters is exempt. Errors: ApiError 429, 504.
 */
export const limitUnsent =
  ({ accounts: { maxUnsentBytes } }: { readonly accounts: Accounts }): Filter =>
  async (exchange, next) => {
    const reply = await next(exchange);
    const { user, request, info, charge } = exchange;
    if (charge === undefined) return reply;
    const maxBytes = isAdministrator(user) ? Number.POSITIVE_INFINITY : maxUnsentBytes;
    if (reply.type === 'stream' && (info.verb === 'watch' || isProxied(exchange)))
      return { ...reply, run: (sink, onBegun) => reply.run(chargedSink(sink, charge, maxBytes), onBegun) };
    const heldBytes = reply.type === 'bytes' ? reply.body.length : reply.type === 'chunks' ? reply.heldBytes : 0;
    if (heldBytes < FILTER_LIMITS.minCountedBytes) return reply;
    checkTotal(charge.account.total('unsentBytes') / maxBytes, request.method);
    const countedBytes = Math.min(heldBytes, Math.ceil(FILTER_LIMITS.maxCountedShare * maxUnsentBytes));
    charge.holdUnsent(countedBytes);
    whenAborted(request.signal, () => charge.holdUnsent(-countedBytes));
    return reply;
  };

const isProxied = ({ route }: Exchange): boolean => route.type === 'connect' || route.type === 'aggregated';

function checkTotal(usedShare: number, method: string): void {
  const { unsentFactorForWrites, retryAfterSeconds } = FILTER_LIMITS;
  if ((method === 'GET' || method === 'HEAD') && usedShare >= 1)
    throw new ApiError(429, 'TooManyRequests', 'too many responses are unread, please try again later', {
      retryAfterSeconds,
    });
  if (usedShare >= unsentFactorForWrites)
    throw timeout('the request was processed, but too many responses are unread', 0);
}

/** Counts what a watch or a proxied response waits to send, and ends it beyond the limit or in a shortage. */
function chargedSink(sink: Sink, charge: RequestCharge, maxBytes: number): Sink {
  if (Number.isFinite(maxBytes))
    whenAborted(
      sink.closed,
      charge.allowEnding(() => sink.destroy()),
    );
  let waitingBytes = 0;
  const noteFull = (parts: readonly Buffer[]): false => {
    const lastBytes = parts.reduce((sum, { length }) => sum + length, 0);
    waitingBytes = Math.max(lastBytes, FILTER_LIMITS.fullSocketBytes);
    return false;
  };
  return sinkWith(sink, {
    write: (chunk) => sink.write(chunk) || noteFull([chunk]),
    writeParts: (parts) => sink.writeParts(parts) || noteFull(parts),
    async drained() {
      const sizeBytes = waitingBytes;
      waitingBytes = 0;
      if (sizeBytes > 0 && charge.account.total('unsentBytes') >= maxBytes) sink.destroy();
      charge.holdUnsent(sizeBytes);
      await sink.drained();
      charge.holdUnsent(-sizeBytes);
    },
  });
}
