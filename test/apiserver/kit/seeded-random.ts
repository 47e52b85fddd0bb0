import { Prng } from '../../../base/prng.ts';
import type { Random } from '../../../base/random.ts';

/** Returns a random source that yields the same sequence in every run. */
export function seededRandom(seed = 1): Random {
  return new Prng(seed);
}
