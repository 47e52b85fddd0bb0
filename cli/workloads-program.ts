import { parentPort, workerData } from 'node:worker_threads';
import { runGuest } from '../apiserver/controllers/thread/guest.ts';
import { assert } from '../base/assert.ts';
import { nodeRandom } from '../io/node/random.ts';
import { type WorkloadSettings, workloads } from '../workloads/workloads.ts';
import { machineClock } from './run/machine.ts';

/** Runs the workload controllers, the scheduler and the simulated nodes for the API server on the parent thread. */
export function main(): void {
  assert(parentPort !== null, 'the workloads run on a worker thread');
  runGuest(parentPort, {
    extension: workloads(workerData as WorkloadSettings),
    clock: machineClock,
    random: nodeRandom,
  });
}
