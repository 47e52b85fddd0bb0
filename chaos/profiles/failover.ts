import type { Prng } from '../../base/prng.ts';
import type { SimMember } from '../sim/sim-member.ts';
import type { World } from '../sim/world.ts';
import type { Profile } from './profile.ts';
import { healAll, leaderSoon, othersThan, soon } from './steps.ts';

const TICK_MS = 100;
/** Well below the shortest election timeout, which is ten ticks. */
const FAILOVER_MS = 5 * TICK_MS;
/** Long enough for restarted members to reconnect and catch up. */
const SETTLE_MS = 20 * TICK_MS;

/** Checks both guarantees of fast failover: a killed leader is replaced immediately, and a healthy one never. */
export const failover: Profile = {
  story: 'leaders are killed, and links to healthy leaders break or flap',
  plan: { members: 3, tickMs: TICK_MS, durationMs: 20_000, clients: 4, thinkMs: 100, faults: [], drift: 0.1 },
  aim: async (world, prng) => {
    while (!world.isOver) {
      await world.clock.sleep(SETTLE_MS);
      const leader = await leaderSoon(world, 4000);
      if (leader === undefined || !isWhole(world)) continue;
      const followers = othersThan(world, [leader], prng);
      if (prng.chance(0.4)) await kill(world, leader);
      else await disturb(world, { leader, followers, prng });
      healAll(world);
    }
  },
};

/** Reports whether all members run and follow one leader. */
function isWhole({ present, leader }: World): boolean {
  return present.every(({ running }) => running !== undefined && running.member.leader === leader?.running?.member.id);
}

async function kill(world: World, leader: SimMember): Promise<void> {
  world.noteFault(`kill the leader ${leader.name}`);
  leader.crash('process');
  const successor = await soon(world, () => world.leader, FAILOVER_MS);
  if (successor === undefined && !world.isOver)
    world.violations.push(`no leader ${FAILOVER_MS} ms after ${leader.name} was killed`);
}

interface Scene {
  readonly leader: SimMember;
  readonly followers: readonly SimMember[];
  readonly prng: Prng;
}

/** Network faults that leave the leader with a quorum for most of every election timeout. */
const DISTURBANCES: Readonly<Record<string, (world: World, scene: Scene) => Promise<void>>> = {
  'one link is refused': async ({ network, clock }, { leader, followers, prng }) => {
    network.refuseBetween(leader.name, prng.pick(followers).name);
    await clock.sleep(prng.between(1, 30) * TICK_MS);
  },
  'all links are reset repeatedly': async ({ network, clock }, { leader, followers, prng }) => {
    for (let round = 0; round < 5; round++) {
      for (const { name } of followers) network.resetBetween(leader.name, name);
      await clock.sleep(prng.between(3, 5) * TICK_MS);
    }
  },
  'the links are refused in turn': async ({ network, clock }, { leader, followers }) => {
    for (const { name } of followers) {
      network.heal();
      network.refuseBetween(leader.name, name);
      await clock.sleep(3 * TICK_MS);
    }
  },
};

async function disturb(world: World, scene: Scene): Promise<void> {
  const [story, run] = scene.prng.pick(Object.entries(DISTURBANCES));
  const termOf = (): number | undefined => scene.leader.running?.member.raftStatus().term;
  const term = termOf();
  world.noteFault(`${story} at the leader ${scene.leader.name}`);
  await run(world, scene);
  if (!world.isOver && termOf() !== term)
    world.violations.push(`the healthy leader ${scene.leader.name} was deposed when ${story}`);
}
