import type { Prng } from '../../base/prng.ts';
import type { SimMember } from '../sim/sim-member.ts';
import type { FaultKind } from './fault.ts';

/** Members that start again as soon as they have stopped, one at a time or all together, as in an upgrade. */
export const restart: FaultKind = {
  faults: [
    (world, prng) => {
      const member = prng.pick(world.present);
      restartNow(member, prng);
      return `${member.name} restarts`;
    },
    (world, prng) => {
      for (const member of world.present) restartNow(member, prng);
      return 'all restart at once';
    },
  ],
  repairs: [
    (world) => {
      for (const member of world.present) member.start();
      return 'restart all';
    },
  ],
};

function restartNow(member: SimMember, prng: Prng): void {
  if (prng.chance(0.3)) {
    member.crash('process');
    member.start();
  } else void member.stop().then(() => member.start());
}
