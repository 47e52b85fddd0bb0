import type { ServerReport } from '../../master/run/runtime.ts';
import type { Report, Reported } from './lifecycle-types.ts';

/** Turns the reports of several processes into those of one API server. */
export class Summary {
  readonly #count: number;
  /** That of the keys with which all processes last listened. */
  #digest: string | undefined;
  /** How far all have come together. One without its KMS reports its health before it has completed its start. */
  #progress: 'starting' | 'checked' | 'started' = 'starting';

  constructor(count: number) {
    this.#count = count;
  }

  get hasListened(): boolean {
    return this.#digest !== undefined;
  }

  get isStarting(): boolean {
    return this.#progress === 'starting';
  }

  /** Yields the reports that are due. The server has keys, and has started, when all processes have. */
  *update(running: readonly Reported[]): Generator<ServerReport> {
    const all = (test: (process: Reported) => unknown): boolean => running.filter(test).length === this.#count;
    const listening = running[0]?.listening;
    if (listening && listening.digest !== this.#digest && all((each) => each.listening?.digest === listening.digest)) {
      this.#digest = listening.digest;
      yield listening;
    }
    if (this.#progress === 'starting' && all(({ health }) => health)) this.#progress = 'checked';
    if (this.#progress === 'checked' && all(({ hasStarted }) => hasStarted)) {
      this.#progress = 'started';
      yield { type: 'ready' };
    }
    if (!this.isStarting) yield mergeHealth(running, this.#count);
  }
}

/** Returns the health of a server with `count` workers. It is ready while any of the running ones is. */
export function mergeHealth(running: readonly Reported[], count: number): Report<'health'> {
  const reports = running.flatMap(({ health }) => health ?? []);
  const statuses = reports.flatMap(({ reconcilers }) => reconcilers);
  const reconcilers = [...new Set(statuses.map(({ name }) => name))].map((name) => {
    const same = statuses.filter((each) => each.name === name);
    const failures = same.reduce((sum, each) => sum + each.failures, 0);
    return { name, failures, error: same.find(({ error }) => error !== undefined)?.error };
  });
  return {
    type: 'health',
    problem: reports.some(({ problem }) => problem === undefined)
      ? undefined
      : (reports[0]?.problem ?? 'no worker has started'),
    lacksWorker: running.filter(({ isProven }) => isProven).length < count,
    reconcilers,
  };
}
