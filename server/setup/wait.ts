import { messageOf } from '../../base/error-message.ts';
import { printable } from '../../base/printable.ts';
import { createFailure } from '../../config/usage-error.ts';
import { nodeHost } from '../host/node.ts';
import { pollUntil } from '../host/wait.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Say } from './model.ts';

/** Polls until nothing is awaited, and prints each change. */
export async function waitFor(
  { say, timeoutMs, unit }: { readonly say: Say; readonly timeoutMs: number; readonly unit: string },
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
  if (!isDone)
    throw createFailure(`waited ${timeoutMs / 60_000} minutes for ${printable(last)}; see journalctl -u ${unit}`);
}
