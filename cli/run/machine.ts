import { setImmediate as turn } from 'node:timers/promises';
import type { Clock } from '../../apiserver/clock.ts';
import { Random } from '../../apiserver/random.ts';
import { nodeRandom } from '../../io/node/random.ts';

/** Node fires timers above this bound at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** The machine's clock, for an API server. Its timers keep no process alive: the sockets do. */
export const machineClock: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  after(delayMs, fire) {
    const timer = setTimeout(fire, Math.min(delayMs, LONGEST_TIMER_MS));
    timer.unref();
    return () => clearTimeout(timer);
  },
  turn: () => turn(),
};

/** Cryptographic chance from the operating system. */
export const machineRandom = new Random(() => nodeRandom.uint32());
