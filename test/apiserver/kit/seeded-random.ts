import { Random } from '../../../apiserver/random.ts';
import { Prng } from '../../../base/prng.ts';

/** Random that fall the same way in every run. */
export function seededRandom(seed = 1): Random {
  const prng = new Prng(seed);
  return new Random(() => prng.uint32());
}
