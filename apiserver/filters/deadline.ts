import { Cancellation, type CancelSignal } from '../../base/cancel.ts';
import { goDurationMs } from '../../base/go-duration.ts';
import type { Clock } from '../../io/interfaces.ts';
import { badRequest, requestTimedOut } from '../errors.ts';
import type { Filter } from './exchange.ts';
import { FILTER_LIMITS } from './limits.ts';

/**
 * Gives every request that is not long-running --request-timeout, or less when its `timeout=` says so. The time includes
 * sending the response. A request about the past has it for sending alone. Errors: ApiError 400, 504.
 */
export const deadline =
  ({ clock, requestTimeoutMs }: { readonly clock: Clock; readonly requestTimeoutMs?: number }): Filter =>
  async (exchange, next) => {
    if (exchange.isLongRunning && exchange.route.type !== 'past') return next(exchange);
    const timeoutMs = timeoutOf(exchange.query, requestTimeoutMs);
    if (exchange.isLongRunning) return { timeLeftMs: timeoutMs, ...(await next(exchange)) };
    const endMs = clock.nowMs() + timeoutMs;
    exchange.deadlineMs = endMs;
    const reply = await underDeadline(clock, timeoutMs, exchange.signal, (signal) => {
      exchange.signal = signal;
      return next(exchange);
    });
    return { timeLeftMs: endMs - clock.nowMs(), ...reply };
  };

/** Returns a request's timeout: `maxMs`, or the `timeout=` parameter if that is shorter. Errors: ApiError 400. */
export function timeoutOf(query: URLSearchParams, maxMs: number = FILTER_LIMITS.requestTimeoutMs): number {
  const text = query.get('timeout');
  if (text === null || text === '') return maxMs;
  const ms = goDurationMs(text);
  if (ms === undefined) throw badRequest('invalid timeout specified in the request URL');
  if (ms === 0) return maxMs;
  return Math.min(maxMs, Math.max(FILTER_LIMITS.minTimeoutMs, ms));
}

/**
 * Runs a request until its deadline passes or its client disconnects. Errors: ApiError 504 at the deadline, without
 * waiting for `run` to finish.
 */
function underDeadline<T>(
  clock: Clock,
  timeoutMs: number,
  client: CancelSignal,
  run: (signal: CancelSignal) => Promise<T>,
): Promise<T> {
  const cancellation = new Cancellation();
  const gone = (): void => cancellation.abort();
  return new Promise((resolve, reject) => {
    const cancel = clock.after(timeoutMs, () => {
      cancellation.abort();
      reject(requestTimedOut());
    });
    client.addEventListener('abort', gone, { once: true });
    const done = (): void => {
      cancel();
      client.removeEventListener('abort', gone);
    };
    run(cancellation).then(
      (value) => {
        done();
        resolve(value);
      },
      (error: unknown) => {
        done();
        reject(error);
      },
    );
  });
}
