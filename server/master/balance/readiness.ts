import { BALANCE_LIMITS } from './limits.ts';
import type { Backend, Servers } from './servers.ts';

/** A response to `/readyz`, or why there is none. A refused connection is not silence. */
export type CheckResult =
  | { readonly status: number; readonly text: string }
  | { readonly failure: string; readonly isSilent: boolean };

export interface ReadinessOptions {
  readonly nowMs: () => number;
  readonly request: (backend: Backend) => Promise<CheckResult>;
  /** Called when a server becomes ready (`problem` is undefined) or has a new problem. */
  readonly onChange?: ((url: string, problem: string | undefined) => void) | undefined;
}

interface CheckState {
  isChecking: boolean;
  silent: number;
  /** Whether the last check returned 200. */
  isConfirmed?: boolean;
  problem: string | undefined;
  /** The start of the first of the consecutive checks in which the server could not read its store. */
  storeFailedMs?: number | undefined;
  /** The start of the last such check during which another server was found ready. */
  failedAloneMs?: number;
}

/** Decides from their checks which servers are ready, and whose connections to close. */
export class Readiness {
  readonly #servers: Servers;
  readonly #options: ReadinessOptions;
  readonly #states = new WeakMap<Backend, CheckState>();
  /** The start of the last check that found a server ready. */
  #readyMs = 0;
  #isClosed = false;

  constructor(servers: Servers, options: ReadinessOptions) {
    this.#servers = servers;
    this.#options = options;
  }

  /** Starts a check of each server that has none in progress. */
  checkAll(): void {
    for (const backend of this.#servers.all) void this.#check(backend);
  }

  close(): void {
    this.#isClosed = true;
  }

  async #check(backend: Backend): Promise<void> {
    const state = this.#states.get(backend) ?? { isChecking: false, silent: 0, problem: 'not checked yet' };
    this.#states.set(backend, state);
    if (state.isChecking) return;
    state.isChecking = true;
    const startMs = this.#options.nowMs();
    // During an election no server is ready, and a check that starts after it succeeds.
    const othersHaveQuorum = this.#readyMs > (state.storeFailedMs ?? startMs);
    const result = await this.#options.request(backend);
    state.isChecking = false;
    if (this.#isClosed) return;
    let isCutOff = false;
    if ('status' in result) {
      const lacksStore = result.text.includes('[-]etcd failed');
      const failsAlone = lacksStore && this.#readyMs > startMs;
      // A server whose network comes and goes passes every other check, but loses its clients' writes.
      const flaps = failsAlone && startMs - (state.failedAloneMs ?? Number.NEGATIVE_INFINITY) < BALANCE_LIMITS.flapMs;
      if (failsAlone) state.failedAloneMs = startMs;
      isCutOff = flaps || (lacksStore && othersHaveQuorum);
      state.storeFailedMs = lacksStore ? (state.storeFailedMs ?? startMs) : undefined;
      if (result.status === 200) this.#readyMs = startMs;
    }
    state.silent = 'failure' in result && result.isSilent ? state.silent + 1 : 0;
    state.isConfirmed = 'status' in result && result.status === 200;
    const isAnyConfirmed = this.#servers.all.some((server) => this.#states.get(server)?.isConfirmed);
    const problem = problemOf(result, { isAnyConfirmed });
    backend.isReady = problem === undefined;
    if (problem !== state.problem) this.#options.onChange?.(backend.url, problem);
    state.problem = problem;
    // Watches on a frozen or unplugged server would otherwise stay silent until their clients give up, and requests
    // on one that is cut off from the store would wait for their timeout.
    if ((isCutOff || state.silent >= BALANCE_LIMITS.silentChecks) && this.#servers.all.some(({ isReady }) => isReady))
      for (const socket of backend.sockets) socket.destroy();
  }
}

function problemOf(result: CheckResult, { isAnyConfirmed }: { readonly isAnyConfirmed: boolean }): string | undefined {
  if ('failure' in result) return result.isSilent ? 'no answer' : result.failure;
  // Servers that hide their readiness are used as long as they answer. One that alone denies the check has probably
  // started without its store, and so knows no roles.
  return [200, ...(isAnyConfirmed ? [] : [401, 403])].includes(result.status)
    ? undefined
    : `/readyz returned ${result.status}`;
}
