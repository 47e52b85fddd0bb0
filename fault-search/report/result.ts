import type { FaultGroup } from '../vocabulary.ts';

/** The text and the page print it in upper case. */
export type Outcome = 'passed' | 'incomplete' | 'failed' | 'error' | 'interrupted';

/** What went wrong in one run or test, and under which faults. */
export interface Incident {
  /** The line that precedes it, if any. */
  readonly heading?: string | undefined;
  /** Its line in an index. */
  readonly summary: string;
  /** Incidents with the same cause usually have one fix. */
  readonly cause: string;
  /** `text` begins with the name of the fault. */
  readonly faults: readonly { readonly kind: string; readonly text: string }[];
  readonly findings: readonly { readonly kind: string; readonly text: string; readonly output: readonly string[] }[];
  readonly hint: string | undefined;
  /** Paths. */
  readonly log?: string;
  readonly replayFile: string | undefined;
  /** The command that replays it, and the flags that accept it. */
  readonly replay: string | undefined;
  readonly accept?: string | undefined;
  /** The fields that its command adds or extends in JSON. */
  readonly details: object;
}

/** The faults of one group. */
export interface GroupCoverage {
  readonly group: FaultGroup;
  readonly tried: number;
  readonly untried: readonly { readonly fault: string; readonly reason: string }[];
}

/** A run or a test, as JUnit lists it. */
export interface TestCase {
  readonly classname?: string;
  readonly name: string;
  readonly durationMs?: number;
  /** Absent if it passed. */
  readonly result?: { readonly type: 'failure' | 'error' | 'skipped'; readonly message: string } | undefined;
  /** Explains the result, or else how it passed. */
  readonly text?: string;
}

/** The result of `keelson chaos run`, `replay` or `test`, from which its text, JUnit and JSON are written. */
export interface Result {
  readonly command: 'run' | 'replay' | 'test';
  readonly outcome: Outcome;
  /** Whether the outcome `incomplete` is an error. */
  readonly requiresComplete: boolean;
  /** One sentence. */
  readonly summary: string;
  /** The lines of output that explain the outcome `error`. */
  readonly output: readonly string[];
  readonly durationMs: number;
  readonly failures: readonly Incident[];
  /** Incidents that cannot be blamed on a fault. They prevent a pass, but are no failures. */
  readonly unconfirmed: readonly Incident[];
  /** Lines with warnings, problems and omissions. */
  readonly remarks: readonly string[];
  /** Empty for a replay. */
  readonly coverage: readonly GroupCoverage[];
  readonly cases: readonly TestCase[];
  readonly files: { readonly junit: string; readonly html?: string };
  /** The fields that its command adds or extends in JSON. */
  readonly details: object;
}
