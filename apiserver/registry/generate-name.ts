import type { Random } from '../../base/random.ts';
import { REGISTRY_LIMITS } from './limits.ts';

/** Without vowels and look-alikes, so that it cannot spell words. Source: apimachinery util/rand. */
const ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';
const SUFFIX_LENGTH = 5;

/** Returns `base`, truncated to 58 characters, plus five random ones. */
export function generateName(base: string, random: Random): string {
  let name = base.slice(0, REGISTRY_LIMITS.generateNameBase);
  for (let i = 0; i < SUFFIX_LENGTH; i++) name += ALPHABET[random.between(0, ALPHABET.length - 1)];
  return name;
}
