import type { RecordedRequest } from '../inject/types.d.ts';
import { type FailedCommand, runChecks, runCommand } from './commands.ts';
import type { Disturbance, Trigger } from './disturbance.ts';
import { Disturber, type Run } from './disturber.ts';
import { CannotTest, type Finding, isDifference, overlap } from './finding.ts';
import type { Exit } from './process-group.ts';
import type { Pace, Recording, Reference } from './reference.ts';
import type { Replica } from './replica.ts';
import { isForLease, isWork, WORKLOAD_USER } from './requests.ts';
import type { Settings } from './settings.ts';
import { settle } from './settle.ts';
import { Stage } from './stage.ts';
import type { Checkpoint } from './state/baseline.ts';
import type { Snapshot } from './state/entry.ts';
import type { Timeline } from './timeline.ts';

export interface TrialPlan {
  readonly disturbances: readonly Disturbance[];
  /** Without it, every step waits for the whole recovery time. */
  readonly reference: Reference | undefined;
  /** The step after which to stop. An undisturbed run waits there for the whole recovery time. */
  readonly lastStep?: number;
}

export interface TrialResult extends Recording {
  /** The differences of an undisturbed run from the baseline, which do not end it. */
  readonly variations: readonly Finding[];
  /** The problems of the first step that had any. */
  readonly findings: readonly Finding[];
  /** The last step that ran. */
  readonly step: number;
  /** Why the run proves nothing, if it does not. */
  readonly inconclusive: string | undefined;
  readonly fired: readonly Disturbance[];
  readonly timeline: Timeline;
}

/** Runs the test once on a new cluster. Errors: CannotTest, and the signal's reason. */
export async function runTrial(settings: Settings, plan: TrialPlan, signal: AbortSignal): Promise<TrialResult> {
  signal.throwIfAborted();
  // Only faults of the control plane need more than one instance.
  const members = plan.disturbances.some(({ kind }) => kind === 'control-plane') ? 3 : 1;
  const stage = await Stage.start(settings, members, signal);
  try {
    return await new Trial(stage, plan).run();
  } finally {
    await stage.close();
  }
}

class Trial {
  readonly #stage: Stage;
  readonly #plan: TrialPlan;
  readonly #disturber: Disturber;
  readonly #run: Run;
  readonly #snapshots: Snapshot[] = [];
  readonly #pace: Pace[] = [];
  readonly #variations: Finding[] = [];
  #checkpoint: Checkpoint | undefined;
  #firstWatches: readonly string[] = [];
  #inconclusive: string | undefined;

  constructor(stage: Stage, plan: TrialPlan) {
    this.#stage = stage;
    this.#plan = plan;
    this.#disturber = new Disturber(stage);
    this.#run = { stage, disturber: this.#disturber };
  }

