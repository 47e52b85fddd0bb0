import type { Finding } from './finding.ts';

/** A reason why the result is incomplete that belongs to no test. */
export interface Problem {
  readonly text: string;
  readonly log?: readonly string[];
}

/** What a search or a replay has established so far. */
export interface Evidence {
  readonly findings: readonly Finding[];
  readonly problems: readonly Problem[];
  /** Remarks that do not affect the outcome. */
  readonly notes: readonly string[];
  readonly faults: { readonly tried: number; readonly untried: number; readonly absent: number };
  /** The numbers of tests that got a fault, and of all tests. */
  readonly tests: { readonly hit: number; readonly all: number };
}

/** A search or a replay. Its evidence is valid even if `run` is cut short. */
export interface Work {
  run(): Promise<void>;
  evidence(): Evidence;
}

export type Outcome = 'passed' | 'incomplete' | 'failed' | 'error' | 'interrupted';

/** Returns the outcome of a session that was not interrupted. */
export function outcomeOf({ findings, problems, faults }: Evidence): Outcome {
  if (findings.some(({ cause }) => cause === 'fault')) return 'failed';
  const hasFired = faults.tried > 0 || findings.some((finding) => finding.faults.length > 0);
  if (!hasFired || findings.some(({ cause }) => cause === 'undecided')) return 'error';
  const isComplete = faults.untried === 0 && faults.absent < faults.tried;
  return isComplete && findings.length === 0 && problems.length === 0 ? 'passed' : 'incomplete';
}
