import { setTimeout as pause } from 'node:timers/promises';
import { EMBED_LIMITS } from './limits.ts';

/** Waits for an API server to be ready. Errors: a timeout, with `advice` on how to get its log. */
export async function inTime(ready: Promise<void>, advice: string): Promise<void> {
  const late = new AbortController();
  const timeout = pause(EMBED_LIMITS.readyMs, undefined, { signal: late.signal }).then(() => {
    throw new Error(`an API server is not ready after ${EMBED_LIMITS.readyMs / 1000} s; ${advice} for details`);
  });
  timeout.catch(() => undefined); // aborted
  await Promise.race([ready, timeout]).finally(() => late.abort());
}
