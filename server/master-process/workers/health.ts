import type { ServerReport } from '../../master/run/runtime.ts';
import type { WorkerProcess } from './worker-process.ts';

/** Returns the health of a server with `count` workers. It is ready while any of the running ones is. */
export function mergeHealth(
  running: readonly Pick<WorkerProcess, 'health' | 'isHealthy' | 'isProven'>[],
  count: number,
): Extract<ServerReport, { type: 'health' }> {
  const reports = running.flatMap(({ health }) => health ?? []);
  const statuses = reports.flatMap(({ reconcilers }) => reconcilers);
  const reconcilers = [...new Set(statuses.map(({ name }) => name))].map((name) => {
    const same = statuses.filter((each) => each.name === name);
    const failures = same.reduce((sum, each) => sum + each.failures, 0);
    return { name, failures, error: same.find(({ error }) => error !== undefined)?.error };
  });
  return {
    type: 'health',
    problem: running.some(({ isHealthy }) => isHealthy) ? undefined : (reports[0]?.problem ?? 'no worker has started'),
    lacksWorker: running.filter(({ isProven }) => isProven).length < count,
    reconcilers,
  };
}
