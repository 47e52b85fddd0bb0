import { executionAsyncResource } from 'node:async_hooks';
import { stat } from 'node:fs';

const kept: unknown[] = [];

/**
 * Retains one instance of each short-lived Node object that a busy member's optimized code depends on: an immediate, a
 * tick and a file system request (docs/decisions/hidden-classes.md).
 */
export function keepHiddenClasses(): void {
  if (kept.length > 0) return;
  kept.push(setImmediate(() => undefined));
  process.nextTick(() => kept.push(executionAsyncResource()));
  stat('/', () => kept.push(executionAsyncResource()));
}
