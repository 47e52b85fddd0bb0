import type { Prng } from '../../base/prng.ts';
import type { Guest } from '../sim/guest.ts';
import type { Plan } from '../sim/plan.ts';
import type { World } from '../sim/world.ts';

/** A kind of run that a seed may select. It targets situations that random faults rarely produce. */
export interface Profile {
  /** The situation that the profile causes. */
  readonly story: string;
  /** No seed selects the profile. That also holds for most with a guest or a scenario. */
  readonly isByName?: true;
  /** The parts of the plan that the profile fixes; the rest is drawn. */
  readonly plan: Partial<Omit<Plan, 'seed' | 'profile'>>;
  /** A scripted sequence of faults, in addition to the plan's. It ends when `world.isOver`. */
  readonly aim?: (world: World, prng: Prng) => Promise<void>;
  /** An additional workload that runs on the cluster and is checked against its own guarantees. */
  readonly guest?: (world: World, prng: Prng) => Guest;
  /** Replaces the usual run: starts the machines and clients, injects and heals faults, and adds its verdicts. */
  readonly scenario?: (world: World) => Promise<void>;
}
