import { FIRST } from '../master/state/generation/generation.ts';
import { parseGeneration, READINESS_HEADERS } from './headers.ts';
import { BALANCE_LIMITS } from './limits.ts';
import type { Backend, Servers } from './servers.ts';

/** A response to `/readyz`, or why there is none. A refused connection is not silence. */
export type CheckResult =
  | { readonly status: number; readonly text: string; readonly headers?: Readonly<Record<string, unknown>> }
  | { readonly failure: string; readonly isSilent: boolean };

export interface ReadinessOptions {
  readonly nowMs: () => number;
  readonly request: (backend: Backend) => Promise<CheckResult>;
  /** Called when a server becomes ready (`problem` is undefined) or has a new problem. */
  readonly onChange?: ((url: string, problem: string | undefined) => void) | undefined;
  /** Called when a server's connections are closed. */
  readonly onDrop?: ((url: string, reason: string) => void) | undefined;
}

interface CheckState {
  /** The start of the check in progress. */
  checkingSinceMs?: number | undefined;
  /** The ID of its member, if it is a master that has sent it. */
  member?: string;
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
    const state = this.#states.get(backend) ?? { silent: 0, problem: 'not checked yet' };
    this.#states.set(backend, state);
    if (state.checkingSinceMs !== undefined) return;
    const startMs = this.#options.nowMs();
    state.checkingSinceMs = startMs;
    // During an election no server is ready, and a check that starts after it succeeds.
    const othersHaveQuorum = this.#readyMs > (state.storeFailedMs ?? startMs);
    const result = await this.#options.request(backend);
    state.checkingSinceMs = undefined;
    if (this.#isClosed) return;
    if ('status' in result) this.#noteGeneration(backend, result);
    if (backend.generation.id !== this.#servers.generation.id) return;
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
    this.#setProblem(backend, state, problemOf(result, { isAnyConfirmed }));
    if ('status' in result) {
      const { [READINESS_HEADERS.member]: member, [READINESS_HEADERS.silent]: silent } = result.headers ?? {};
      if (typeof member === 'string') state.member = member;
      if (typeof silent === 'string' && backend.isReady) this.#dropSilent(silent.split(','));
    }
    // Watches on a frozen or unplugged server would otherwise stay silent until their clients give up, and requests
    // on one that is cut off from the store would wait for their timeout.
    if ((isCutOff || state.silent >= BALANCE_LIMITS.silentChecks) && this.#servers.all.some(({ isReady }) => isReady))
      this.#drop(backend, isCutOff ? 'it cannot read its store' : 'it does not answer');
  }

  /** Gives up the servers of all generations but the latest. */
  #noteGeneration(source: Backend, { status, headers }: Extract<CheckResult, { status: number }>): void {
    // A server that denies the check sends no headers, and an earlier release sends none at all.
    source.generation = parseGeneration(headers) ?? (status === 200 ? FIRST : source.generation);
    const { id, number } = this.#servers.generation;
    for (const backend of this.#servers.all) {
      const state = this.#states.get(backend);
      if (state === undefined || backend.generation.id === id) continue;
      const problem = `it belongs to generation ${backend.generation.number}, and another server to generation ${number}`;
      state.isConfirmed = false;
      this.#setProblem(backend, state, problem);
      this.#drop(backend, problem);
    }
  }

  /**
   * Gives up the masters that another reports as silent. The report is not authenticated, so it only confirms what the
   * balancer sees itself: a server that passes its checks keeps its clients, and so does one that is merely busy.
   */
  #dropSilent(members: readonly string[]): void {
    const nowMs = this.#options.nowMs();
    for (const backend of this.#servers.all) {
      const state = this.#states.get(backend);
      if (state?.member === undefined || !members.includes(state.member)) continue;
      if (backend.isReady && nowMs - (state.checkingSinceMs ?? nowMs) >= BALANCE_LIMITS.overdueMs)
        this.#setProblem(backend, state, 'no answer');
      if (!backend.isReady) this.#drop(backend, 'another master reports it as silent');
    }
  }

  #drop({ url, sockets }: Backend, reason: string): void {
    if (sockets.size > 0) this.#options.onDrop?.(url, reason);
    for (const socket of sockets) socket.destroy();
  }

  #setProblem(backend: Backend, state: CheckState, problem: string | undefined): void {
    backend.isReady = problem === undefined;
    if (problem !== state.problem) this.#options.onChange?.(backend.url, problem);
    state.problem = problem;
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
