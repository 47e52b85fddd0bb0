import { roleAggregation } from '../../apiserver/controllers/role-aggregation.ts';
import { workloads } from '../../workloads/workloads.ts';
import { serveParent } from './child.ts';

/** Runs the workload controllers, the scheduler, the simulated nodes and role aggregation for the parent process. */
export function main(): void {
  serveParent((settings, client) => [
    ...workloads(settings).controllers(client),
    ...(settings.controllers.includes(roleAggregation.name) ? [{ record: roleAggregation }] : []),
  ]);
}
