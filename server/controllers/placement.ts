import type { GuestLauncher } from '../../apiserver/controller-runner/process/host.ts';
import { WORKLOAD_CONTROLLERS } from '../../workloads/names.ts';
import type { WorkloadSettings } from '../../workloads/workloads.ts';
import type { MemoryMonitor } from '../process/memory-monitor.ts';
import { SUPERVISED } from '../process/shutdown.ts';
import { spawnControllers } from './spawn.ts';

/** `keelson up` with fewer simulated nodes, which hold about 1,000 Pods, saves the process's start time and memory. */
const LARGE_SIMULATION_NODES = 10;

const hasWorkloads = ({ controllers, simulatedNodes }: WorkloadSettings): boolean =>
  simulatedNodes > 0 || WORKLOAD_CONTROLLERS.some((name) => controllers.includes(name));

/** Returns the launcher of the controllers' process, or undefined if they run in the API server's own. */
export function placeControllers(
  settings: WorkloadSettings,
  memory: MemoryMonitor,
  onExit?: GuestLauncher['onExit'],
): GuestLauncher | undefined {
  const isSmall = process.env[SUPERVISED] !== undefined && settings.simulatedNodes < LARGE_SIMULATION_NODES;
  const isSeparate = !isSmall || process.env['KEELSON_CONTROLLER_THREAD'] === 'always';
  return isSeparate && hasWorkloads(settings) ? { spawn: () => spawnControllers(settings, memory), onExit } : undefined;
}
