import { messageOf } from '../base/error-message.ts';
import type { ClientFault, InjectedFault, RecordedRequest } from '../fault-injection/types.d.ts';
import { stepOf } from './explore.ts';
import { describeFault, type Fault } from './fault.ts';
import type { FaultContext, Moment } from './fault-context.ts';
import type { Fixture } from './fixture.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { restart } from './recovery.ts';
import type { Replica } from './replica.ts';
import { isSuccess, isWork, objectOf, WORKLOAD_USER } from './requests.ts';
import { schedule } from './schedule.ts';
import { WriteCounter } from './write-counter.ts';

/** A run in progress. */
export interface Run {
  readonly fixture: Fixture;
  readonly injector: Injector;
}

/** Work that is due at a moment of the run. */
interface Hook {
  readonly moment: Moment;
  /** The step in which its fault begins. */
  readonly step: number;
  readonly work: (request: RecordedRequest | undefined) => Promise<void>;
}

/** Counts the writes of a run, and starts each fault when its write occurs. */
export class Injector {
  /** The faults that have begun, in order. */
  readonly fired: Fault[] = [];
  /** The replicas that were frozen. */
  readonly frozen = new Set<string>();
  /** Set if a fault could not be carried out, which makes the run worthless. */
  problem: string | undefined;
  readonly #fixture: Fixture;
  readonly #counter: WriteCounter;
  readonly #hooks = new Set<Hook>();
  readonly #tasks = new Set<{ readonly spansSteps: () => boolean }>();
  readonly #expectedExits: ((replica: Replica) => boolean)[] = [];
  #restarts = 0;

  constructor(fixture: Fixture) {
    this.#fixture = fixture;
    this.#counter = new WriteCounter(fixture);
  }

  /** Whether a fault is in effect, or the cluster or the program is still coming back from one. */
  get isBusy(): boolean {
    return [...this.#tasks].some(({ spansSteps }) => !spansSteps());
  }

  /** Whether a fault is waiting for a later step, so that the program cannot be expected to be up to date. */
  get spansSteps(): boolean {
    return [...this.#tasks].some(({ spansSteps }) => spansSteps());
  }

  /** Installs the hooks at all writes, and schedules the faults. */
  async install(planned: readonly Fault[]): Promise<void> {
    const { faults, replicas } = this.#fixture;
    faults.onRequest((request) => {
      if (!isSuccess(request)) this.#counter.end(request);
    });
    for (const user of [WORKLOAD_USER, ...replicas.map(({ name }) => name)]) {
      await faults.aim(user, { kind: 'delay', verb: 'write', ms: 1, times: 'always' }, (request) =>
        this.#before(request),
      );
      await faults.aim(user, { kind: 'after-write', times: 'always' }, (request) => this.#after(request));
    }
    for (const fault of planned) schedule(fault, this.#contextOf(fault));
  }

  /** Runs the work that is due at a boundary of a step, and reports whether there was any. */
  reach(moment: Extract<Moment, { readonly step: number }>): Promise<boolean> {
    return this.#runHooks((due) => due.type === moment.type && 'step' in due && due.step === moment.step, undefined);
  }

  /** Restarts a replica if a fault justifies its exit, as losing a lease does, and reports whether one did. */
  restartIfExpected(replica: Replica): boolean {
    // Like a container, a program may give up if its start fails.
    const isStarting = this.#fixture.activity.step === 0 && this.fired.length > 0;
    if (!isStarting && !this.#expectedExits.some((isExpected) => isExpected(replica))) return false;
    return this.#restart(replica, (count) => RUNNER_LIMITS.restartMs * count ** 2);
  }

  /** Restarts a replica after delays that double and add up to `withinMs`, and reports whether it did. */
  restartWithBackoff(replica: Replica, withinMs: number): boolean {
    return this.#restart(replica, (count) => withinMs / 2 ** (RUNNER_LIMITS.maxRestarts + 1 - count));
  }

  /** Cancels the faults of later steps. */
  withdraw(): void {
    for (const due of this.#hooks) if (due.step > this.#fixture.activity.step) this.#hooks.delete(due);
  }

  #restart(replica: Replica, delayMs: (count: number) => number): boolean {
    if (++this.#restarts > RUNNER_LIMITS.maxRestarts) return false;
    this.#background(() => restart(this.#fixture, [replica], delayMs(this.#restarts)));
    return true;
  }

  async #before(request: RecordedRequest): Promise<void> {
    if (!isWork(request) || this.#fixture.activity.isForLock(request)) return;
    const reaches = this.#counter.begin(request);
    await this.#runHooks((due) => due.type === 'before' && reaches(due.write), request);
  }

  async #after(request: RecordedRequest): Promise<void> {
    const reaches = await this.#counter.commit(request);
    await this.#runHooks((due) => due.type === 'after' && reaches(due.write), request);
  }

  async #runHooks(isDue: (moment: Moment) => boolean, request: RecordedRequest | undefined): Promise<boolean> {
    const due = [...this.#hooks].filter(({ moment }) => isDue(moment));
    for (const hook of due) this.#hooks.delete(hook);
    for (const { work } of due) await this.#track(() => work(request));
    return due.length > 0;
  }

  #background(work: () => Promise<void>, spansSteps?: () => boolean): void {
    void this.#track(work, spansSteps);
  }

  async #track(work: () => Promise<void>, spansSteps = (): boolean => false): Promise<void> {
    const task = { spansSteps };
    this.#tasks.add(task);
    try {
      await work();
    } catch (error) {
      this.problem ??= `a fault could not be carried out: ${messageOf(error)}`;
    }
    this.#tasks.delete(task);
    this.#fixture.activity.touch();
  }

  #contextOf(fault: Fault): FaultContext {
    const { faults, replicas, timeline } = this.#fixture;
    return {
      fixture: this.#fixture,
      frozen: this.frozen,
      at: (moment, work) => void this.#hooks.add({ moment, work, step: stepOf(fault) }),
      background: (work, spansSteps) => this.#background(work, spansSteps),
      expectExits: (isExpected) => void this.#expectedExits.push(isExpected),
      aimAtAll: (fault: ClientFault, onFired): Promise<InjectedFault[]> =>
        Promise.all(replicas.map(({ name }) => faults.aim(name, fault, onFired))),
      begin: (request) => {
        const object = request && objectOf(request);
        const fired = object ? { ...fault, at: { ...fault.at, object } } : fault;
        this.fired.push(fired);
        timeline.add({ kind: 'fault', source: 'fault', text: describeFault(fired) });
        this.#fixture.activity.touch();
      },
    };
  }
}
