import type { Profile } from './profile.ts';

/** Masters that manage their own membership, keys and settings, with the production timeouts. */
export const masters: Profile = {
  story: 'masters found a cluster, join, leave, rotate keys and change settings, with faults at every step',
  plan: {
    members: 4,
    tickMs: 200,
    durationMs: 150_000,
    clients: 2,
    thinkMs: 3000,
    faults: ['network', 'process', 'power'],
    faultPauseMs: 50_000,
    operatorPauseMs: 90_000,
    comparesEvery: 8,
    drift: 0,
  },
  // Imported on demand, because the other profiles need nothing of server/master.
  scenario: async (world) => (await import('../sim/masters/scenario.ts')).runMasters(world),
};
