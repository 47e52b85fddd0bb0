import type { SimMember } from '../sim/sim-member.ts';
import type { World } from '../sim/world.ts';
import type { FaultKind } from './fault.ts';

/**
 * Network faults: partitions (also one-way), loss (which resets a connection, as in TCP), delays that let connections
 * overtake each other, and slow links. Raft messages are also lost, duplicated or reordered within a connection, which
 * reproduces frequently what reconnects cause occasionally.
 */
export const network: FaultKind = {
  faults: [
    (world, prng) => isolate(world, world.leader ?? prng.pick(world.present)),
    (world, prng) => isolate(world, prng.pick(world.present)),
    (world, prng) => {
      const names = world.present.map(({ name }) => name);
      const group = names.filter(() => prng.chance(0.5));
      const rest = names.filter((name) => !group.includes(name));
      world.network.partition(group, rest);
      return `partition ${group.join(' ')} | ${rest.join(' ')}`;
    },
    (world, prng) => {
      const [from, to] = [prng.pick(world.present).name, prng.pick(world.present).name];
      world.network.cut([from], [to]);
      return `cut ${from}>${to}`;
    },
    (world) => {
      const { leader } = world;
      if (leader === undefined) return undefined;
      world.network.cut(
        world.present.map(({ name }) => name),
        [leader.name],
      );
      return `nothing reaches ${leader.name}`;
    },
    (world, prng) => {
      const { name } = world.leader ?? prng.pick(world.present);
      const others = world.present.filter((other) => other.name !== name && prng.chance(0.7));
      for (const other of others) world.network.refuseBetween(name, other.name);
      return `${name} seems dead to ${others.map((other) => other.name).join(' ') || 'no member'}`;
    },
    (world, prng) => {
      const loss = prng.unit() * 0.03;
      world.network.setLoss(loss);
      return `loss ${loss.toFixed(3)}`;
    },
    (world, prng) => {
      const [lost, doubled, overtaken] = [0.2 * prng.unit(), 0.3 * prng.unit(), 0.3 * prng.unit()];
      const laterMs = prng.pick([20, 200, 2000]);
      world.network.setMessageFaults({ lost, doubled, overtaken, laterMs });
      return `messages: ${lost.toFixed(2)} lost, ${doubled.toFixed(2)} doubled, ${overtaken.toFixed(2)} overtaken by up to ${laterMs} ms`;
    },
    (world, prng) => {
      const delay = prng.between(5, 700);
      world.network.setDelay(1, delay);
      return `delay up to ${delay} ms`;
    },
    (world, prng) => {
      const [a, b] = [prng.pick(world.present).name, prng.pick(world.present).name];
      const moreMs = prng.between(50, 2000);
      world.network.setSlow(a, b, moreMs);
      return `slow ${a}-${b} +${moreMs} ms`;
    },
  ],
  repairs: [
    (world) => {
      world.network.heal();
      return 'heal the network';
    },
    (world) => {
      world.network.heal();
      world.network.setLoss(0);
      world.network.setDelay(0.2, 3);
      return 'a good network';
    },
  ],
};

function isolate(world: World, member: SimMember): string {
  const others = world.present.map(({ name }) => name).filter((name) => name !== member.name);
  world.network.partition([member.name], others);
  return `isolate ${member.name}`;
}
