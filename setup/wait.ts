import { printable } from '../base/printable.ts';
import { createFailure } from '../config/usage-error.ts';
import { nodeHost } from '../server/host/node.ts';
import type { Pending, Wait } from '../server/host/wait.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Print } from './model.ts';

/** Returns a wait that prints what it awaits, and tolerates every error. Its timeout is an ExitError with the `advice`. */
export function printedWait(print: Print, timeoutMs: number, advice: string): Wait {
  const describe = ({ reason, cause }: Pending): string => printable(cause ? `the API (${reason})` : reason);
  return {
    clock: nodeHost.clock,
    timeoutMs,
    pauseMs: SETUP_LIMITS.pollMs,
    isTransient: () => true,
    onPending: (found) => print(`  waiting for ${describe(found)}`),
    onTimeout: (found) => {
      throw createFailure(`waited ${timeoutMs / 1000} s for ${describe(found)}; ${advice}`);
    },
  };
}

/** Repeats a call to this machine's master, which can time out while a slow machine starts everything. */
export const MASTER_RETRIES: Wait = {
  clock: nodeHost.clock,
  timeoutMs: Number.POSITIVE_INFINITY,
  maxAttempts: SETUP_LIMITS.attempts,
  pauseMs: SETUP_LIMITS.pollMs,
  isTransient: () => true,
  onTimeout: ({ reason, cause }) => {
    throw createFailure(`${reason}; the master may be down or overloaded, see sudo keelson status`, { cause });
  },
};
