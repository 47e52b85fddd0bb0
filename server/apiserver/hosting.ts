import type { ApiServerOptions } from '../../apiserver/server.ts';
import type { ApiServerSettings } from '../../config/apiserver/settings.ts';
import type { ForkSettings } from '../../workloads/nodes/fork.ts';
import { workloads } from '../../workloads/workloads.ts';
import { placeControllers } from '../controllers/placement.ts';
import { MemoryMonitor } from '../process/memory-monitor.ts';
import { collectProcessMetrics } from '../process/process-metrics.ts';

const REVISION_SAMPLE_MS = 1_000;

/** What depends on whether an API server has its process to itself. */
export interface Hosting {
  readonly options: Pick<
    ApiServerOptions,
    | 'extension'
    | 'controllersProcess'
    | 'monitorsQuorum'
    | 'keepsIdentityLease'
    | 'hasOwnMember'
    | 'host'
    | 'collectProcess'
    | 'revisionSampleMs'
  >;
  /** Whether it connects to the stores of --etcd-servers-overrides, and records them. */
  readonly usesOtherStores: boolean;
}

/** What an API server exchanges with the master that supervises it. */
export interface Supervision {
  /** Called when the controllers' process exits unexpectedly. */
  readonly onControllersExit?: (reason: string) => void;
  /** A monitor that knows the master's other processes. */
  readonly memory?: MemoryMonitor;
  /** Default: always. */
  readonly keepsIdentityLease?: () => boolean;
}

/** Hosts a server in a test's process. It leaves the memory alone, and stays idle between the test's requests. */
export function hostEmbedded(settings: ApiServerSettings, fork?: ForkSettings): Hosting {
  // Tests that advance the clock rely on a Job's documented second.
  const extension = workloads({ ...settings, entryPointMs: 1_000, fork });
  return {
    options: { extension, collectProcess: collectProcessMetrics, revisionSampleMs: fork && REVISION_SAMPLE_MS },
    usesOtherStores: settings.overrides.stores.length > 0,
  };
}

/** Hosts a server in one of Keelson's own processes. */
export function hostInOwnProcess(
  settings: ApiServerSettings,
  { onControllersExit, memory = new MemoryMonitor(), keepsIdentityLease = () => true }: Supervision,
): Hosting {
  return {
    options: {
      extension: workloads(settings),
      controllersProcess: placeControllers(settings, memory, onControllersExit),
      monitorsQuorum: true,
      keepsIdentityLease,
      hasOwnMember: settings.hasOwnMember,
      host: { memory: () => memory.use(), busyMs: () => performance.eventLoopUtilization().active },
      revisionSampleMs: REVISION_SAMPLE_MS,
      collectProcess: collectProcessMetrics,
    },
    usesOtherStores: true,
  };
}
