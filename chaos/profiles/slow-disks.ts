import type { Profile } from './profile.ts';
import { healAll, leaderSoon } from './steps.ts';

/**
 * Disk writes take as long as an election: between being elected and having committed, and between a vote and its write
 * to the disk.
 */
export const slowDisks: Profile = {
  story: 'all disks are slow, and leaders die',
  plan: { members: 3, tickMs: 20, durationMs: 4000, clients: 6, thinkMs: 30, faults: [], drift: 0 },
  aim: async (world, prng) => {
    while (!world.isOver) {
      for (const member of world.present) member.diskSlowness = prng.pick([1, 20, 50, 100]);
      await world.clock.sleep(200 + prng.unit() * 600);
      const leader = await leaderSoon(world, 2000);
      if (leader === undefined || world.isOver) continue;
      const how = prng.pick(['process', 'power'] as const);
      leader.crash(how);
      world.note(() => `! the leader ${leader.name} dies (${how})`);
      await leaderSoon(world, 2000);
      await world.clock.sleep(prng.unit() * 200);
      healAll(world);
    }
  },
};
