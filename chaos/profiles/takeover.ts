import type { Profile } from './profile.ts';

/** Members that take over from another store, with the production timeouts. */
export const takeover: Profile = {
  story: 'members copy an etcd, and switch or abandon, with faults at every step',
  plan: {
    members: 3,
    tickMs: 100,
    durationMs: 12_000,
    clients: 3,
    thinkMs: 150,
    faults: [],
    compactions: 0.005,
    comparesEvery: 8,
    drift: 0,
  },
  scenario: async (world) => (await import('../sim/takeover/scenario.ts')).runTakeover(world),
};
