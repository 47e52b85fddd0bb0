import type { Fault } from './fault.ts';
import type { Test } from './suite.ts';

/** A test, and the faults under which it failed. A replay file stores it. */
export interface Case {
  readonly suite: string;
  readonly test: Test;
  /** The tests that must run, including `test`. */
  readonly scope: readonly Test[];
  readonly faults: readonly Fault[];
}

/** Why a test failed. Only `fault` fails the command, but every finding prevents a pass. */
export type Cause =
  | 'fault'
  /** It failed in the first run, which has no faults. */
  | 'broken'
  /** It has both passed and failed without faults. */
  | 'flaky'
  /** It also fails if the controller is merely slow. */
  | 'timing'
  /** The failure did not recur often enough. */
  | 'unconfirmed'
  /** The session ended during the investigation. */
  | 'undecided';

export interface Finding extends Case {
  readonly cause: Cause;
  readonly message: readonly string[];
  /** The output of a run in which it failed. */
  readonly log: readonly string[];
}
