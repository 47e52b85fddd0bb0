import type { Profile } from './profile.ts';

/** Whole masters with the production timeouts. The scenario creates its own machines. */
export const life: Profile = {
  story:
    'an operator runs every command that changes masters, during faults, and then follows the advice of the status',
  plan: { members: 0, faults: [], drift: 0 },
  // Imported on demand, because the other profiles need nothing of server/master.
  scenario: async (world) => (await import('../sim/life/lab.ts')).simulateLife(world),
};
