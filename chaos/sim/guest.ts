import type { Violations } from '../checkers/operation.ts';

/** A system that works on the simulated cluster beside its usual clients, and has promises of its own. */
export interface Guest {
  /** Called after all faults are healed. Waits for quiescence, checks the guest's guarantees, and stops. */
  finish(): Promise<Violations>;
}
