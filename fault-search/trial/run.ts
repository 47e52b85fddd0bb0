import type { RecordedRequest } from '../fault-injection/types.d.ts';
import { type FailedCommand, runChecks, runCommand } from './commands.ts';
import { ConvergenceWait, type Repair, repairOf } from './convergence.ts';
import type { Fault, Trigger } from './fault.ts';
import { CannotTest, type Finding, isDifference, isPermanent, nameOf } from './finding.ts';
import { Fixture } from './fixture.ts';
import { Injector, type Run } from './injector.ts';
import type { Exit } from './process-group.ts';
import type { Pace, Recording, Reference } from './reference.ts';
import type { Replica } from './replica.ts';
import { isForLease, isWork, WORKLOAD_USER } from './requests.ts';
import type { Settings } from './settings.ts';
import { type SettleOptions, settle } from './settle.ts';
import type { Checkpoint } from './state/baseline.ts';
import type { Snapshot } from './state/entry.ts';
import type { Timeline } from './timeline.ts';
import type { Warning } from './verdict.ts';

export interface TrialPlan {
  readonly faults: readonly Fault[];
  /** Returns the reference with its latest corrections. Without one, every step waits for the whole recovery time. */
  readonly reference: () => Reference | undefined;
  /** The step after which to stop, and the length of a long wait in it. A baseline run waits there in any state. */
  readonly last?: { readonly step: number; readonly waitMs: number } | undefined;
  /** Whether a long wait cancels the faults of later steps, so that other runs can try them meanwhile. */
  readonly withdraws?: boolean | undefined;
  /** Called with the run so far while findings await their repair. Reports whether to go on waiting. */
  readonly onDivergence?: ((result: TrialResult) => boolean) | undefined;
  /** Called when those findings are gone. */
  readonly onConvergence?: ((repair: Repair | undefined) => void) | undefined;
  /** Called with true when the run starts to do nothing but wait, and with false when that ends. */
  readonly onIdle?: (isIdle: boolean) => void;
}

export interface TrialResult extends Recording {
  /** The differences of a fault-free run from the baseline, which do not end it. */
  readonly variations: readonly Finding[];
  /** The problems of the first step that had any. */
  readonly findings: readonly Finding[];
  readonly warnings: readonly Warning[];
  readonly repairs: readonly Repair[];
  /** Describes how the machine held the run up, if it has findings or is a control run. */
  readonly starvation: string | undefined;
  /** The time that the run lost to a busy machine. */
  readonly lostMs: number;
  /** The last step that ran. */
  readonly step: number;
  /** Why the run proves nothing, if it does not. */
  readonly inconclusive: string | undefined;
  readonly fired: readonly Fault[];
  readonly timeline: Timeline;
}

/** Runs the test once on a new cluster. Errors: CannotTest, and the signal's reason. */
export async function runTrial(settings: Settings, plan: TrialPlan, signal: AbortSignal): Promise<TrialResult> {
  signal.throwIfAborted();
  // Only faults of the control plane need more than one instance.
  const members = plan.faults.some(({ kind }) => kind === 'control-plane') ? 3 : 1;
  const start = (): Promise<Fixture> => Fixture.start(settings, members, signal);
  // The same cluster has started for the baseline, so a failure comes from a busy machine.
  const fixture = await (plan.reference() === undefined ? start() : start().catch(start));
  const stopClock = fixture.timeline.clock.keepRunning();
  try {
    return await new Trial(fixture, plan).run();
  } finally {
    stopClock();
    await fixture.close();
  }
}

class Trial {
  readonly #fixture: Fixture;
  readonly #plan: TrialPlan;
  readonly #injector: Injector;
  readonly #run: Run;
  readonly #snapshots: Snapshot[] = [];
  readonly #pace: Pace[] = [];
  readonly #variations: Finding[] = [];
  /** By name. */
  readonly #warnings = new Map<string, Warning>();
  readonly #wait: ConvergenceWait;
  readonly #repairs: Repair[] = [];
  /** The first exit of this step after which the program was restarted. */
  #crash: Finding | undefined;
  #setupRevision = 0;
  #checkpoint: Checkpoint | undefined;
  #firstWatches: readonly string[] = [];
  #inconclusive: string | undefined;

