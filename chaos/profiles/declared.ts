import type { Profile } from './profile.ts';

/** Declared members as a StatefulSet runs them. The scenario creates its own Pods. */
export const declared: Profile = {
  story: 'a chart is installed, scaled, restarted and restored, while Pods crash and lose their volumes',
  plan: { members: 0, faults: [], drift: 0 },
  scenario: async (world) => (await import('../sim/declared/scenario.ts')).simulateChart(world),
};

/** The same Pods without random faults. The seed is the number of steps. */
export const sequences: Profile = {
  story: 'every short sequence of upgrades, lost volumes, pending Pods and printed advice is played on a chart',
  plan: { members: 0, faults: [], drift: 0 },
  scenario: async (world) => (await import('../sim/declared/enumeration.ts')).enumerateSequences(world),
};
