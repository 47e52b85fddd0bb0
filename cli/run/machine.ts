import type { Clock } from '../../io/interfaces.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeRandom } from '../../io/node/random.ts';

/** Node fires timers above this bound at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** The machine's clock, for an API server. Its timers keep no process alive: the sockets do. */
export const machineClock: Clock = {
  ...nodeClock,
  after(delayMs, fire) {
    const timer = setTimeout(fire, Math.min(delayMs, LONGEST_TIMER_MS));
    timer.unref();
    return () => clearTimeout(timer);
  },
};

export const machineRandom = nodeRandom;