  constructor(fixture: Fixture, plan: TrialPlan) {
    this.#fixture = fixture;
    this.#plan = plan;
    this.#injector = new Injector(fixture);
    this.#run = { fixture, injector: this.#injector };
    this.#wait = new ConvergenceWait(this.#run, {
      lengthMs: () => this.#waitMs,
      onDivergence: (findings) => this.#onDivergence(findings),
      onConvergence: (repair) => {
        if (repair !== undefined) this.#noteRepair(repair);
        plan.onConvergence?.(repair);
      },
      onIdle: (isIdle) => plan.onIdle?.(isIdle),
    });
  }

  async run(): Promise<TrialResult> {
    const { activity, settings, timeline } = this.#fixture;
    await this.#prepare();
    this.#setupRevision = this.#fixture.observer.revision;
    let findings = await this.#step(0);
    const last = this.#plan.last?.step ?? settings.workload.length;
    while (findings.length === 0 && this.#inconclusive === undefined && activity.step < last)
      findings = await this.#step(activity.step + 1);
    if (findings.length === 0 && this.#inconclusive === undefined && last === settings.workload.length)
      findings = await runChecks(this.#run, this.#isFaultFree ? undefined : this.#wait);
    if (findings.length === 0) this.#noteCrash();
    for (const { text } of findings) timeline.add({ kind: 'finding', source: 'finding', text });
    return this.#resultOf(findings);
  }

  get #isFaultFree(): boolean {
    return this.#plan.faults.length === 0;
  }

  get #waitMs(): number {
    const { activity, settings } = this.#fixture;
    return this.#plan.last?.step === activity.step ? this.#plan.last.waitMs : settings.patienceMs;
  }

  #onDivergence(findings: readonly Finding[]): boolean {
    if (this.#isFaultFree) return true;
    if (this.#injector.fired.length === 0) return false;
    if (this.#plan.withdraws === true) this.#injector.withdraw();
    return this.#plan.onDivergence?.(this.#resultOf(this.#withPermanent(findings))) ?? true;
  }

  #noteRepair(repair: Repair): void {
    this.#repairs.push(repair);
    this.#fixture.timeline.add({ kind: 'process', source: 'repair', text: `repaired: ${repair.findings[0]?.text}` });
  }

  #noteCrash(): void {
    if (this.#crash !== undefined && this.#inconclusive === undefined)
      this.#noteRepair(repairOf(this.#run, [this.#crash]));
    this.#crash = undefined;
  }

  #resultOf(findings: readonly Finding[]): TrialResult {
    const { activity, leadership, redactor, settings, timeline } = this.#fixture;
    const isControl = this.#isFaultFree && this.#plan.last !== undefined;
    const electsByKey =
      settings.replicas > 1 && leadership.leader() !== undefined && leadership.checkKeys() === undefined;
    return {
      findings: findings.map(redactor.finding),
      warnings: [...this.#warnings.values()].map((one) => ({ ...one, finding: redactor.finding(one.finding) })),
      repairs: this.#repairs.map((repair) => ({ ...repair, findings: repair.findings.map(redactor.finding) })),
      starvation: findings.length > 0 || isControl ? timeline.clock.starvation : undefined,
      lostMs: timeline.clock.lostMs,
      step: activity.step,
      inconclusive: this.#inconclusive,
      fired: [...this.#injector.fired],
      snapshots: this.#snapshots,
      trace: {
        writes: activity.writes,
        reads: activity.reads,
        watched: activity.watched(),
        hasElection: leadership.electsByLease || electsByKey,
      },
      setupRevision: this.#setupRevision,
      variations: this.#variations.map(redactor.finding),
      heartbeats: activity.heartbeats,
      firstWatches: this.#firstWatches,
      pace: this.#pace,
      electsByKey,
      unelectedWrites: leadership.unelectedWrites,
      timeline: timeline.masked(redactor.text),
    };
  }

  async #prepare(): Promise<void> {
    const fixture = this.#fixture;
    for (const command of fixture.settings.setup) {
      const failed = await runCommand(this.#run, command, { user: 'setup' });
      if (failed !== undefined) throw new CannotTest(failed.finding.text, failed.finding.output);
    }
    await fixture.observer.start();
    const known = [...fixture.observer.snapshot(), ...(this.#plan.reference()?.secrets ?? [])];
    for (const entry of known) fixture.redactor.note(entry);
    await fixture.addReplicas((replica, exit) => this.#onExit(replica, exit));
    fixture.faults.onRequest((request) => this.#onRequest(request));
    await this.#injector.install(this.#plan.faults);
  }

  #onRequest(request: RecordedRequest): void {
    const { activity, leadership, replicas, settings } = this.#fixture;
    const replica = replicas.find(({ name }) => name === request.user);
    if (replica !== undefined || request.user === WORKLOAD_USER) activity.noteRequest(request);
    if (replica === undefined) return;
    replica.isConnected = true;
    const isIgnored = settings.ignore.some(
      ({ kind, field }) =>
        field === undefined && [request.resource, request.resource.slice(0, -1)].some((one) => kind.test(one)),
    );
    leadership.noteRequest(request, {
      needsLead: isWork(request) && !isIgnored && !activity.isForLock(request),
      isStarting: activity.step === 0,
      mayBeLate:
        this.#injector.frozen.has(replica.name) || this.#injector.fired.some(({ kind }) => kind === 'control-plane'),
    });
    if (request.isWrite && isForLease(request))
      for (const one of replicas) one.setLeading(one.name === leadership.leader());
  }

  #onExit(replica: Replica, { text }: Exit): void {
    if (this.#injector.restartIfExpected(replica)) return;
    const name = this.#fixture.replicas.length === 1 ? 'the program' : replica.name;
    const exit: Finding = { kind: 'exited', subject: 'the program', text: `${name} ${text}`, output: replica.output };
    const mayRecover = this.#injector.fired.length > 0 && this.#waitMs > 0;
    if (mayRecover && this.#injector.restartWithBackoff(replica, this.#waitMs)) this.#crash ??= exit;
    else this.#fixture.exited ??= exit;
  }

  async #step(step: number): Promise<readonly Finding[]> {
    const { activity, observer, settings, timeline } = this.#fixture;
    const reference = this.#plan.reference();
    const command = settings.workload[step - 1];
    activity.beginStep(step);
    const endBar = timeline.begin(
      { kind: 'step', source: step === 0 ? 'start' : `step ${step}`, text: command ?? 'the program starts' },
      'step',
      'steps',
    );
    await this.#injector.reach({ type: 'start', step });
    const startMs = timeline.now();
    activity.isCommandRunning = true;
    const [usualMs, wait] = [reference?.pace[step]?.commandMs, this.#isFaultFree ? undefined : this.#wait];
    const failed =
      command === undefined
        ? await this.#startProgram()
        : await runCommand(this.#run, command, { user: WORKLOAD_USER, usualMs, wait });
    if (failed === undefined) this.#wait.end({ isRepaired: true });
    activity.isCommandRunning = false;
    const commandMs = timeline.now() - startMs;
    if (failed !== undefined && this.#isFaultFree) return [this.#fixture.exited ?? failed.finding];
    await this.#injector.reach({ type: 'exit', step });
    let findings = await (this.#isFaultFree ? this.#settleFaultFree() : this.#conclude(failed));
    // What happens in a long wait must not prolong the steps of other runs.
    this.#pace.push({ commandMs, workMs: timeline.now() - startMs - activity.idleMs, gapMs: activity.longestGapMs });
    if (findings.length === 0 && this.#isFaultFree && step === this.#plan.last?.step)
      findings = await this.#awaitLateChanges();
    endBar();
    this.#snapshots.push(observer.snapshot());
    this.#setCheckpoint();
    if (step === 0) this.#firstWatches = [...activity.watchedAtMs.keys()];
    const all = this.#withPermanent(findings);
    if (all.length === 0) this.#noteCrash();
    return all;
  }

  #setCheckpoint(): void {
    const { activity, observer } = this.#fixture;
    if (!this.#injector.spansSteps) this.#checkpoint = { step: activity.step, snapshot: observer.snapshot() };
  }

  /** Adds the harm that the state does not show. */
  #withPermanent(findings: readonly Finding[]): readonly Finding[] {
    const { leadership } = this.#fixture;
    const { unelectedWrites, electsByKey } = this.#plan.reference() ?? {};
    const twoLeaders = leadership.checkLeases(unelectedWrites) ?? (electsByKey ? leadership.checkKeys() : undefined);
    const ofLeaders = twoLeaders === undefined ? [] : [twoLeaders];
    if (this.#isFaultFree) this.#warn(ofLeaders);
    return [...(this.#isFaultFree ? [] : this.#withoutWarnings(ofLeaders)), ...findings];
  }

  /** Returns the findings that can fail the test. If there are none, the others are recorded as warnings. */
  #withoutWarnings(findings: readonly Finding[]): readonly Finding[] {
    const rest = findings.filter(({ isWarning }) => !isWarning || this.#fixture.settings.isStrict);
    if (rest.length === 0) this.#warn(findings);
    return rest;
  }

  #warn(findings: readonly Finding[]): void {
    for (const finding of findings.filter((one) => !this.#warnings.has(nameOf(one))))
      this.#warnings.set(nameOf(finding), { finding, faults: [...this.#injector.fired] });
  }

  #settle({ waitsInFull }: Pick<SettleOptions, 'waitsInFull'>): Promise<readonly Finding[]> {
    const [reference, isFaultFree] = [this.#plan.reference(), this.#isFaultFree];
    const isFinal = (one: Finding): boolean =>
      one.isWarning === true && (isPermanent(one) || this.#warnings.has(nameOf(one)));
    return settle(this.#run, { reference, since: this.#checkpoint, isFaultFree, waitsInFull, isFinal });
  }

  async #settleFaultFree(waitsInFull = this.#fixture.activity.step === this.#plan.last?.step): Promise<Finding[]> {
    const findings = this.#withoutWarnings(await this.#settle({ waitsInFull }));
    this.#variations.push(...findings.filter(isDifference));
    return findings.filter((finding) => !isDifference(finding));
  }

  /** Waits in a control run for changes that the program makes late, without any fault. */
  async #awaitLateChanges(): Promise<readonly Finding[]> {
    const { activity } = this.#fixture;
    let findings: readonly Finding[] = [];
    while (findings.length === 0 && this.#variations.length === 0) {
      const { changes } = activity;
      const hasChanged = (): boolean => activity.changes > changes;
      if (!(await this.#wait.waitForChange([], hasChanged))) break;
      if (hasChanged()) findings = await this.#settleFaultFree(false);
    }
    return this.#fixture.exited === undefined ? findings : [this.#fixture.exited];
  }

  /** Waits for the end of a step with faults, some of which begin only once it has settled. */
  async #conclude(failed: FailedCommand | undefined): Promise<readonly Finding[]> {
    const findings = await this.#awaitRepair(failed);
    if (findings.length > 0 || this.#inconclusive !== undefined) return findings;
    // A stale list can make the program replace what this step has created. A restore does that by itself.
    if (!this.#plan.faults.some((one) => 'outage' in one && one.outage === 'restore')) this.#setCheckpoint();
    const hadMore = await this.#injector.reach({ type: 'settled', step: this.#fixture.activity.step });
    return hadMore ? this.#awaitRepair(undefined) : [];
  }

  /** Returns the findings that outlast a long wait, unless the workload or a fault is to blame for them. */
  async #awaitRepair(failed: FailedCommand | undefined): Promise<readonly Finding[]> {
    const { activity } = this.#fixture;
    const changesAtExit = activity.changes;
    for (let isChanged = true; ; ) {
      const reference = this.#plan.reference();
      const found = await this.#settle({ waitsInFull: false });
      const findings = this.#blame(
        found,
        failed && { ...failed, wasIdle: failed.wasIdle && activity.changes === changesAtExit },
      );
      if (findings.length === 0) {
        this.#wait.end({ isRepaired: isChanged && this.#inconclusive === undefined });
        return [];
      }
      const { changes } = activity;
      const keepsChanging = findings.some(({ kind }) => kind === 'never-settles');
      const hasChanged = (): boolean =>
        keepsChanging || activity.changes > changes || this.#injector.isBusy || this.#plan.reference() !== reference;
      if (!(await this.#wait.waitForChange(findings, hasChanged))) return findings;
      await this.#fixture.observer.catchUp();
      if (!hasChanged()) return this.#fixture.exited === undefined ? findings : [this.#fixture.exited];
      isChanged = keepsChanging || activity.changes > changes;
    }
  }

  #blame(findings: readonly Finding[], failed: FailedCommand | undefined): readonly Finding[] {
    const differs = findings.some(isDifference);
    if (failed !== undefined && differs) {
      // The rest of the command did not run, so the differences say nothing about the program.
      if (failed.wasIdle) return [failed.finding];
      this.#inconclusive = `${failed.finding.text} during a fault`;
    } else this.#inconclusive = this.#injector.problem ?? (differs ? this.#otherWrites() : undefined);
    return this.#inconclusive === undefined ? this.#withoutWarnings(findings) : [];
  }

  /** Describes how the workload's writes differ in kind from the baseline's, for example by a missing create. */
  #otherWrites(): string | undefined {
    const { writes, step: current } = this.#fixture.activity;
    const kindsOf = (all: readonly Trigger[]): readonly string[] =>
      all.flatMap(({ by, step, verb, resource }) =>
        by === 'workload' && step <= current ? `${verb} of ${resource} in step ${step}` : [],
      );
    const [usual, made] = [new Set(kindsOf(this.#plan.reference()?.trace.writes ?? [])), new Set(kindsOf(writes))];
    const other = [...usual, ...made].find((kind) => usual.has(kind) !== made.has(kind));
    return other && `the workload made other writes than without faults (${other})`;
  }

  async #startProgram(): Promise<undefined> {
    const { activity, replicas, settings } = this.#fixture;
    for (const replica of replicas) replica.start();
    const areConnected = await this.#fixture.until(
      () => replicas.every(({ isConnected }) => isConnected),
      settings.stepTimeoutMs,
    );
    if (!areConnected && this.#fixture.exited === undefined) {
      const problem = `the program sent no request within ${settings.stepTimeoutMs / 1000} s (--step-timeout)`;
      const advice =
        'it must use the KUBECONFIG or ETCD_ENDPOINTS variable, or get {kubeconfig} or {etcd} as an argument';
      throw new CannotTest(`${problem}: ${advice}`, replicas.find(({ isConnected }) => !isConnected)?.output);
    }
    const watches = this.#plan.reference()?.firstWatches ?? [];
    await this.#fixture.until(
      () => watches.every((resource) => activity.watchedAtMs.has(resource)),
      settings.recoveryMs,
    );
    return undefined;
  }
}
