import type { Clock } from '../../io/interfaces.ts';
import { nodeClock } from '../../io/node/clock.ts';

/** Node fires timers with a longer delay immediately. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;
const SETTLED = Promise.resolve();

/** The system clock for an API server. Its timers do not keep the process alive; the sockets do. */
export const machineClock: Clock = {
  ...nodeClock,
  after(delayMs, fire) {
    const timer = setTimeout(fire, Math.min(delayMs, LONGEST_TIMER_MS));
    timer.unref();
    return () => clearTimeout(timer);
  },
  // A tick runs once the microtasks have run. The second one follows the ticks that they queued, such as socket writes.
  afterMicrotasks: (fire) => void SETTLED.then(() => process.nextTick(process.nextTick, fire)),
  cpuMs() {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000;
  },
};
