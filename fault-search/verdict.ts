import type { Repair } from './convergence.ts';
import type { Fault } from './fault.ts';
import type { Finding } from './finding.ts';
import type { Result } from './report/result.ts';
import type { TestDefinition } from './settings.ts';
import type { TimelineRecord } from './timeline.ts';
import type { FaultGroup } from './vocabulary.ts';

/** One run with faults. */
export interface RunRecord {
  readonly number: number;
  /** False for a random run or a replay. */
  readonly isSystematic: boolean;
  /** The faults that occurred. */
  readonly faults: readonly Fault[];
  /** A run is inconclusive if its workload failed during a fault, or if none of its faults occurred. */
  readonly result: 'passed' | 'repaired' | 'failed' | 'inconclusive' | 'unconfirmed' | 'accepted';
  /** The first finding, or why the run is inconclusive. */
  readonly text: string;
  readonly durationMs: number;
}

/** A problem, with the fewest faults that show it. */
export interface Failure {
  /** The run that found it; 0 for a baseline run. */
  readonly run: number;
  readonly faults: readonly Fault[];
  readonly findings: readonly Finding[];
  /** The step after which the findings were made. */
  readonly step: number;
  /** What the run repaired in earlier steps. */
  readonly repairs?: readonly Repair[];
  /** Whether a second run showed it too. */
  readonly isReproduced: boolean;
  readonly timeline: TimelineRecord;
}

/** A finding that fails the test only with `--strict`. */
export interface Warning {
  readonly finding: Finding;
  /** The faults that had occurred by then. */
  readonly faults: readonly Fault[];
}

/** Findings that the program repaired late. They do not fail the test. */
export interface RepairedRun extends Repair {
  readonly run: number;
  readonly faults: readonly Fault[];
}

/** What the program did in a step without faults. */
export interface StepSummary {
  readonly step: number;
  /** The time until the last change. */
  readonly durationMs: number;
  /** The verb and resource of each write that changed something. */
  readonly writes: readonly string[];
  /** The last of the errors that continued after the last change. */
  readonly error: string | undefined;
}

/** What the search knows about one fault. Only a decided one counts as tried. */
export type FaultOutcome =
  | { readonly type: 'decided'; readonly result: 'passed' | 'repaired' | 'accepted' | 'failed' }
  /** More time could decide it. */
  | { readonly type: 'open'; readonly reason: 'not reached' | 'undecided' }
  /** None of its runs could test it. */
  | { readonly type: 'untestable'; readonly reason: 'did not occur' | 'inconclusive' }
  | { readonly type: 'excluded'; readonly reason: 'not in --faults' | 'in other shards' };

export type UntriedFault = Exclude<FaultOutcome, { type: 'decided' }> & { readonly fault: Fault };

/** The systematic faults of one group. */
export interface Coverage {
  readonly group: FaultGroup;
  readonly tried: number;
  readonly untried: readonly UntriedFault[];
}

/** What `keelson chaos run` or `replay` has established. */
export interface Verdict extends Pick<Result, 'outcome' | 'requiresComplete' | 'summary' | 'durationMs'> {
  readonly command: 'run' | 'replay';
  readonly test: TestDefinition;
  /** With the outcome `error`: the last lines that the failed command or program printed. */
  readonly output: readonly string[];
  readonly runs: readonly RunRecord[];
  readonly failures: readonly Failure[];
  readonly warnings: readonly Warning[];
  /** The slowest first. */
  readonly repaired: readonly RepairedRun[];
  /** Findings that did not recur, or whose wait was cut short. They neither fail nor pass the test. */
  readonly unconfirmed: readonly Failure[];
  /** The names of the accepted findings that occurred. */
  readonly accepted: readonly string[];
  readonly baseline: readonly StepSummary[];
  /** Empty for a replay. */
  readonly coverage: readonly Coverage[];
  /** What differs between baseline runs, and is therefore not compared. */
  readonly notCompared: readonly string[];
}

export const describeRepair = ({ afterMs, findings: [finding] }: Repair): string =>
  `after ${seconds(afterMs)}: ${finding?.kind}: ${finding?.text}`;
export const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
