import type { Profile } from './profile.ts';

/** An original cluster and its successor, with the production timeouts. The scenario creates its own machines. */
export const generations: Profile = {
  story: 'a cluster is restored or recovered, for real or as a trial, and its old masters return',
  plan: { members: 0, tickMs: 200, faults: [], drift: 0 },
  scenario: async (world) => (await import('../sim/generations/scenario.ts')).runGenerations(world),
};
