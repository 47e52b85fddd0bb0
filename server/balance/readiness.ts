import type { Announcement } from '../../base/readiness-stream.ts';
import type { Clock } from '../../io/interfaces.ts';
import { FIRST } from '../master/state/generation/generation.ts';
import { GenerationChoice, type Witness } from './generations.ts';
import { parseGeneration, READINESS_HEADERS } from './headers.ts';
import { type CheckResult, type HealthCall, HealthLink, type HealthResponse } from './health-link.ts';
import { BALANCE_LIMITS } from './limits.ts';
import type { Backend, Servers } from './servers.ts';
import { StoreFailures } from './store-failures.ts';

export interface ReadinessOptions {
  readonly clock: Clock;
  readonly request: (backend: Backend, call: HealthCall) => Promise<HealthResponse>;
  /** Called when a ready server announces the EndpointSlice of the API servers. */
  readonly onSlice?: (slice: object) => void;
  /** Called when a server becomes ready (`problem` is undefined) or has a new problem. */
  readonly onChange?: ((url: string, problem: string | undefined) => void) | undefined;
  /** Called when a server's connections are closed. */
  readonly onDrop?: ((url: string, reason: string) => void) | undefined;
}

interface CheckState {
  readonly link: HealthLink;
  readonly storeFailures: StoreFailures;
  /** The ID of its member, if it is a master that has sent it. */
  member?: string;
  /** The members that it reports as silent. */
  reported: readonly string[];
  checked?: Witness['checked'];
  /** Whether another generation is chosen. */
  isPassedOver?: boolean;
  /** Whether the last check returned 200. */
  isConfirmed?: boolean;
  problem: string | undefined;
}

/** Decides from their checks which servers are ready, and whose connections to close. */
export class Readiness {
  readonly #servers: Servers;
  readonly #options: ReadinessOptions;
  readonly #states = new Map<Backend, CheckState>();
  readonly #choice = new GenerationChoice();

  constructor(servers: Servers, options: ReadinessOptions) {
    this.#servers = servers;
    this.#options = options;
  }

  /** Starts to follow the servers. Call it again when their list has changed. */
  follow(): void {
    const { clock, request } = this.#options;
    for (const backend of this.#states.keys()) if (!this.#servers.all.includes(backend)) this.#forget(backend);
    for (const backend of this.#servers.all) {
      if (this.#states.has(backend)) continue;
      const link = new HealthLink({
        clock,
        request: (call) => request(backend, call),
        onResult: (result) => this.#judge(backend, result),
        onOverdue: () => this.#dropSilent(),
      });
      this.#states.set(backend, { link, storeFailures: new StoreFailures(), reported: [], problem: 'not checked yet' });
    }
  }

  close(): void {
    for (const backend of this.#states.keys()) this.#forget(backend);
  }

  #forget(backend: Backend): void {
    this.#states.get(backend)?.link.close();
    this.#states.delete(backend);
  }

  #judge(backend: Backend, result: CheckResult): void {
    const state = this.#states.get(backend);
    if (state !== undefined) state.checked = { atMs: this.#options.clock.nowMs(), responds: result.type === 'answer' };
    if (result.type === 'answer') this.#noteGeneration(backend, result);
    this.#chooseGeneration();
    if (state === undefined || backend.generation.id !== this.#servers.generation.id) return;
    state.isConfirmed = result.type === 'answer' && result.status === 200;
    const isAnyConfirmed = [...this.#states.values()].some(({ isConfirmed }) => isConfirmed);
    this.#setProblem(backend, state, problemOf(result, { isAnyConfirmed }));
    // A server that refuses connections is not silent: it may be shutting down, and still finishes its requests.
    if (result.type === 'silence' && result.silentMs >= BALANCE_LIMITS.silentMs)
      this.#leave(backend, 'it does not answer');
    if (result.type === 'answer') this.#noteMembers(state, result);
    this.#dropSilent();
    if (result.type !== 'answer') return;
    this.#noteStore(backend, state, result);
    if (backend.isReady && result.slice !== undefined) this.#options.onSlice?.(result.slice);
  }

  #noteStore(backend: Backend, state: CheckState, { status, text, tookMs, steadyMs }: Announcement): void {
    const reason = 'it cannot read its store';
    const endMs = this.#options.clock.nowMs();
    const check = { startMs: endMs - tookMs, endMs };
    if (!text.includes('[-]etcd failed')) state.storeFailures.noteSuccess();
    else if (state.storeFailures.noteFailure(check)) this.#leave(backend, reason);
    if (status !== 200) return;
    for (const [other, { storeFailures }] of this.#states)
      if (other !== backend && storeFailures.noteOtherReady(check, steadyMs)) this.#leave(other, reason);
  }

  /** Asks each master that another reports as silent, because its next announcement may not be due for seconds. */
  #noteMembers(state: CheckState, { headers }: Announcement): void {
    const { [READINESS_HEADERS.member]: member, [READINESS_HEADERS.silent]: silent } = headers;
    const before = state.reported;
    if (typeof member === 'string') state.member = member;
    state.reported = typeof silent === 'string' && state.problem === undefined ? silent.split(',') : [];
    for (const [{ isReady }, { link, member: id = '' }] of this.#states)
      if (isReady && state.reported.includes(id) && !before.includes(id)) link.ask();
  }

  #noteGeneration(source: Backend, { status, headers }: Announcement): void {
    // A server that denies the check sends no headers, and one that is not a master sends none at all.
    const report = parseGeneration(headers) ?? (status === 200 ? FIRST : undefined);
    if (report === undefined) return;
    source.generation = { number: report.number, id: report.id };
    this.#choice.note(report, this.#options.clock.nowMs());
  }

  /** Gives up the servers of all generations but one. */
  #chooseGeneration(): void {
    const witnesses = [...this.#states].map(([{ generation }, { checked }]) => ({ generation, checked }));
    const before = this.#servers.generation;
    this.#servers.generation = this.#choice.choose(witnesses, this.#options.clock.nowMs());
    const { id, number } = this.#servers.generation;
    for (const [backend, state] of this.#states) {
      if (backend.generation.id === id) {
        // Its last announcement was skipped, and the next may not be due for seconds.
        if (before.id !== id && !backend.isReady && state.isPassedOver) state.link.ask();
        state.isPassedOver = false;
        continue;
      }
      state.isPassedOver = true;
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
  #dropSilent(): void {
    const members = [...this.#states].flatMap(([{ isReady }, { reported }]) => (isReady ? reported : []));
    for (const [backend, state] of this.#states) {
      if (state.member === undefined || !members.includes(state.member)) continue;
      if (backend.isReady && state.link.isOverdue) this.#setProblem(backend, state, 'no answer');
      if (!backend.isReady) this.#drop(backend, 'another master reports it as silent');
    }
  }

  /**
   * Closes a server's connections if another is ready. Watches on a frozen or unplugged server would otherwise stay
   * silent until their clients give up, and requests on one without its store would wait for their timeout.
   */
  #leave(backend: Backend, reason: string): void {
    if (this.#servers.all.some(({ isReady }) => isReady)) this.#drop(backend, reason);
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
  if (result.type !== 'answer') return result.type === 'silence' ? 'no answer' : result.reason;
  // Servers that hide their readiness are used as long as they answer. One that alone denies the check has probably
  // started without its store, and so knows no roles.
  return [200, ...(isAnyConfirmed ? [] : [401, 403])].includes(result.status)
    ? undefined
    : `/readyz returned ${result.status}`;
}