  async run(): Promise<TrialResult> {
    const { activity, leadership, redactor, settings, timeline } = this.#stage;
    await this.#prepare();
    const setupRevision = this.#stage.observer.revision;
    let findings = await this.#step(0);
    const last = this.#plan.lastStep ?? settings.workload.length;
    while (findings.length === 0 && this.#inconclusive === undefined && activity.step < last)
      findings = await this.#step(activity.step + 1);
    if (findings.length === 0 && this.#inconclusive === undefined && last === settings.workload.length)
      findings = await runChecks(this.#run);
    for (const { text } of findings) timeline.add({ kind: 'finding', source: 'finding', text });
    timeline.maskOutput(redactor.text);
    const electsByKey =
      settings.replicas > 1 && leadership.leader() !== undefined && leadership.checkKeys() === undefined;
    return {
      findings: findings.map(redactor.finding),
      step: activity.step,
      inconclusive: this.#inconclusive,
      fired: this.#disturber.fired,
      snapshots: this.#snapshots,
      trace: {
        writes: activity.writes,
        watched: activity.watched(),
        hasElection: leadership.electsByLease || electsByKey,
      },
      setupRevision,
      variations: this.#variations.map(redactor.finding),
      heartbeats: activity.heartbeats,
      firstWatches: this.#firstWatches,
      pace: this.#pace,
      electsByKey,
      timeline,
    };
  }

  async #prepare(): Promise<void> {
    const stage = this.#stage;
    for (const command of stage.settings.setup) {
      const failed = await runCommand(this.#run, command, { user: 'setup' });
      if (failed !== undefined) throw new CannotTest(failed.finding.text, failed.finding.output);
    }
    await stage.observer.start();
    const known = [...stage.observer.snapshot(), ...(this.#plan.reference?.secrets ?? [])];
    for (const entry of known) stage.redactor.note(entry);
    await stage.addReplicas((replica, exit) => this.#onExit(replica, exit));
    stage.faults.onRequest((request) => this.#onRequest(request));
    await this.#disturber.install(this.#plan.disturbances);
  }

  #onRequest(request: RecordedRequest): void {
    const { activity, leadership, replicas, settings } = this.#stage;
    const replica = replicas.find(({ name }) => name === request.user);
    if (replica !== undefined || request.user === WORKLOAD_USER) activity.noteRequest(request);
    if (replica === undefined) return;
    replica.isConnected = true;
    // No client of the Kubernetes API can detect that it was frozen before it writes, so only the effects are judged.
    // The same holds for a write that a failing instance delays.
    const hadOutage = this.#disturber.fired.some(({ kind }) => kind === 'control-plane');
    const isExempt = activity.step === 0 || hadOutage || this.#disturber.frozen.has(replica.name);
    const isIgnored = settings.ignore.some(
      ({ kind, field }) =>
        field === undefined && [request.resource, request.resource.slice(0, -1)].some((one) => kind.test(one)),
    );
    leadership.noteRequest(request, {
      needsLead: isWork(request) && !isExempt && !isIgnored && !activity.isForLock(request),
    });
    if (request.isWrite && isForLease(request))
      for (const one of replicas) one.setLeading(one.name === leadership.leader());
  }

  #onExit(replica: Replica, { text }: Exit): void {
    if (this.#disturber.forgive(replica)) return;
    const name = this.#stage.replicas.length === 1 ? 'the program' : replica.name;
    this.#stage.exited ??= { kind: 'exited', subject: 'the program', text: `${name} ${text}`, output: replica.output };
  }

  async #step(step: number): Promise<readonly Finding[]> {
    const { activity, leadership, observer, settings, timeline } = this.#stage;
    const { reference } = this.#plan;
    const command = settings.workload[step - 1];
    activity.beginStep(step);
    const endBar = timeline.begin(
      { kind: 'step', source: step === 0 ? 'start' : `step ${step}`, text: command ?? 'the program starts' },
      'step',
      'steps',
    );
    await this.#disturber.reach({ type: 'start', step });
    const startMs = timeline.now();
    activity.isCommandRunning = true;
    const failed =
      command === undefined
        ? await this.#startProgram()
        : await runCommand(this.#run, command, { user: WORKLOAD_USER, usualMs: reference?.pace[step]?.commandMs });
    activity.isCommandRunning = false;
    const commandMs = timeline.now() - startMs;
    if (failed !== undefined && this.#plan.disturbances.length === 0) return [this.#stage.exited ?? failed.finding];
    const findings = await this.#conclude(failed);
    endBar();
    this.#pace.push({ commandMs, workMs: timeline.now() - startMs - activity.idleMs, gapMs: activity.longestGapMs });
    const snapshot = observer.snapshot();
    this.#snapshots.push(snapshot);
    if (!this.#disturber.spansSteps) this.#checkpoint = { step, snapshot };
    if (step === 0) {
      this.#firstWatches = [...activity.watchedAtMs.keys()];
      activity.startRevision = observer.revision;
    }
    const twoLeaders = leadership.checkLeases() ?? (reference?.electsByKey ? leadership.checkKeys() : undefined);
    const seen = this.#disturber.findings;
    return [twoLeaders ?? [], seen, findings.filter((one) => !overlap(seen, [one]))].flat();
  }

  /** Waits for the end of a step. Returns its findings, unless the workload or a fault is to blame for them. */
  async #conclude(failed: FailedCommand | undefined): Promise<readonly Finding[]> {
    const { activity } = this.#stage;
    const { step, changes } = activity;
    const { reference, disturbances, lastStep } = this.#plan;
    const isUndisturbed = disturbances.length === 0;
    const options = {
      reference,
      since: this.#checkpoint,
      isUndisturbed,
      isPatient: isUndisturbed && step === lastStep,
    };
    await this.#disturber.reach({ type: 'exit', step });
    let findings = await settle(this.#run, options);
    if (isUndisturbed) {
      this.#variations.push(...findings.filter(isDifference));
      return findings.filter((finding) => !isDifference(finding));
    }
    if (failed !== undefined && findings.some(isDifference)) {
      // The rest of the command did not run, so the differences say nothing about the program.
      if (failed.wasIdle && activity.changes === changes) return [failed.finding];
      this.#inconclusive = `${failed.finding.text} during a fault`;
      return [];
    }
    if (findings.length === 0 && (await this.#disturber.reach({ type: 'settled', step })))
      findings = await settle(this.#run, options);
    this.#inconclusive = this.#disturber.problem ?? (findings.some(isDifference) ? this.#otherWrites() : undefined);
    return this.#inconclusive === undefined ? findings : [];
  }

  /** Describes how the workload's writes differ in kind from the baseline's, for example by a missing create. */
  #otherWrites(): string | undefined {
    const { writes, step: current } = this.#stage.activity;
    const kindsOf = (all: readonly Trigger[]): readonly string[] =>
      all.flatMap(({ by, step, verb, resource }) =>
        by === 'workload' && step <= current ? `${verb} of ${resource} in step ${step}` : [],
      );
    const [usual, made] = [new Set(kindsOf(this.#plan.reference?.trace.writes ?? [])), new Set(kindsOf(writes))];
    const other = [...usual, ...made].find((kind) => usual.has(kind) !== made.has(kind));
    return other && `the workload made other writes than without faults (${other})`;
  }

  async #startProgram(): Promise<undefined> {
    const { activity, replicas, settings } = this.#stage;
    for (const replica of replicas) replica.start();
    const areConnected = await this.#stage.until(
      () => replicas.every(({ isConnected }) => isConnected),
      settings.stepTimeoutMs,
    );
    if (!areConnected && this.#stage.exited === undefined) {
      const problem = `the program sent no request within ${settings.stepTimeoutMs / 1000} s (--step-timeout)`;
      const advice =
        'it must use the KUBECONFIG or ETCD_ENDPOINTS variable, or get {kubeconfig} or {etcd} as an argument';
      throw new CannotTest(`${problem}: ${advice}`, replicas.find(({ isConnected }) => !isConnected)?.output);
    }
    const watches = this.#plan.reference?.firstWatches ?? [];
    await this.#stage.until(() => watches.every((resource) => activity.watchedAtMs.has(resource)), settings.recoveryMs);
    return undefined;
  }
}
