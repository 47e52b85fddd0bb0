import type { Prng } from '../../base/prng.ts';
import type { SimMember } from '../sim/sim-member.ts';
import type { World } from '../sim/world.ts';

/** The interval at which a step polls its condition, in milliseconds. */
const PROBE_MS = 2;

/** Waits for `find` to return a value. Returns undefined after `limitMs`, or when the clients have stopped. */
export async function soon<T>(world: World, find: () => T | undefined, limitMs: number): Promise<T | undefined> {
  const untilMs = world.clock.nowMs() + limitMs;
  for (let found = find(); ; found = find()) {
    if (found !== undefined || world.isOver || world.clock.nowMs() >= untilMs) return found;
    await world.clock.sleep(PROBE_MS);
  }
}

/** Returns a leader among `members`, as soon as there is one. */
export function leaderSoon(
  world: World,
  limitMs: number,
  members: readonly SimMember[] = world.present,
): Promise<SimMember | undefined> {
  return soon(world, () => members.find(({ running }) => running?.member.isLeader), limitMs);
}

/** Returns all present members except the given ones, in an order that the seed decides. */
export function othersThan(world: World, members: readonly SimMember[], prng: Prng): readonly SimMember[] {
  const others = world.present.filter((member) => !members.includes(member));
  return others
    .map((member) => ({ member, at: prng.unit() }))
    .sort((a, b) => a.at - b.at)
    .map(({ member }) => member);
}

/** Cuts these off from all others, both ways. */
export function isolate(world: World, ...members: readonly SimMember[]): void {
  const inside = members.map(({ name }) => name);
  world.network.partition(
    inside,
    world.present.map(({ name }) => name).filter((name) => !inside.includes(name)),
  );
}

/** Starts all members and ends all partitions. */
export function healAll(world: World): void {
  if (world.isOver) return;
  world.network.heal();
  for (const member of world.present) {
    member.resume();
    member.start();
  }
}
