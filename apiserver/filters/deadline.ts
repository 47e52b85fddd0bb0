import { Cancellation, type CancelSignal } from '../../base/cancel.ts';
import { goDurationMs } from '../../base/go-duration.ts';
import type { Clock } from '../../io/interfaces.ts';
import { badRequest, timeout } from '../errors.ts';
import type { Filter } from './exchange.ts';
import { FILTER_LIMITS } from './limits.ts';

/**
 * Gives every request that is not long-running a minute, or less when its `timeout=` says so. Errors: ApiError 400,
 * 504.
 */
export const deadline =
  ({ clock }: { readonly clock: Clock }): Filter =>
  (exchange, next) => {
    if (exchange.isLongRunning) return next(exchange);
    return underDeadline(clock, timeoutOf(exchange.query), exchange.signal, (signal) => {
      exchange.signal = signal;
      return next(exchange);
    });
  };

/** How long a request may take: a minute, or less when `timeout=` says so. Errors: ApiError 400. */
export function timeoutOf(query: URLSearchParams): number {
  const text = query.get('timeout');
  if (text === null || text === '') return FILTER_LIMITS.requestTimeoutMs;
  const ms = goDurationMs(text);
  if (ms === undefined) throw badRequest('invalid timeout specified in the request URL');
  if (ms === 0) return FILTER_LIMITS.requestTimeoutMs;
  return Math.min(FILTER_LIMITS.requestTimeoutMs, Math.max(FILTER_LIMITS.minTimeoutMs, ms));
}

/**
 * Runs a request under a deadline and its client's life. Errors: ApiError 504 at the deadline; what `run` does
 * afterwards is not waited for.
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
      reject(timeout('request did not complete within the allotted timeout', 0));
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
