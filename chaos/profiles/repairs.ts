import type { Prng } from '../../base/prng.ts';
import type { SimMember } from '../sim/sim-member.ts';
import type { World } from '../sim/world.ts';
import type { Profile } from './profile.ts';
import { healAll, isolate, soon } from './steps.ts';

/** Members whose databases are damaged while they run. No operator restarts them. */
export const repairs: Profile = {
  story: 'databases are damaged under running members, which are cut off or killed while they repair themselves',
  isByName: true,
  plan: { tickMs: 20, durationMs: 6000, clients: 4, thinkMs: 40, faultPauseMs: 1500, faults: ['network'] },
  aim: async (world, prng) => {
    while (!world.isOver) {
      await world.clock.sleep(prng.unit() * 800);
      const victim = (prng.chance(0.4) ? world.leader : undefined) ?? prng.pick(world.present);
      const healthy = world.present.filter((other) => other !== victim && other.running?.member.isServing);
      if (world.isOver || healthy.length < world.present.length / 2) continue;
      await damage(world, victim, prng);
      if (prng.chance(0.3)) isolate(world, victim);
      await world.clock.sleep(prng.unit() * prng.pick([80, 800]));
      if (!world.isOver && prng.chance(0.3)) victim.crash(prng.pick(['process', 'power'] as const));
      healAll(world);
    }
  },
};

async function damage(world: World, victim: SimMember, prng: Prng): Promise<void> {
  const { running } = victim;
  if (running === undefined || !running.member.isServing) return;
  const { replica, machine } = running.member;
  victim.wasDamaged = true;
  if (prng.chance(0.5)) {
    world.noteFault(`${victim.name} misses a row`);
    replica.writer.readRevisions([{ main: 0, sub: 1 }], machine.compactRevision).catch(() => undefined);
    return;
  }
  world.noteFault(`the database of ${victim.name} fails all further writes`);
  victim.failBackend('CORRUPT');
  await soon(world, () => running.member.fenced, 500);
  victim.failBackend(undefined);
}
