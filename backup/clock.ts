import { CLOCK_LIMITS } from './limits.ts';

/**
 * Returns the time to record after `previousMs`. A small step back is hidden. A larger one is recorded as it is,
 * because the previous time may be the wrong one.
 */
export function steadyTime(previousMs: number, timeMs: number): number {
  return timeMs < previousMs && previousMs - timeMs <= CLOCK_LIMITS.stepMs ? previousMs : timeMs;
}

/** Reports whether a running cluster with a correct clock cannot have recorded these times one after the other. */
export function isJump(previousMs: number, timeMs: number): boolean {
  return timeMs < previousMs || timeMs - previousMs > CLOCK_LIMITS.silenceMs;
}
