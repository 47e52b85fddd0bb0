import type { Prng } from '../../base/prng.ts';
import type { SimMember } from '../sim/sim-member.ts';
import type { World } from '../sim/world.ts';

/** The machine that gets a fault. */
export interface Victim {
  readonly world: World;
  readonly prng: Prng;
  readonly machine: SimMember;
  /** The names of all other machines. */
  readonly others: readonly string[];
}

const DAY_MS = 86_400_000;

/** Faults of one machine that are never healed. A seed selects one by its position, so new ones go last. */
export const LASTING_FAULTS: Readonly<Record<string, (victim: Victim) => unknown>> = {
  'a hung disk': ({ machine }) => (machine.diskSlowness = 1e12),
  'a fast clock': ({ machine, prng }) => (machine.clockRate = prng.pick([8, 10])),
  'a frozen process': ({ machine }) => machine.pause(),
  'a wrong date': ({ machine, prng }) => (machine.wallOffsetMs = prng.pick([-DAY_MS, 60_000, DAY_MS])),
  'a starved CPU': (victim) => starve(victim, victim.prng.pick([300, 600, 900])),
  'forgotten connections': ({ world }) => {
    for (const from of world.members) for (const to of world.members) world.network.forget(from.name, to.name);
  },
  'no peers': ({ world, machine, others }) => world.network.partition([machine.name], others),
  // Stands for the minutes of writes after which the queue of a hung database is full.
  'a hung database': ({ machine }) =>
    Object.defineProperty(machine.running?.member.replica.writer, 'isFull', { value: true }),
  'a slow disk': ({ machine, prng }) => (machine.diskSlowness = prng.pick([250, 500, 1000, 2000, 5000])),
  'a nearly full disk': ({ machine }) => (machine.freeDiskBytes = 1024),
  'a full disk': ({ machine }) => {
    machine.disk.capacityBytes = 0;
    machine.freeDiskBytes = 0;
    failBackend(machine, 'NO_SPACE');
  },
  'a read-only disk': ({ machine }) => {
    machine.disk.fail('write', () => true);
    failBackend(machine, 'IO');
  },
  'no outgoing packets': ({ world, machine, others }) => world.network.cut([machine.name], others),
  'no incoming packets': ({ world, machine, others }) => world.network.cut(others, [machine.name]),
  'no outgoing connections': ({ world, machine, others }) => {
    for (const other of others) world.network.filter(machine.name, other);
  },
  'no incoming connections': ({ world, machine, others }) => {
    for (const other of others) world.network.filter(other, machine.name);
  },
  'half of its peers': ({ world, machine, others, prng }) => {
    const first = prng.between(0, others.length / 2);
    world.network.partition([machine.name], others.slice(first, first + others.length / 2));
  },
  'packet loss': ({ world, machine, prng }) =>
    world.network.setPacketLoss(machine.name, prng.pick([0.1, 0.2, 0.3, 0.5])),
  'a slow network': ({ world, machine, others, prng }) => {
    const delayMs = prng.pick([100, 200, 400]);
    for (const other of others) world.network.setSlow(machine.name, other, delayMs);
  },
  'a slow clock': ({ machine, prng }) => (machine.clockRate = prng.pick([0.1, 0.2, 0.5])),
  'a process that keeps crashing': (victim) => repeat(victim, 4000, () => victim.machine.crash('process')),
  'a process that keeps freezing': (victim) => starve(victim, victim.prng.pick([2500, 5000, 8000])),
  'a flapping network': (victim) => {
    const { world, machine, others } = victim;
    return repeat(victim, 3000, async () => {
      world.network.partition([machine.name], others);
      await sleepAbout(victim, 3000);
      world.network.reconnect(machine.name);
    });
  },
};

/** Lets a process run for a tenth of the time, between pauses of up to `pauseMs`. */
export function starve(victim: Victim, pauseMs: number): Promise<void> {
  return repeat(victim, pauseMs / 9, async () => {
    victim.machine.pause();
    await sleepAbout(victim, pauseMs);
    victim.machine.resume();
  });
}

async function repeat(victim: Victim, restMs: number, act: () => unknown): Promise<void> {
  while (!victim.world.isOver) {
    await act();
    await sleepAbout(victim, restMs);
  }
}

function sleepAbout({ world, prng }: Victim, mostMs: number): Promise<void> {
  return world.clock.sleep(mostMs * (0.5 + prng.unit() / 2));
}

function failBackend(machine: SimMember, code: 'IO' | 'NO_SPACE'): void {
  if (machine.run !== undefined) machine.run.isExcused = true;
  machine.failBackend(code);
}
