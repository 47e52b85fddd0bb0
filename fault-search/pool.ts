import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { RUNNER_LIMITS } from './limits.ts';

export interface Tasks {
  /** Starts a task, if there is one now. The signal is aborted when it is no longer needed. */
  start(signal: AbortSignal): Promise<void> | undefined;
  /** Returns how many may run at a time. 0 cancels those that run. */
  limit(): number;
  /** Reports after an interval whether there is CPU time for another task. By default, only this thread counts. */
  measureRoom?(): Promise<boolean>;
}

/** Runs tasks at the same time until none is left. Errors: that of the first task that fails. */
export async function runInParallel({ start, limit, measureRoom = measureOwnRoom }: Tasks): Promise<void> {
  const over = new AbortController();
  const running = new Set<Promise<void>>();
  try {
    for (let hasRoom = true; limit() > 0; hasRoom = await measureRoom()) {
      over.signal.throwIfAborted();
      if (running.size > 0 && (!hasRoom || running.size >= limit())) continue;
      const task = start(over.signal)?.catch((error: unknown) => over.abort(error));
      if (task !== undefined) {
        running.add(task);
        void task.then(() => running.delete(task));
      } else if (running.size === 0) return;
    }
  } finally {
    over.abort();
    await Promise.all(running);
  }
}

/** Reports whether this thread can serve another cluster. Waiting for a core counts as being busy. */
async function measureOwnRoom(): Promise<boolean> {
  const before = performance.eventLoopUtilization();
  await sleep(RUNNER_LIMITS.admissionMs);
  return performance.eventLoopUtilization(before).utilization < RUNNER_LIMITS.maxUtilization;
}
