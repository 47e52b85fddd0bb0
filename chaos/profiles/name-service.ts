import type { Prng } from '../../base/prng.ts';
import { LOOKUP_TIMEOUT_MS, SimNameService } from '../sim/name-service.ts';
import type { SimMember } from '../sim/sim-member.ts';
import type { World } from '../sim/world.ts';
import type { Profile } from './profile.ts';
import { healAll, othersThan, soon } from './steps.ts';

/** The time for a restart, two attempts to connect and an election. */
const RECOVERY_MS = 8_000;
/** Longer than an attempt to connect. */
const SLOW_LOOKUP_MS = 3_000;

/** The members that must have a quorum again, and the time that they may spend on lookups. */
interface Expectation {
  readonly members: readonly SimMember[];
  readonly lookupsMs: number;
}

type Scene = (world: World, names: SimNameService, prng: Prng) => Promise<Expectation>;

const SCENES: Readonly<Record<string, Scene>> = {
  'the names of a dead minority get no answer, and another member moves': async (world, names, prng) => {
    const all = othersThan(world, [], prng);
    const dead = all.slice(0, Math.floor((all.length - 1) / 2));
    for (const member of dead) {
      names.set(member.name, prng.chance(0.8) ? 'silent' : 'unknown');
      member.crash('process');
    }
    await world.clock.sleep(prng.between(2, 4) * LOOKUP_TIMEOUT_MS);
    const members = all.slice(dead.length);
    move(prng.pick(members), names);
    // A new process does not know which names are silent, and two of them take all its threads once.
    return { members, lookupsMs: dead.length > 1 ? LOOKUP_TIMEOUT_MS : 0 };
  },
  'all lookups are slow, and all members move': async ({ present }, names) => {
    for (const member of present) {
      names.set(member.name, { delayMs: SLOW_LOOKUP_MS });
      move(member, names);
    }
    return { members: present, lookupsMs: (present.length - 1) * SLOW_LOOKUP_MS };
  },
  'the name service is down, and all connections break': async ({ present, network, clock }, names) => {
    for (const { name } of present) names.set(name, 'silent');
    for (const a of present) for (const b of present) if (a !== b) network.resetBetween(a.name, b.name);
    await clock.sleep(RECOVERY_MS / 2);
    return { members: present, lookupsMs: 0 };
  },
};

/** Checks that members in containers keep their quorum while the name service fails. */
export const nameService: Profile = {
  story: 'members change their addresses, and lookups are slow or get no answer',
  isByName: true,
  plan: { tickMs: 100, durationMs: 200_000, clients: 2, thinkMs: 5_000, faults: [], drift: 0 },
  aim: async (world, prng) => {
    const names = new SimNameService(world.clock);
    world.network.names = names;
    for (const member of world.present) move(member, names);
    const scenes = Object.entries(SCENES);
    for (const [story, play] of [...scenes, prng.pick(scenes)]) {
      await world.clock.sleep(2 * LOOKUP_TIMEOUT_MS + RECOVERY_MS);
      if (world.isOver) return;
      world.noteFault(story);
      const { members, lookupsMs } = await play(world, names, prng);
      const limitMs = RECOVERY_MS + lookupsMs;
      const keepUp = () => members.every(({ running }) => running?.member.keepsUp) || undefined;
      if ((await soon(world, keepUp, limitMs)) === undefined && !world.isOver)
        world.violations.push(`no quorum after ${limitMs} ms when ${story}`);
      healAll(world);
    }
  },
};

function move(member: SimMember, names: SimNameService): void {
  member.crash('process');
  names.move(member.name);
  member.start();
}
