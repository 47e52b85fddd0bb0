import { StoreError } from '../../base/store-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { HOST_LIMITS } from './limits.ts';

/** Repeats `attempt` until it returns something other than undefined, and returns that; undefined after the timeout. */
export async function pollUntil<T>(
  clock: Clock,
  { timeoutMs, pauseMs = HOST_LIMITS.retryMs }: { readonly timeoutMs: number; readonly pauseMs?: number },
  attempt: (isLast: boolean) => T | undefined | Promise<T | undefined>,
): Promise<T | undefined> {
  for (const untilMs = clock.nowMs() + timeoutMs; ; await sleep(clock, pauseMs)) {
    const isLast = clock.nowMs() >= untilMs;
    const result = await attempt(isLast);
    if (result !== undefined || isLast) return result;
  }
}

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

export interface RetryOptions {
  /** Default: every store error. */
  readonly isTransient?: (error: StoreError) => boolean;
  readonly timeoutMs?: number;
}

/** Repeats a step for a bounded time while it fails with a transient store error. Errors: the step's last one. */
export async function retry<T>(clock: Clock, step: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
  const { isTransient = () => true, timeoutMs = HOST_LIMITS.reachMs } = options;
  for (const untilMs = clock.nowMs() + timeoutMs; ; await sleep(clock, HOST_LIMITS.retryMs)) {
    try {
      return await step();
    } catch (error) {
      if (!(error instanceof StoreError && isTransient(error)) || clock.nowMs() > untilMs) throw error;
    }
  }
}

/** Runs `work` and closes the client. */
export const using = <T>(client: KvClient, work: (client: KvClient) => Promise<T>): Promise<T> =>
  work(client).finally(() => client.close());
