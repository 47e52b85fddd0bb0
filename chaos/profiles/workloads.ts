import { ApiServers } from '../sim/api-servers/guest.ts';
import { workloadControllers } from '../sim/api-servers/setups.ts';
import { apiServers } from './api-servers.ts';
import type { Profile } from './profile.ts';

/** The workload controllers, the scheduler and simulated nodes, on API servers that crash and are cut off. */
export const workloads: Profile = {
  story:
    'Deployments, StatefulSets, DaemonSets and Jobs that change while their controllers and the scheduler fail over',
  plan: { ...apiServers.plan, durationMs: 40_000, comparesEvery: 50 },
  guest: (world, prng) => new ApiServers(world, prng, workloadControllers),
};
