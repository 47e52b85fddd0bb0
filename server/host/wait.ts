import { messageOf } from '../../base/error-message.ts';
import { StoreError, type StoreErrorCode } from '../../base/store-error.ts';
import { createFailure } from '../../config/usage-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { HOST_LIMITS } from './limits.ts';

/** The result of an attempt that must be repeated. */
export class Pending {
  /** What is awaited, or the message of the `cause`. */
  readonly reason: string;
  /** The transient error with which the attempt has failed. */
  readonly cause: unknown;

  constructor(reason: string, cause: unknown) {
    this.reason = reason;
    this.cause = cause;
  }
}

/** Returns the result with which an attempt asks `waitFor` for another. */
export const pending = (reason = ''): Pending => new Pending(reason, undefined);

/** The limits of a wait, and how it reports. */
export interface Wait<Late = never> {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly pauseMs?: number;
  readonly maxAttempts?: number;
  /** Reports whether an attempt that has failed with this error is repeated. By default, none is. */
  readonly isTransient?: (error: unknown) => boolean;
  /** Reports whether the timeout starts again. */
  readonly isProgress?: (found: Pending) => boolean;
  /** Called when the reason differs from that of the previous attempt. */
  readonly onPending?: (found: Pending) => void;
  /** Returns the result after the last attempt. By default, it throws the cause, or an ExitError with the reason. */
  readonly onTimeout?: (found: Pending) => Late;
}

/**
 * Repeats `attempt` while it returns `pending()` or fails with a transient error, and returns its result. The last
 * attempt is the first that begins after the timeout, or fails after it. Errors: those of `attempt` and `onTimeout`.
 */
export async function waitFor<T, Late = never>(
  wait: Wait<Late>,
  attempt: (isLast: boolean) => T | Pending | Promise<T | Pending>,
): Promise<T | Late> {
  const { clock, timeoutMs, pauseMs = HOST_LIMITS.retryMs, onTimeout = fail } = wait;
  let untilMs = clock.nowMs() + timeoutMs;
  let previous: string | undefined;
  for (let count = 1; ; count++) {
    const isLast = clock.nowMs() >= untilMs;
    let found: T | Pending;
    try {
      found = await attempt(isLast);
    } catch (error) {
      if (!wait.isTransient?.(error)) throw error;
      found = new Pending(messageOf(error), error);
    }
    if (!(found instanceof Pending)) return found;
    if (wait.isProgress?.(found)) untilMs = clock.nowMs() + timeoutMs;
    if (found.reason !== previous) wait.onPending?.(found);
    previous = found.reason;
    const isLate = (isLast || found.cause !== undefined) && clock.nowMs() >= untilMs;
    if (isLate || count === wait.maxAttempts) return onTimeout(found);
    await sleep(clock, pauseMs);
  }
}

function fail({ reason, cause }: Pending): never {
  throw cause ?? createFailure(reason);
}

/** Returns a wait that repeats an attempt after a StoreError: by default, after any. */
export const storeRetries = (clock: Clock, isTransient: (code: StoreErrorCode) => boolean = () => true): Wait => ({
  clock,
  timeoutMs: HOST_LIMITS.reachMs,
  isTransient: (error) => error instanceof StoreError && isTransient(error.code),
});

/** Settles like `work`, or with the result of `onTimeout`. The work is not canceled. */
export function withTimeout<T>(clock: Clock, timeoutMs: number, work: Promise<T>, onTimeout: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = clock.after(timeoutMs, () => resolve(Promise.resolve().then(onTimeout)));
    void work.then(resolve, reject).finally(cancel);
  });
}

/** Returns a function that returns for how long its calls have had the same `mark`. */
export function createIdleTimer(clock: Clock): (mark: unknown) => number {
  let last: { readonly mark: unknown; readonly atMs: number } | undefined;
  return (mark) => {
    if (last === undefined || last.mark !== mark) last = { mark, atMs: clock.nowMs() };
    return clock.nowMs() - last.atMs;
  };
}

/** Runs `work` and closes the client. */
export const using = <T>(client: KvClient, work: (client: KvClient) => Promise<T>): Promise<T> =>
  work(client).finally(() => client.close());
