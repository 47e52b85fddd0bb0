import type { Fault, SeenWrite, Write } from './fault.ts';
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
  /** Times of `performance.now()`. */
  readonly startMs: number;
  readonly endMs: number;
}

export interface RunRequest {
  /** Default: those that the user's command selects. */
  readonly tests?: readonly Test[];
  readonly faults: readonly Fault[];
  /** Chooses further faults during the run. Called before a controller's write that may get one. */
  readonly choose?: ((write: Write & Pick<SeenWrite, 'site' | 'stack'>) => Fault | undefined) | undefined;
  /** Replaces each fault with a delay that the controller cannot notice. */
  readonly controlDelayMs?: number;
  /** Lets a fault hit its write even if another line sends that now. */
  readonly ignoresSites?: boolean;
  /** Polled during the run. If it returns true, the run ends, and the running test fails with `STOPPED`. */
  readonly stopsWhen?: (progress: Progress) => boolean;
  /** Ends the run. It must abort when the session ends, and may do so earlier. */
  readonly signal?: AbortSignal | undefined;
  /** Called with the finished tests if the run is ended. */
  readonly onCutShort?: (run: Run) => void;
}

/** The state of a run that has not ended. */
export interface Progress extends Pick<Run, 'results' | 'fired'> {
  readonly running: Pick<TestResult, 'test' | 'startMs'> | undefined;
}

/** The message of a test that `stopsWhen` has ended. */
export const STOPPED = 'keelson stopped the test';

export interface Run {
  /** In the order of their ends. A test that failed only because a subtest did is left out. */
  readonly results: readonly TestResult[];
  readonly writes: readonly SeenWrite[];
  /** The faults that occurred, in order. */
  readonly fired: readonly Fault[];
  /** Those of them that rejected a write which the controller did not send again, although the test went on. */
  readonly dropped: readonly Fault[];
  /** Whether the suite started an API server of Keelson. */
  readonly hasServer: boolean;
  /** What the servers that could not start have printed. */
  readonly serverErrors: readonly string[];
  readonly isSuccess: boolean;
  readonly log: readonly string[];
}

/** The tests of one Go package, as the search sees them. */
export interface Suite {
  /** Its folder, relative to the working directory. */
  readonly name: string;
  /** Reports whether the suite may contain code from one of these files. */
  mayContain(files: readonly string[]): boolean;
  /** Errors: the reason of the session's end, or of the request's signal. */
  run(request: RunRequest): Promise<Run>;
}

/** Stands for the checks that follow the tests, in AfterSuite or TestMain. It passes if the whole run does. */
export const SUITE_END: Test = { name: '(the end of the suite)', goTest: '', group: '' };

export type Judgment = Pick<TestResult, 'test' | 'hasPassed' | 'message'>;

/** Returns a test's result in a run, or undefined if it did not run. */
export function resultOf({ results, isSuccess, log }: Run, { name }: Test): Judgment | undefined {
  if (name !== SUITE_END.name) return results.find(({ test }) => test.name === name);
  return { test: SUITE_END, hasPassed: isSuccess, message: log.slice(-SUITE_LIMITS.messageLines) };
}
