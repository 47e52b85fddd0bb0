import { isDeepStrictEqual } from 'node:util';
import { isPluralOf } from '../activity.ts';
import { isHang, runCommand } from '../commands.ts';
import { isError } from '../exercise.ts';
import type { Trigger } from '../fault.ts';
import { CannotTest, type Finding } from '../finding.ts';
import { Fixture } from '../fixture.ts';
import { Injector, type Run } from '../injector.ts';
import { RUNNER_LIMITS } from '../limits.ts';
import { WORKLOAD_USER } from '../requests.ts';
import type { Settings } from '../settings.ts';
import { withShortDelays } from '../simulation.ts';
import { type Entry, objectsAt, type Snapshot, valueAt } from '../state/entry.ts';
import { INIT_LIMITS } from './limits.ts';
import { describeStuckPod } from './pods.ts';

/** What the program did after a command. */
export interface Reaction {
  /** Its kinds of writes to other objects than the samples, such as `update services` or `create secrets db-*`. */
  readonly writes: readonly string[];
  /** The longest pause before a write of a new kind. */
  readonly gapMs: number;
  /** Its errors, without the parts that vary. */
  readonly errors: readonly string[];
  /** Set if the command failed or did not finish, the program exited or keeps failing, or Pods no longer start. */
  readonly problem:
    | { readonly type: 'rejected' | 'stuck' | 'exited' | 'failing' | 'pending'; readonly text: string }
    | undefined;
}

/** What earlier runs of the program have shown. */
export interface KnownBehavior {
  /** The resources that it watches once it has started. */
  readonly watches: readonly string[];
  /** The errors that it logs with the unchanged sample. */
  readonly errors: readonly string[];
  readonly hasStuckPods: boolean;
}

/** Returns the idle time that ends a step, given the writes so far. */
export type Wait = (writes: readonly string[]) => number;

/** Starts the program on a new cluster, and calls `script`. Errors: CannotTest, and the signal's reason. */
export function withProbeRun<T>(
  settings: Settings,
  { known, signal }: { readonly known?: KnownBehavior; readonly signal: AbortSignal },
  script: (run: ProbeRun) => Promise<T>,
): Promise<T> {
  return withShortDelays(settings, async (quick) => {
    signal.throwIfAborted();
    const fixture = await Fixture.start(quick, 1, signal);
    const stopClock = fixture.timeline.clock.keepRunning();
    try {
      const run = new ProbeRun(fixture, known);
      await run.start();
      return await script(run);
    } finally {
      stopClock();
      await fixture.close();
    }
  });
}

/** A run without faults or comparisons, whose next step can depend on the reaction to the last one. */
export class ProbeRun {
  readonly fixture: Fixture;
  /** The resources that the program watched when it had started. */
  watches: readonly string[] = [];
  readonly #run: Run;
  readonly #effects = new WeakMap<Trigger, readonly string[]>();
  readonly #known: KnownBehavior | undefined;
  /** The current step's first line in the timeline, and the time of its last write of a new kind. */
  #firstLine = 0;
  #newAtMs = 0;
  /** The store's revision before the first step. */
  #startRevision = 0;
  /** The state before the current step, by key. */
  #before: ReadonlyMap<string, Entry> = new Map();

  constructor(fixture: Fixture, known: KnownBehavior | undefined) {
    this.fixture = fixture;
    this.#run = { fixture, injector: new Injector(fixture) };
    this.#known = known;
  }

  /** Whether the program keeps logging an error in the current step. */
  get isFailing(): boolean {
    return this.#errors().lasting !== undefined;
  }

