import type { CancelSignal } from '../../base/cancel.ts';
import { messageOf } from '../../base/error-message.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { ApiError, expired, internalError } from '../errors.ts';
import { HANDLER_LIMITS } from './limits.ts';

/**
 * Returns the error for a watch's ERROR event. A client that has the state always gets 410 and lists again, and that
 * list reports a lasting fault. kube-apiserver's cacher sends it no other code, and kopf stops working after one.
 */
export function streamError(error: unknown, { hasState }: { readonly hasState: boolean }): ApiError {
  if (error instanceof ApiError && (error.code === 410 || !hasState)) return error;
  return hasState ? expired(`The watch cannot continue: ${messageOf(error)}`) : internalError(messageOf(error));
}

/** Repeats a read of the store for as long as an election may take, so that a resumed watch needs no new list. */
export async function retryDuringElection<T>(read: () => Promise<T>, clock: Clock, stop: CancelSignal): Promise<T> {
  const deadlineMs = clock.nowMs() + HANDLER_LIMITS.resumeTimeoutMs;
  for (;;) {
    try {
      return await read();
    } catch (error) {
      if (!isTemporary(error) || clock.nowMs() >= deadlineMs) throw error;
      await sleep(clock, HANDLER_LIMITS.resumeRetryMs, stop);
      if (stop.aborted) throw error;
    }
  }
}

const isTemporary = (error: unknown): boolean =>
  error instanceof ApiError && (error.reason === 'ServerTimeout' || error.reason === 'TooManyRequests');
