import type { CancelSignal } from '../../base/cancel.ts';
import { StoreError } from '../../base/store-error.ts';
import type { CallOptions } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';

/** When a call times out or is cancelled. */
export interface Deadline {
  readonly atMs: number;
  readonly signal: CancelSignal | undefined;
  /** The error at the deadline: DEADLINE_EXCEEDED for the caller's own timeout, TIMEOUT for the server's. */
  readonly code: 'DEADLINE_EXCEEDED' | 'TIMEOUT';
}

/** Returns the earlier of the caller's deadline and the server's. */
export function deadlineOf(clock: Clock, options: CallOptions | undefined, serverTimeoutMs: number): Deadline {
  const timeoutMs = options?.timeoutMs ?? Number.POSITIVE_INFINITY;
  const isCallers = timeoutMs < serverTimeoutMs;
  return {
    atMs: clock.nowMs() + Math.min(timeoutMs, serverTimeoutMs),
    signal: options?.signal,
    code: isCallers ? 'DEADLINE_EXCEEDED' : 'TIMEOUT',
  };
}

/**
 * Waits for `work` until the deadline. It does not cancel `work`.
 * Errors: those of `work`; REQUEST_CANCELED if the signal fires; the deadline's code, which `late` can replace for the
 * server's timeout.
 */
export function withDeadline<T>(
  clock: Clock,
  deadline: Deadline,
  work: Promise<T>,
  late?: () => StoreError,
): Promise<T> {
  const { signal } = deadline;
  return new Promise((resolve, reject) => {
    const canceled = (): void => finish(() => reject(new StoreError('REQUEST_CANCELED')));
    const expired = (): void =>
      finish(() => reject(deadline.code === 'TIMEOUT' && late ? late() : new StoreError(deadline.code)));
    const cancelTimer = clock.after(Math.max(0, deadline.atMs - clock.nowMs()), expired);
    const finish = (settle: () => void): void => {
      cancelTimer();
      signal?.removeEventListener('abort', canceled);
      settle();
    };
    if (signal?.aborted) canceled();
    else signal?.addEventListener('abort', canceled, { once: true });
    work.then(
      (value) => finish(() => resolve(value)),
      (error: unknown) => finish(() => reject(error)),
    );
  });
}

/** Resolves after `delayMs`; never early. */
export function pause(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => clock.after(delayMs, resolve));
}
