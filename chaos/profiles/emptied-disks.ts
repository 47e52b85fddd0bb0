import { MEMBER_LIMITS } from '../../member/limits.ts';
import { emptySome, putBackSome } from '../faults/emptied.ts';
import type { Profile } from './profile.ts';

/**
 * Disks of any number of members restart empty, from the first moment on, in addition to the faults that the seed
 * draws. Versions that do not record the founding cannot detect this, so no disk is emptied where two versions run.
 */
export const emptiedDisks: Profile = {
  story: 'members come back with an empty disk and their first flags, while the cluster is founded and after',
  plan: {
    tickMs: 20,
    durationMs: 6000,
    clients: 3,
    workers: { transactions: 1, leases: 1, locks: 1, watches: 2 },
    thinkMs: 100,
    faultPauseMs: 400,
    foundingListenMs: MEMBER_LIMITS.foundingListenMs,
  },
  aim: async (world, prng) => {
    while (!world.isOver) {
      await world.clock.sleep(prng.pick([100, 1000, 3000]) * prng.unit());
      if (world.isOver) return;
      const what = prng.chance(0.5) ? emptySome(world, prng) : putBackSome(world, prng);
      if (what !== undefined) world.noteFault(what);
    }
  },
};
