import { setTimeout as sleep } from 'node:timers/promises';

/** The time source of a cluster's clients: real or simulated. */
export interface ClientTime {
  /** Returns monotonic time in milliseconds. */
  nowMs(): number;
  /** Milliseconds since 1970. */
  wallMs(): number;
  sleep(delayMs: number): Promise<void>;
}

export const MACHINE_TIME: ClientTime = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  sleep: (delayMs) => sleep(delayMs),
};
