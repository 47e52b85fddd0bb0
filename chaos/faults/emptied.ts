import type { Prng } from '../../base/prng.ts';
import type { SimMember } from '../sim/sim-member.ts';
import type { World } from '../sim/world.ts';

/**
 * Some machines, or as many as allowed, lose their disks' contents and are started as they were the first time. Returns
 * undefined when that is not possible at the moment. One founder keeps its data: if no member had any, the members
 * would rightly bootstrap a new cluster, and no checker could distinguish that from data loss.
 */
export function emptySome(world: World, prng: Prng): string | undefined {
  const count = prng.pick([1, 1, 2, 2, 3, world.present.length]);
  const chosen = shuffled(world.present, prng).slice(0, count);
  const emptied = chosen.filter((member) => {
    if (!mayForget(world, member)) return false;
    world.emptyDisk(member);
    return true;
  });
  for (const member of emptied) {
    if (prng.chance(0.7)) member.start();
    else world.clock.after(3000 * prng.unit(), () => member.start());
  }
  return emptied.length === 0 ? undefined : `empty disks for ${emptied.map(({ name }) => name).join(' ')}`;
}

/** Restores the disks that were removed from some machines. */
export function putBackSome(world: World, prng: Prng): string | undefined {
  const restored = world.present.filter((member) => prng.chance(0.5) && world.putDiskBack(member));
  for (const member of restored) member.start();
  return restored.length === 0 ? undefined : `${restored.map(({ name }) => name).join(' ')} have their disks back`;
}

/**
 * A bootstrap that only one disk knows about has acknowledged nothing. Once a founder has left, no bootstrap can
 * succeed.
 */
function mayForget(world: World, member: SimMember): boolean {
  const founders = world.members.filter(({ isFounder }) => isFounder);
  const knowing = founders.filter(({ isRetired, hasFounded }) => !isRetired && hasFounded);
  if (knowing.some((other) => other !== member) || founders.some(({ isRetired }) => isRetired)) return true;
  return founders.every(({ isEmptied }) => !isEmptied) && world.members.length === founders.length;
}

function shuffled(members: readonly SimMember[], prng: Prng): readonly SimMember[] {
  return members
    .map((member) => ({ member, at: prng.unit() }))
    .sort((a, b) => a.at - b.at)
    .map(({ member }) => member);
}
