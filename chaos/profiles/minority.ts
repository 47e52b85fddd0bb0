import type { Prng } from '../../base/prng.ts';
import type { World } from '../sim/world.ts';
import type { Profile } from './profile.ts';
import { healAll, isolate, leaderSoon, othersThan } from './steps.ts';

/** A leader and a follower in a minority partition, and clients that query both. */
export const minority: Profile = {
  story: 'of five members the leader and one follower are cut off from the others, under continuous requests',
  plan: { members: 5, tickMs: 20, durationMs: 3500, clients: 8, thinkMs: 30, faults: [], drift: 0.1 },
  aim: async (world, prng) => {
    while (!world.isOver) {
      await world.clock.sleep(100 + prng.unit() * 400);
      await cutOff(world, prng);
      healAll(world);
    }
  },
};

async function cutOff(world: World, prng: Prng): Promise<void> {
  const leader = await leaderSoon(world, 2000);
  if (leader === undefined || world.isOver) return;
  const [ally] = othersThan(world, [leader], prng);
  if (ally === undefined) return;
  isolate(world, leader, ally);
  world.note(() => `! the leader ${leader.name} and ${ally.name} hear only each other`);
  await world.clock.sleep(world.plan.tickMs * (15 + prng.unit() * 30));
}
