import type { ApiClient, ExtensionController } from '../../apiserver/controller-api/api-client.ts';
import { runGuest } from '../../apiserver/controller-runner/process/guest.ts';
import { nodeRandom } from '../../io/node/random.ts';
import type { WorkloadSettings } from '../../workloads/workloads.ts';
import { machineClock } from '../process/machine.ts';
import { MemoryMonitor } from '../process/memory-monitor.ts';
import { attachToParent, FIRST_PIPE } from '../process/part-process.ts';
import { noteStarted } from '../process/started.ts';
import { openPort } from './port.ts';
import { PipeTracer } from './trace.ts';

/** Runs controllers for the API server in the parent process, whose first message has the settings. */
export function serveParent(
  create: (settings: WorkloadSettings, client: ApiClient) => readonly ExtensionController[],
): void {
  attachToParent('controllers');
  // Node writes a CPU profile only at a normal exit.
  process.once('SIGUSR2', () => process.exit());
  process.once('message', (settings: WorkloadSettings) => {
    runGuest(openPort(process, new MemoryMonitor()), {
      extension: { controllers: (client) => create(settings, client) },
      clock: machineClock,
      random: nodeRandom,
      tracer: new PipeTracer(FIRST_PIPE),
    });
    noteStarted();
  });
}
