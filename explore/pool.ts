import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { RUNNER_LIMITS } from './limits.ts';

/** Runs tasks at the same time, and passes their results to one consumer. No task starts while the consumer is busy. */
export async function* inParallel<T>(
  start: (signal: AbortSignal) => Promise<T> | undefined,
  limit: () => number,
): AsyncGenerator<T> {
  const unneeded = new AbortController();
  const running = new Set<Promise<void>>();
  const ended: Promise<T>[] = [];
  const add = (task: Promise<T> | undefined): void => {
    if (task === undefined) return;
    const watched = Promise.allSettled([task]).then(() => {
      running.delete(watched);
      ended.push(task);
    });
    running.add(watched);
  };
  try {
    for (let hasRoom = true; ; hasRoom = await measureRoom()) {
      for (let task = ended.shift(); task !== undefined; task = ended.shift()) yield await task;
      if (running.size === 0 || (hasRoom && running.size < limit())) add(start(unneeded.signal));
      if (running.size === 0) return;
    }
  } finally {
    unneeded.abort();
    await Promise.all(running);
  }
}

/** Reports whether this thread can serve another cluster. Waiting for a core counts as being busy. */
async function measureRoom(): Promise<boolean> {
  const before = performance.eventLoopUtilization();
  await sleep(RUNNER_LIMITS.admissionMs);
  return performance.eventLoopUtilization(before).utilization < RUNNER_LIMITS.maxUtilization;
}
