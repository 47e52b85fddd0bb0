import type { Fault, SeenWrite } from './fault.ts';
import { SUITE_LIMITS } from './limits.ts';

/** A Go test, a subtest or a Ginkgo spec. */
export interface Test {
  /** Unique in its suite. */
  readonly name: string;
  /** The top-level test function. */
  readonly goTest: string;
  /** The full text of a spec. */
  readonly spec?: string;
  /** Tests that depend on each other share it: the subtests of a function, and the specs of an ordered container. */
  readonly group: string;
}

/** A test that ran and was not skipped. */
export interface TestResult {
  readonly test: Test;
  readonly hasPassed: boolean;
  /** The lines that explain a failure. */
  readonly message: readonly string[];
}

export interface RunRequest {
  /** Default: those that the user's command selects. */
  readonly tests?: readonly Test[];
  readonly faults: readonly Fault[];
  /** Replaces each fault with a delay that the controller cannot notice. */
  readonly controlDelayMs?: number;
  /** Called with the finished tests if the session ends during the run. */
  readonly onCutShort?: (run: Run) => void;
}

export interface Run {
  /** In the order of their ends. A test that failed only because a subtest did is left out. */
  readonly results: readonly TestResult[];
  readonly writes: readonly SeenWrite[];
  /** The faults that occurred, in order. */
  readonly fired: readonly Fault[];
  /** Whether the suite started an API server of Keelson. */
  readonly hasServer: boolean;
  readonly isSuccess: boolean;
  readonly log: readonly string[];
}

/** The tests of one Go package, as the search sees them. */
export interface Suite {
  /** Its folder, relative to the working directory. */
  readonly name: string;
  /** Errors: the reason of the session's end. */
  run(request: RunRequest): Promise<Run>;
}

/** Stands for the checks that follow the tests, in AfterSuite or TestMain. It passes if the whole run does. */
export const SUITE_END: Test = { name: '(the end of the suite)', goTest: '', group: '' };

/** Returns undefined if the test did not run. */
export function resultOf({ results, isSuccess, log }: Run, { name }: Test): TestResult | undefined {
  if (name !== SUITE_END.name) return results.find(({ test }) => test.name === name);
  return { test: SUITE_END, hasPassed: isSuccess, message: log.slice(-SUITE_LIMITS.messageLines) };
}
