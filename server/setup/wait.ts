import { messageOf } from '../../base/error-message.ts';
import { printable } from '../../base/printable.ts';
import { createFailure } from '../../config/usage-error.ts';
import { sleep } from '../../io/timers.ts';
import { nodeHost } from '../host/node.ts';
import { pollUntil } from '../host/wait.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Say } from './model.ts';

/** Polls until nothing is awaited, and prints each change. */
export async function waitFor(
  { say, timeoutMs, advice }: { readonly say: Say; readonly timeoutMs: number; readonly advice: string },
  look: () => Promise<string | undefined>,
): Promise<void> {
  let last = '';
  const isDone = await pollUntil(nodeHost.clock, { timeoutMs, pauseMs: SETUP_LIMITS.pollMs }, async () => {
    const awaited = await look().catch((error) => `the API (${messageOf(error)})`);
    if (awaited === undefined) return true;
    if (awaited !== last) say(`  waiting for ${printable(awaited)}`);
    last = awaited;
    return undefined;
  });
  if (!isDone) throw createFailure(`waited ${timeoutMs / 1000} s for ${printable(last)}; ${advice}`);
}

/** Repeats a write to this machine's master, whose requests can time out while a slow machine starts everything. */
export async function withAttempts<T>(work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++)
    try {
      return await work();
    } catch (cause) {
      if (attempt === SETUP_LIMITS.attempts)
        throw createFailure(`${messageOf(cause)}; the master may be down or overloaded, see sudo keelson status`, {
          cause,
        });
      await sleep(nodeHost.clock, SETUP_LIMITS.pollMs);
    }
}
