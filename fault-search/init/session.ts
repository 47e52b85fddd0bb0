import { setMaxListeners } from 'node:events';
import { availableParallelism } from 'node:os';
import { CannotTest } from '../finding.ts';
import { COMMAND_SEPARATOR } from '../flags.ts';
import { RUNNER_LIMITS } from '../limits.ts';
import { runInParallel } from '../pool.ts';
import { progress } from '../session.ts';
import { type Settings, settingsOf } from '../settings.ts';
import { type Environment, nodesFor, setupOf } from './workload.ts';

/** What the command line says about the program. */
export interface Test {
  readonly directory: string;
  readonly program: readonly string[];
  readonly env: readonly string[];
  readonly podWaitMs: number;
  readonly timeoutMs: number;
}

/** The means of all runs of one `keelson chaos init`. */
export interface Session {
  readonly settingsOf: (environment: Environment) => Settings;
  readonly jobs: number;
  readonly podWaitMs: number;
  /** Returns a signal that is aborted when this share of the time has passed. */
  readonly until: (share: number) => AbortSignal;
  /** Called with each line of progress. */
  readonly report: (line: string) => void;
}

/** Starts the time of a session. Errors: UsageError if the program does not exist. */
export function sessionOf(
  { project, setup }: Environment,
  { directory, program, env, podWaitMs, timeoutMs }: Test,
  cancel: AbortSignal,
): Session {
  const lists = Object.entries({ deploy: project.deploy, setup, env, workload: ['true'] });
  const flags = new Map(lists.flatMap(([name, all]) => (all.length > 0 ? [[name, all.join(COMMAND_SEPARATOR)]] : [])));
  const common = settingsOf({ directory, program, flags });
  const endMs = (share: number): number => startMs + share * timeoutMs;
  const startMs = performance.now();
  const { jobsPerCore, defaultJobs } = RUNNER_LIMITS;
  return {
    settingsOf: (environment): Settings => ({
      ...common,
      setup: setupOf(environment),
      nodes: nodesFor(environment.sample),
      env: { ...common.env, SAMPLE: environment.sample.file.path },
      unready: environment.isUnready ? ['*'] : [],
      exec: environment.exec,
    }),
    // Without a private network, parallel runs would share the program's ports.
    jobs: common.deploy?.isolation === 'full' ? Math.min(jobsPerCore * availableParallelism(), defaultJobs) : 1,
    podWaitMs: Math.min(podWaitMs, timeoutMs / 8),
    until: (share) => {
      const late = new AbortController();
      setTimeout(
        () => late.abort(new CannotTest('--timeout has passed')),
        Math.max(0, endMs(share) - performance.now()),
      ).unref();
      const signal = AbortSignal.any([cancel, late.signal]);
      setMaxListeners(0, signal); // each run listens
      return signal;
    },
    report: progress,
  };
}

/** Makes runs at the same time, until there is no next one or the signal is aborted. Those that fail to start are left out. */
export async function inParallel<T>(
  next: () => T | undefined,
  { session, signal }: { readonly session: Session; readonly signal: AbortSignal },
  run: (item: T) => Promise<void>,
): Promise<void> {
  const start = (): Promise<void> | undefined => {
    const item = next();
    if (item === undefined) return undefined;
    return run(item).catch((error: unknown) => {
      if (!signal.aborted && !(error instanceof CannotTest)) throw error;
    });
  };
  await runInParallel({ start, limit: () => (signal.aborted ? 0 : session.jobs) });
}
