/** Decides how many workers a machine runs, and which of them gets or gives up a connection. */

import { WORKER_LIMITS } from './limits.ts';

export interface WorkerLoad {
  readonly connections: number;
  /** The recent share of time in which its thread was busy. */
  readonly busyShare: number;
}

/** Returns the number of workers for a value of --apiserver-workers. */
export function countWorkers(
  setting: string,
  machine: { readonly cores: number; readonly memoryBytes: number; readonly quotaBytes: number },
): number {
  if (setting !== 'auto') return Number(setting);
  const { cores, spareBytes, minQuotaBytes, maxWorkers } = WORKER_LIMITS.auto;
  const memoryBytes = Math.max(machine.quotaBytes, minQuotaBytes) + spareBytes;
  return Math.max(1, Math.floor(Math.min(machine.cores / cores, machine.memoryBytes / memoryBytes, maxWorkers)));
}

/** Returns the worker with the fewest connections that is not overloaded. A tie spares the first, which has the controllers. */
export function chooseWorker<T extends WorkerLoad>(workers: readonly T[]): T | undefined {
  const able = workers.filter((worker) => !isOverloaded(worker, workers));
  return able.reverse().sort((a, b) => a.connections - b.connections)[0];
}

/** Returns how many connections one of the workers should give up now. */
export function countSurplus(worker: WorkerLoad, workers: readonly WorkerLoad[]): number {
  const { maxMoved, movedShare, crowding } = WORKER_LIMITS;
  const { connections, busyShare } = worker;
  if (isOverloaded(worker, workers)) return Math.min(maxMoved, Math.ceil(movedShare * connections));
  const target = chooseWorker(workers) ?? worker;
  if (target.busyShare > busyShare + crowding.busier) return 0;
  if (connections <= crowding.factor * target.connections + crowding.extra) return 0;
  return Math.min(maxMoved, Math.ceil((connections - target.connections) / workers.length));
}

function isOverloaded({ busyShare }: WorkerLoad, workers: readonly WorkerLoad[]): boolean {
  const { share, lead } = WORKER_LIMITS.overload;
  return busyShare > share && workers.some((other) => other.busyShare + lead < busyShare);
}

/**
 * Returns up to `count` clients to move: every second one by traffic. The heaviest stays, because it would overload the
 * next worker too.
 */
export function chooseMoved<T>(clients: readonly T[], count: number, trafficOf: (client: T) => number): readonly T[] {
  const sorted = clients.toSorted((a, b) => trafficOf(b) - trafficOf(a));
  return sorted.filter((_, i) => i % 2 === 1).slice(0, count);
}
