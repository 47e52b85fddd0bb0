import type { Outcome } from '../report/result.ts';
import type { Fault, FaultState } from './fault.ts';
import type { Finding } from './finding.ts';

/** A reason why the result is incomplete that belongs to no test. */
export interface Problem {
  readonly text: string;
  readonly log?: readonly string[];
}

/** Returns the problem of servers that could not start, if there are any. envtest only reports a timeout. */
export const serverProblems = (errors: readonly string[]): Problem[] =>
  errors.length === 0 ? [] : [{ text: 'a server that envtest started has failed', log: errors }];

/** What a search of a change leaves out. */
export interface Omissions {
  readonly since: string;
  readonly changedFunctions: number;
  /** The changed functions outside the tests that led to no write. */
  readonly functionsWithoutWrite: readonly string[];
  /** The faults at the other writes of the searched suites, and their lines. */
  readonly faults: number;
  readonly lines: number;
  /** The suites that contain no changed file, and did not run. */
  readonly suites: readonly string[];
  readonly touchesNoWrite: boolean;
}

/** What a search or a replay has established so far. */
export interface Evidence {
  readonly findings: readonly Finding[];
  readonly problems: readonly Problem[];
  /** Remarks that do not affect the outcome. */
  readonly notes: readonly string[];
  readonly faults: { readonly tried: number; readonly untried: number; readonly absent: number };
  /** Empty for a replay. */
  readonly states: readonly (readonly [Fault, FaultState])[];
  /** The numbers of tests that got a fault, and of all tests. */
  readonly tests: { readonly hit: number; readonly all: number };
  /** The tests that got faults and have no finding. */
  readonly survivors: readonly { readonly suite: string; readonly test: string; readonly faults: number }[];
  /** Only with `--since`. */
  readonly leftOut?: Omissions;
}

/** A search or a replay. Its evidence is valid even if `run` is cut short. */
export interface Work {
  run(): Promise<void>;
  evidence(): Evidence;
}

/** Returns the outcome of a session that was not interrupted. */
export function outcomeOf({ findings, problems, faults, leftOut }: Evidence): Outcome {
  if (findings.some(({ cause }) => cause === 'fault')) return 'failed';
  if (leftOut?.touchesNoWrite && problems.length === 0) return findings.length === 0 ? 'passed' : 'incomplete';
  const hasFired = faults.tried > 0 || findings.some((finding) => finding.faults.length > 0);
  if (!hasFired || findings.some(({ cause }) => cause === 'undecided')) return 'error';
  const isComplete = faults.untried === 0 && faults.absent < faults.tried;
  return isComplete && findings.length === 0 && problems.length === 0 ? 'passed' : 'incomplete';
}
