import { ApiServers } from '../sim/api-servers/guest.ts';
import { usualClients } from '../sim/api-servers/setups.ts';
import type { Profile } from './profile.ts';

/** Whole API servers, controllers included, on members that crash and are cut off. */
export const apiServers: Profile = {
  story:
    'three API servers, their leader election, namespaces that come and go, and informers, under crashes and partitions',
  plan: {
    members: 3,
    tickMs: 100,
    durationMs: 60_000,
    clients: 1,
    workers: { transactions: 0, leases: 0, locks: 0, watches: 0 },
    compactions: 0,
    thinkMs: 1_000,
    faultPauseMs: 6_000,
    faults: ['network', 'process'],
    limits: {
      compactEveryEntries: 2_000,
      catchUpEntries: 500,
      followerLogBytes: 0,
      walSegmentBytes: 1024 * 1024,
      walAllocateStepBytes: 256 * 1024,
      checkpointKeys: 500,
    },
    watchLimits: {},
  },
  guest: (world, prng) => new ApiServers(world, prng, usualClients),
};
