// Repeats a run on a busy machine, where races show that an idle one hides.
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';

/**
 * Calls `run` `count` times in turn, whatever its results, while one thread for each core computes. Being threads, they
 * cannot outlive this process. No run starts after `signal`.
 * @param {number} count @param {() => Promise<void>} run @param {{ signal: AbortSignal }} options
 */
export async function repeatUnderLoad(count, run, { signal }) {
  const threads = Array.from({ length: availableParallelism() }, () => new Worker('for (;;);', { eval: true }));
  try {
    for (let i = 0; i < count && !signal.aborted; i++) await run();
  } finally {
    await Promise.all(threads.map((thread) => thread.terminate()));
  }
}
