import { Worker } from 'node:worker_threads';
import type { Thread } from '../../apiserver/controllers/thread/session.ts';
import type { ApiServerOptions } from '../../apiserver/server.ts';
import { heapLimitMib, ownHeapMib } from '../../io/node/memory.ts';
import { WORKLOAD_CONTROLLERS } from '../../workloads/names.ts';
import type { WorkloadSettings } from '../../workloads/workloads.ts';

/** Every setting must be named, because the caller's object has further members that cannot be sent to a thread. */
type AllSettings = { readonly [Name in keyof Required<WorkloadSettings>]: WorkloadSettings[Name] };

export interface WorkloadsData {
  readonly settings: AllSettings;
  /** See `sharedUsage`. */
  readonly usage: Float64Array;
}

export const hasWorkloads = ({ controllers, simulatedNodes }: WorkloadSettings): boolean =>
  simulatedNodes > 0 || WORKLOAD_CONTROLLERS.some((name) => controllers.includes(name));

/** Returns the thread for the workloads, or undefined if the settings select none. */
export function workloadsThread(settings: WorkloadSettings, usage: Float64Array): ApiServerOptions['thread'] {
  const { controllers, simulatedNodes, simulationFile, entryPointMs } = settings;
  if (!hasWorkloads(settings)) return undefined;
  const workerData: WorkloadsData = { settings: { controllers, simulatedNodes, simulationFile, entryPointMs }, usage };
  const resourceLimits = { maxOldGenerationSizeMb: ownHeapMib() ?? heapLimitMib() };
  const spawn = (): Thread => {
    const worker = new Worker(new URL('./workloads-worker.js', import.meta.url), {
      name: 'workloads',
      workerData,
      resourceLimits,
    });
    let cause: unknown;
    worker.on('error', (error) => {
      cause = error;
    });
    // The serving thread publishes its own usage again with its next measurement.
    worker.once('exit', () => usage.fill(0));
    return {
      port: worker,
      exited: new Promise((resolve) => worker.once('exit', (code) => resolve(cause ?? new Error(`exit code ${code}`)))),
      terminate: () => void worker.terminate(),
    };
  };
  return { spawn, isAlwaysUsed: process.env['KEELSON_CONTROLLER_THREAD'] === 'always' };
}
