import { randomFillSync } from 'node:crypto';
import { Random } from '../../base/random.ts';

const POOL_NUMBERS = 256;
const pool = new Uint32Array(POOL_NUMBERS);
let used = POOL_NUMBERS;

/** Cryptographically secure values from the operating system, drawn through a small pool to save system calls. */
export const nodeRandom = new Random(() => {
  if (used === POOL_NUMBERS) {
    randomFillSync(pool);
    used = 0;
  }
  const number = pool[used] as number;
  pool[used++] = 0; // A number that was returned must not stay in memory.
  return number;
});
