import type { Prng } from '../../base/prng.ts';
import type { World } from '../sim/world.ts';

/**
 * Breaks or repairs a part of the world, and returns a description, or undefined if that is not possible at the moment.
 */
export type Fault = (world: World, prng: Prng) => string | undefined;

/** A kind of fault, with the ways to inject and repair it. */
export interface FaultKind {
  readonly faults: readonly Fault[];
  readonly repairs: readonly Fault[];
}
