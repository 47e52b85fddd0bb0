import { Prng } from '../../../base/prng.ts';
import type { Random } from '../../../base/random.ts';

/** Random that fall the same way in every run. */
export function seededRandom(seed = 1): Random {
  return new Prng(seed);
}
