import { whenAborted } from '../../base/cancel.ts';
import { ApiError, timeout } from '../errors.ts';
import { accountOf } from '../handlers/accounts.ts';
import { type Sink, sinkWith } from '../handlers/reply.ts';
import type { Filter } from './exchange.ts';
import { FILTER_LIMITS } from './limits.ts';

/** Changes the bytes that a user's responses occupy, and returns their previous total. */
type Charge = (sizeBytes: number) => number;

/**
 * Limits the memory of the responses that a user has yet to read. kube-apiserver limits them by keeping their seats,
 * which lets one user block a whole priority level. system:masters is exempt. Errors: ApiError 429, 504.
 */
export function limitUnsent(): Filter {
  const totals = new Map<string, number>();
  const chargeTo =
    (account: string): Charge =>
    (sizeBytes) => {
      const before = totals.get(account) ?? 0;
      if (before + sizeBytes === 0) totals.delete(account);
      else totals.set(account, before + sizeBytes);
      return before;
    };
  return async (exchange, next) => {
    const reply = await next(exchange);
    const { user, request, info } = exchange;
    const account = accountOf(user);
    if (account === undefined) return reply;
    if (reply.type === 'stream' && info.verb === 'watch')
      return { ...reply, run: (sink, onBegun) => reply.run(chargedSink(sink, chargeTo(account)), onBegun) };
    const heldBytes = reply.type === 'bytes' ? reply.body.length : reply.type === 'chunks' ? reply.heldBytes : 0;
    if (heldBytes < FILTER_LIMITS.minCountedBytes) return reply;
    const charge = chargeTo(account);
    checkTotal(charge(0), request.method);
    const countedBytes = Math.min(heldBytes, FILTER_LIMITS.maxCountedBytes);
    charge(countedBytes);
    whenAborted(request.signal, () => charge(-countedBytes));
    return reply;
  };
}

function checkTotal(totalBytes: number, method: string): void {
  const { maxUnsentBytes, maxUnsentBytesForWrites, retryAfterSeconds } = FILTER_LIMITS;
  if ((method === 'GET' || method === 'HEAD') && totalBytes >= maxUnsentBytes)
    throw new ApiError(429, 'TooManyRequests', 'too many responses are unread, please try again later', {
      retryAfterSeconds,
    });
  if (totalBytes >= maxUnsentBytesForWrites)
    throw timeout('the request was processed, but too many responses are unread', 0);
}

/**
 * Counts the initial or missed events that a watch waits to send, and ends the watch beyond the limit. Live events,
 * which arrive through `write`, are shared by all watchers.
 */
function chargedSink(sink: Sink, charge: Charge): Sink {
  let waitingBytes = 0;
  return sinkWith(sink, {
    writeParts(parts) {
      const hasRoom = sink.writeParts(parts);
      if (!hasRoom) waitingBytes = parts.reduce((sum, { length }) => sum + length, 0);
      return hasRoom;
    },
    async drained() {
      const sizeBytes = waitingBytes;
      waitingBytes = 0;
      if (charge(sizeBytes) >= FILTER_LIMITS.maxUnsentBytes && sizeBytes > 0) sink.destroy();
      await sink.drained();
      charge(-sizeBytes);
    },
  });
}
