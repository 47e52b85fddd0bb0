import { messageOf } from '../base/error-message.ts';
import type { ClientFault, InjectedFault, RecordedRequest } from '../fault-injection/types.d.ts';
import { type Disturbance, describeDisturbance } from './disturbance.ts';
import type { FaultContext, Moment } from './fault-context.ts';
import { schedule } from './faults.ts';
import type { Finding } from './finding.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { restart } from './recovery.ts';
import type { Replica } from './replica.ts';
import { isSuccess, isWork, objectOf, WORKLOAD_USER } from './requests.ts';
import type { Stage } from './stage.ts';
import { WriteCounter } from './write-counter.ts';

/** A run in progress. */
export interface Run {
  readonly stage: Stage;
  readonly disturber: Disturber;
}

/** Work that is due at a moment of the run. */
interface Appointment {
  readonly moment: Moment;
  /** The step in which its disturbance begins. */
  readonly step: number;
  readonly work: (request: RecordedRequest | undefined) => Promise<void>;
}

/** Counts the writes of a run, and starts each disturbance when its write occurs. */
export class Disturber {
  /** The disturbances that have begun, in order. */
  readonly fired: Disturbance[] = [];
  /** Harm that a fault has seen, and that the end state may not show. */
  readonly findings: Finding[] = [];
  /** The replicas that were frozen. */
  readonly frozen = new Set<string>();
  /** Set if a fault could not be carried out, which makes the run worthless. */
  problem: string | undefined;
  readonly #stage: Stage;
  readonly #counter: WriteCounter;
  readonly #appointments = new Set<Appointment>();
  readonly #tasks = new Set<{ readonly spansSteps: () => boolean }>();
  readonly #excuses: ((replica: Replica) => boolean)[] = [];
  #restarts = 0;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#counter = new WriteCounter(stage);
  }

  /** Whether a fault is in effect, or the cluster or the program is still coming back from one. */
  get isBusy(): boolean {
    return [...this.#tasks].some(({ spansSteps }) => !spansSteps());
  }

  /** Whether a fault is waiting for a later step, so that the program cannot be expected to be up to date. */
  get spansSteps(): boolean {
    return [...this.#tasks].some(({ spansSteps }) => spansSteps());
  }

  /** Installs the hooks at all writes, and schedules the disturbances. */
  async install(disturbances: readonly Disturbance[]): Promise<void> {
    const { faults, replicas } = this.#stage;
    faults.onRequest((request) => {
      if (!isSuccess(request)) this.#counter.end(request);
    });
    for (const user of [WORKLOAD_USER, ...replicas.map(({ name }) => name)]) {
      await faults.aim(user, { kind: 'delay', verb: 'write', ms: 1, times: 'always' }, (request) =>
        this.#before(request),
      );
      await faults.aim(user, { kind: 'after-write', times: 'always' }, (request) => this.#after(request));
    }
    for (const disturbance of disturbances) schedule(disturbance, this.#contextOf(disturbance));
  }

  /** Runs the work that is due at a boundary of a step, and reports whether there was any. */
  reach(moment: Extract<Moment, { readonly step: number }>): Promise<boolean> {
    return this.#keep((due) => due.type === moment.type && 'step' in due && due.step === moment.step, undefined);
  }

  /** Restarts a replica if a fault justifies its exit, as losing a lease does, and reports whether one did. */
  forgive(replica: Replica): boolean {
    // Like a container, a program may give up if its start fails.
    const isStarting = this.#stage.activity.step === 0 && this.fired.length > 0;
    if (!isStarting && !this.#excuses.some((excuses) => excuses(replica))) return false;
    return this.#restart(replica, (count) => RUNNER_LIMITS.restartMs * count ** 2);
  }

  /** Restarts a replica after delays that double and add up to `withinMs`, and reports whether it did. */
  revive(replica: Replica, withinMs: number): boolean {
    return this.#restart(replica, (count) => withinMs / 2 ** (RUNNER_LIMITS.forgivenExits + 1 - count));
  }

  /** Cancels the disturbances of later steps. */
  withdraw(): void {
    for (const due of this.#appointments) if (due.step > this.#stage.activity.step) this.#appointments.delete(due);
  }

  #restart(replica: Replica, delayMs: (count: number) => number): boolean {
    if (++this.#restarts > RUNNER_LIMITS.forgivenExits) return false;
    this.#background(() => restart(this.#stage, [replica], delayMs(this.#restarts)));
    return true;
  }

  async #before(request: RecordedRequest): Promise<void> {
    if (!isWork(request) || this.#stage.activity.isForLock(request)) return;
    const reaches = this.#counter.begin(request);
    await this.#keep((due) => due.type === 'before' && reaches(due.write), request);
  }

  async #after(request: RecordedRequest): Promise<void> {
    const reaches = await this.#counter.commit(request);
    await this.#keep((due) => due.type === 'after' && reaches(due.write), request);
  }

  async #keep(isDue: (moment: Moment) => boolean, request: RecordedRequest | undefined): Promise<boolean> {
    const due = [...this.#appointments].filter(({ moment }) => isDue(moment));
    for (const appointment of due) this.#appointments.delete(appointment);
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
    this.#stage.activity.touch();
  }

  #contextOf(disturbance: Disturbance): FaultContext {
    const { faults, replicas, timeline } = this.#stage;
    return {
      stage: this.#stage,
      frozen: this.frozen,
      findings: this.findings,
      at: (moment, work) => void this.#appointments.add({ moment, work, step: disturbance.at.step }),
      background: (work, spansSteps) => this.#background(work, spansSteps),
      excuseExits: (excuses) => void this.#excuses.push(excuses),
      aimAtAll: (fault: ClientFault, onFired): Promise<InjectedFault[]> =>
        Promise.all(replicas.map(({ name }) => faults.aim(name, fault, onFired))),
      begin: (request) => {
        const object = request && objectOf(request);
        const fired = object ? { ...disturbance, at: { ...disturbance.at, object } } : disturbance;
        this.fired.push(fired);
        timeline.add({ kind: 'fault', source: 'fault', text: describeDisturbance(fired) });
        this.#stage.activity.touch();
      },
    };
  }
}
