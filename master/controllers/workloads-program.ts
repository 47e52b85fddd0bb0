import { parentPort, workerData } from 'node:worker_threads';
import { runGuest } from '../../apiserver/controllers/thread/guest.ts';
import { assert } from '../../base/assert.ts';
import { nodeRandom } from '../../io/node/random.ts';
import { workloads } from '../../workloads/workloads.ts';
import { machineClock } from '../process/machine.ts';
import { MemoryMonitor } from '../process/memory-monitor.ts';
import type { WorkloadsData } from './workloads-thread.ts';

const MEASURE_MS = 500;

/** Runs the workload controllers, the scheduler and the simulated nodes for the API server on the parent thread. */
export function main(): void {
  assert(parentPort !== null, 'the workloads run on a worker thread');
  const { settings, usage } = workerData as WorkloadsData;
  const memory = new MemoryMonitor(usage, 'workloads');
  setInterval(() => memory.pressure(), MEASURE_MS).unref();
  runGuest(parentPort, {
    extension: workloads(settings),
    clock: machineClock,
    random: nodeRandom,
  });
}