  /** Describes a Pod of the steps that has not started. */
  get stuckPod(): string | undefined {
    return describeStuckPod(this.fixture.observer.snapshot().filter((one) => one.createRevision > this.#startRevision));
  }

  /** The objects that the program has created in the current step. */
  get children(): Snapshot {
    return this.#ownWrites().flatMap((write) => this.#createdBy(write) ?? []);
  }

  /** Runs the setup and starts the program. Errors: CannotTest. */
  async start(): Promise<void> {
    const { fixture } = this;
    const { activity, replicas, settings } = fixture;
    for (const command of settings.setup) {
      const failed = await runCommand(this.#run, command, { user: 'setup' });
      if (failed !== undefined) throw new CannotTest(failed.finding.text, failed.finding.output);
    }
    await fixture.observer.start();
    await fixture.addReplicas(({ output }, { text }) => {
      fixture.exited ??= { kind: 'exited', subject: 'the program', text: `the program ${text}`, output };
    });
    fixture.faults.onRequest((request) => {
      if (replicas.some(({ name }) => name === request.user)) activity.noteRequest(request);
    });
    await this.#run.injector.install([]);
    for (const replica of replicas) replica.start();
    const { watchedAtMs: watched } = activity;
    // A program that polls has no watches.
    const isUp = (): boolean => this.#known?.watches.every((one) => watched.has(one)) ?? watched.size > 0;
    await fixture.until(isUp, settings.stepTimeoutMs);
    activity.touch();
    await fixture.until(() => this.#isQuiet(INIT_LIMITS.quietMs / (this.#known ? 3 : 1)), settings.recoveryMs);
    this.watches = [...watched.keys()];
    this.#startRevision = fixture.observer.revision;
    const output = replicas.flatMap((replica) => replica.output).map(fixture.redactor.text);
    if (fixture.exited !== undefined) throw new CannotTest(fixture.exited.text, output);
    if (!fixture.timeline.lines.some(({ kind }) => kind === 'read'))
      throw new CannotTest('the program read no object', output);
  }

  /** Runs a command, and waits for the program's reaction. Errors: the signal's reason. */
  async step(command: string, wait: Wait): Promise<Reaction> {
    const { fixture } = this;
    const { activity, settings, timeline } = fixture;
    this.#firstLine = timeline.lines.length;
    this.#before = new Map(fixture.observer.snapshot().map((entry) => [entry.key, entry]));
    activity.beginStep(activity.step + 1);
    const failed = await this.#runStep(command);
    activity.touch();
    this.#newAtMs = timeline.now();
    let [count, gapMs, sinceMs, changes] = [0, 0, timeline.clock.now(), activity.changes];
    const isLooping = (): boolean =>
      activity.repeatingMs > settings.recoveryMs &&
      activity.changes - changes > activity.repeatingMs / RUNNER_LIMITS.minPeriodMs;
    const isOver = (): boolean => {
      const writes = this.#writes();
      if (writes.length > count) {
        gapMs = Math.max(gapMs, timeline.clock.now() - sinceMs);
        [count, sinceMs, this.#newAtMs] = [writes.length, timeline.clock.now(), timeline.now()];
      }
      if (activity.repeatingMs < INIT_LIMITS.quietMs) changes = activity.changes;
      if (Math.max(activity.idleMs, activity.repeatingMs) < INIT_LIMITS.quietMs) return false;
      const waitMs = Math.max(wait(writes), !this.#known?.hasStuckPods && this.stuckPod ? INIT_LIMITS.pendingMs : 0);
      // Fields that change on a timer must not extend the wait for ever.
      return this.#isQuiet(waitMs) || activity.repeatingMs > waitMs + settings.recoveryMs;
    };
    if (failed === undefined) await fixture.until(isOver, RUNNER_LIMITS.progressFactor * settings.stepTimeoutMs);
    const { errors, lasting } = this.#errors();
    const failing = lasting ?? (isLooping() ? `objects keep changing: ${activity.lastChange?.text}` : undefined);
    const [type, text] = this.#problemOf(failed, failing);
    const problem = text === undefined ? undefined : { type, text: fixture.redactor.text(text.trim()) };
    return { writes: this.#writes(), gapMs, errors, problem };
  }

  /** A program may watch its resources before its webhooks have their certificates, so the first step waits for those. */
  async #runStep(command: string): Promise<Finding | undefined> {
    const { activity, settings, timeline } = this.fixture;
    const endMs = timeline.clock.now() + settings.recoveryMs;
    for (; ; await this.fixture.pause(INIT_LIMITS.quietMs)) {
      const failed = (await runCommand(this.#run, command, { user: WORKLOAD_USER }))?.finding;
      const isEarly = activity.step === 1 && failed?.output?.some((line) => line.includes('failed calling webhook'));
      if (!isEarly || timeline.clock.now() > endMs) return failed;
    }
  }

  #problemOf(
    failed: Finding | undefined,
    error: string | undefined,
  ): [NonNullable<Reaction['problem']>['type'], string | undefined] {
    const { exited } = this.fixture;
    if (exited !== undefined) return ['exited', exited.output?.find((line) => /panic|Error/.test(line)) ?? exited.text];
    if (failed !== undefined) return [isHang(failed.text) ? 'stuck' : 'rejected', describeFailure(failed, error)];
    return error === undefined && this.#known?.hasStuckPods === false ? ['pending', this.stuckPod] : ['failing', error];
  }

  #isQuiet(ms: number): boolean {
    const { idleMs, silentMs } = this.fixture.activity;
    // A program that polls is never silent.
    return idleMs >= ms && (silentMs >= INIT_LIMITS.quietMs / 3 || idleMs >= ms + 2 * INIT_LIMITS.quietMs);
  }

  #ownWrites(): readonly Trigger[] {
    const { writes, step: current } = this.fixture.activity;
    return writes.filter(({ by, step }) => by === 'program' && step === current);
  }

  #writes(): readonly string[] {
    const own = this.#ownWrites();
    // Each write is described once, by the state right after it.
    for (const write of own) if (!this.#effects.has(write)) this.#effects.set(write, this.#effectsOf(write));
    return [...new Set(own.flatMap((write) => this.#effects.get(write) ?? []))];
  }

  #effectsOf(write: Trigger): readonly string[] {
    const { verb, resource, object = '' } = write;
    const named = `${resource} ${object.replace(/.*\//, '').replace(GENERATED, '*')}`;
    if (verb !== 'update' && verb !== 'patch') return [`${verb} ${named}`];
    const isSample = this.fixture.activity.writes.some(
      (one) => one.by === 'workload' && one.resource === resource.replace(/\/.*/, ''),
    );
    if (isSample) return [];
    if (this.#createdBy(write) !== undefined) return [`create ${named}`];
    const now = this.#targetOf(write);
    const [old, template] = [now && this.#before.get(now.key), now].map((one) =>
      valueAt(one?.body, 'spec', 'template'),
    );
    return [
      `update ${resource}`,
      ...(old === undefined || isDeepStrictEqual(old, template) ? [] : [`roll out ${resource}`]),
    ];
  }

  /** A server-side apply is a patch that can create its object. */
  #createdBy(write: Trigger): Entry | undefined {
    const entry = this.#targetOf(write);
    if (entry === undefined || this.#before.has(entry.key)) return undefined;
    const isApplied = objectsAt(entry.body, 'metadata', 'managedFields').some(({ operation }) => operation === 'Apply');
    return write.verb === 'create' || isApplied ? entry : undefined;
  }

  #targetOf({ resource, object }: Trigger): Entry | undefined {
    return this.fixture.observer
      .snapshot()
      .find(({ key, kind }) => key.endsWith(`/${object}`) && isPluralOf(kind, resource));
  }

  #errors(): { readonly errors: readonly string[]; readonly lasting?: string | undefined } {
    const lines = this.fixture.timeline.lines
      .slice(this.#firstLine)
      .filter((line) => isError(line) && !ROUTINE.test(line.text))
      .map((line) => ({ ...line, key: line.text.replace(/[\da-f-]{8,}|\d+/g, '') }))
      .filter(({ key }) => !this.#known?.errors.includes(key));
    // A message that is only logged stops with the cluster's progress. A retry may come much later than that.
    const progressAtMs = Math.max(this.#newAtMs, this.fixture.timeline.now() - this.fixture.activity.repeatingMs);
    const lasting = lines.findLast(
      ({ atMs, key, kind }) =>
        atMs > (kind === 'output' && !RETRIED.test(key) ? progressAtMs : this.#newAtMs) + INIT_LIMITS.errorLateMs &&
        lines.filter((other) => other.key === key).length >= INIT_LIMITS.errorRepeats,
    );
    return {
      errors: [...new Set(lines.map(({ key }) => key))],
      lasting: lasting && (ERROR_FIELD.exec(lasting.text)?.[1] ?? lasting.text),
    };
  }
}

/** The output of a command that hangs does not say why, but the program's lasting error may. */
function describeFailure({ text, output = [] }: Finding, error: string | undefined): string {
  if (isHang(text)) return error === undefined ? text : `${text}; the program keeps failing: ${error}`;
  return output.join(' ').replace(/^.*?(?= is invalid:|admission webhook)/, '') || text;
}

/** A part of a name that is an ordinal, a hash or random. Kubernetes' random suffixes have no vowels. */
const GENERATED = /\b(?:[a-z]*\d[a-z\d]*|[b-df-hj-np-tv-xz]{5,})\b/g;
/** The error in a line of a structured log. */
const ERROR_FIELD = /\berr(?:or)?"?[=:] ?"((?:\\.|[^"\\])+)/;
const ROUTINE = /has been modified|already exists/;
const RETRIED = /Reconciler error|requeu|retry|error syncing/i;
