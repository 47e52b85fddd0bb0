import { apiServers } from './api-servers.ts';
import type { Profile } from './profile.ts';

/** Clients of the single address must make progress under a fault that lasts, with the production timeouts. */
export const degradedMaster: Profile = {
  story: 'one of three masters has a fault that is never healed',
  plan: { ...apiServers.plan, faults: [], drift: 0, durationMs: 50_000, comparesEvery: 50 },
  scenario: async (world) => (await import('../sim/degraded/scenario.ts')).runDegradedMasters(world),
};

/** The same with two faults at once. */
export const degradedMasters: Profile = {
  ...degradedMaster,
  story: 'two of five masters have faults that are never healed',
  plan: { ...degradedMaster.plan, members: 5 },
};

/** The other two profiles omit the report of silent masters, because their bounds must hold without it. */
export const silentMaster: Profile = {
  story: 'one of three masters freezes, and the leader reports it as silent',
  plan: { ...degradedMaster.plan, durationMs: 8000 },
  scenario: async (world) => (await import('../sim/degraded/silent.ts')).runSilentMaster(world),
};
