import type { StatefulSet } from '../../apiserver/api/apps/stateful-set.ts';
import type { Node } from '../../apiserver/api/core/node.ts';
import type { PersistentVolume } from '../../apiserver/api/core/persistent-volume.ts';
import type { PersistentVolumeClaim } from '../../apiserver/api/core/persistent-volume-claim.ts';
import type { Release } from '../../apiserver/scheme/releases.ts';
import { counted } from '../../base/counted.ts';
import { messageOf } from '../../base/error-message.ts';
import { isReadable, type Known, Model } from '../forecast/model.ts';
import { isReclaimed } from '../forecast/volumes.ts';
import { PAST_LIMITS } from '../limits.ts';
import { isKind, type Located } from '../objects.ts';
import type { Change } from '../span.ts';
import { isOwnChange } from './built-in.ts';
import { type Compared, Comparison } from './comparison.ts';
import { type Allowed, Corrector } from './corrector.ts';
import { type KindCount, KindCounts } from './counts.ts';
import { findDeletions } from './deletions.ts';
import { type Difference, judge } from './differences.ts';
import { type Effect, Findings, KEPT_LABEL, patching } from './effects.ts';
import { findDoomed, findLaterUse, isFreedLater, retainsLater } from './endangered.ts';
import type { LaterState } from './later-state.ts';
import { findNewerKubelet, Leftovers } from './leftovers.ts';
import { StoredPoint, type StoredState } from './stored-point.ts';

/** A history that has continued after the point. */
export interface LaterHistory {
  readonly place: string;
  /** Set if it began at this revision by mistake. The writes that it never received are then no changes. */
  readonly branchRevision?: number | undefined;
  /** Set if it descends from this earlier revision, so that it may lack an object without having deleted it. */
  readonly forkRevision?: number | undefined;
  /** Adds its writes to `state`. `fault` says why some are missing. */
  read(state: LaterState, timeoutMs: number): Promise<{ readonly isComplete: boolean; readonly fault?: string }>;
}

/** What is known about the time after the point. */
export interface Afterwards extends Allowed {
  /** The newest first. */
  readonly histories: readonly LaterHistory[];
  /** Why the newest state may not be among them, if so. */
  readonly gap: string | undefined;
  /** Set if the gap is an archive that exists but cannot be read. */
  readonly isUnread?: boolean;
  /** Set if the point is a snapshot, and nothing has recorded the time after it. */
  readonly isUnrecorded?: boolean;
  /** The Kubernetes release that will serve the point. */
  readonly release: Release;
  /** The prefixes of the keys that the restore itself deletes. */
  readonly dropped: readonly string[];
}

/** The consequences of starting a cluster on an earlier state. */
export interface RestoreForecast {
  readonly effects: readonly Effect[];
  readonly kinds: readonly KindCount[];
  /** What could not be predicted, and why. */
  readonly unknown: readonly string[];
  /** The new values of the volumes to keep, each with the revision that it replaces. */
  readonly keptVolumes: readonly Change[];
  /** The writes that keep work finished and tokens deleted, in the same form. */
  readonly corrections: readonly Change[];
  /** Set if only a pause of the controllers protects some volume, or keeps finished work from running again. */
  readonly needsPause: boolean;
}

/** Predicts the consequences. A part that fails or takes too long is reported as unknown. Errors: those of `read`. */
export const forecastRestore = (state: StoredState, afterwards: Afterwards): Promise<RestoreForecast> =>
  new Forecaster(state, afterwards).run();

const RETAIN = { persistentVolumeReclaimPolicy: 'Retain' } as const;

function retain({ metadata, spec }: PersistentVolume): void {
  metadata.labels = { ...metadata.labels, [KEPT_LABEL]: spec.persistentVolumeReclaimPolicy ?? '' };
  Object.assign(spec, RETAIN);
}

class Forecaster {
  readonly #state: StoredState;
  readonly #afterwards: Afterwards;
  readonly #point: StoredPoint;
  readonly #comparison: Comparison;
  readonly #corrector: Corrector;
  readonly #findings = new Findings();
  readonly #counts = new KindCounts();
  readonly #leftovers = new Leftovers();
  readonly #unknown: string[] = [];
  /** The reason to keep a volume, by its name. */
  readonly #reasons = new Map<string, string>();
  /** The keys of the StatefulSets that get back a policy which deletes their claims. */
  readonly #retaining = new Set<string>();
  readonly #unreadable = new Set<string>();
  /** Set if a later history could not be compared completely. */
  #hasFailed = false;
  #deadlineMs = Number.POSITIVE_INFINITY;

  constructor(state: StoredState, afterwards: Afterwards) {
    this.#state = state;
    this.#afterwards = afterwards;
    this.#point = new StoredPoint({ ...state, read: (...query) => this.#inTime(state.read(...query)) });
    this.#comparison = new Comparison(this.#point, state.prefix);
    this.#corrector = new Corrector(this.#point, this.#findings, afterwards);
  }

  async run(): Promise<RestoreForecast> {
    const model = new Model(this.#point);
    const definition = this.#point.objects.builtIns().find(({ kind }) => kind === 'PersistentVolume');
    const all = (definition ? await model.list(definition, '') : []) as readonly Known<PersistentVolume>[];
    const volumes = all.filter((volume) => isReadable(volume) && isReclaimed(volume.object));
    await this.#findEndangered(model, volumes, { fate: 'is gone or will be deleted' });
    if (!(await this.#compareAll())) await this.#findUnfinished();
    if (this.#afterwards.isUnrecorded) await this.#corrector.dropJoinTokens();
    await this.#attempt('the unfinished deletions', PAST_LIMITS.pointMs, async () => {
      for await (const [place, finding] of findDeletions(this.#point)) this.#findings.add(place, finding);
    });
    const nodes = this.#point.objects.builtIns().find(({ kind }) => kind === 'Node');
    for (const [name, finding] of this.#leftovers.findings())
      if (nodes !== undefined) this.#findings.add(this.#point.objects.locate(nodes, '', name), finding);
    // No command in the plan may destroy a disk.
    const stopped = new Set([...this.#findings.stopped, ...this.#retaining]);
    const others = volumes.filter(({ name }) => !this.#reasons.has(name));
    if (stopped.size > 0)
      await this.#findEndangered(new Model(this.#point), others, { stopped, fate: 'is deleted if its workload stops' });

    const hidden = all.filter((volume) => !isReadable(volume));
    for (const { key } of hidden) this.#unreadable.add(key);
    // Controllers cannot read a damaged volume either, but they will read one whose KMS returns.
    const atRisk = this.#point.unavailable.has('persistentvolumes') ? hidden : [];
    const { keptVolumes, failed } = await this.#keep(volumes.filter(({ name }) => this.#reasons.has(name)));
    for (const volume of [...atRisk, ...failed])
      this.#findings.add(volume, { effect: 'volume-at-risk', kubectl: patching({ spec: RETAIN }) });
    const [example] = this.#unreadable;
    if (example !== undefined)
      this.#unknown.push(`${counted(this.#unreadable.size, 'object')} could not be read, such as ${example}`);
    const needsPause = atRisk.length + failed.length > 0 || this.#hasFailed || this.#corrector.hasFailed;
    return {
      effects: this.#findings.effects,
      kinds: this.#counts.all,
      unknown: this.#unknown,
      keptVolumes,
      corrections: this.#corrector.writes,
      needsPause,
    };
  }

  async #findEndangered(
    model: Model,
    volumes: readonly Known<PersistentVolume>[],
    { fate, ...search }: { readonly fate: string; readonly stopped?: ReadonlySet<string> },
  ): Promise<void> {
    const isPredicted = await this.#attempt('the deletions of claims', PAST_LIMITS.pointMs, async () => {
      const doomed = await findDoomed(model, volumes, { ...search, checkTime: () => this.#remainingMs() });
      for (const { name, object } of doomed) {
        const { namespace, name: claim } = object.spec.claimRef ?? {};
        this.#reasons.set(name, `its claim ${namespace}/${claim} ${fate}`);
      }
    });
    if (!isPredicted) for (const { name } of volumes) this.#reasons.set(name, 'its claim could not be checked');
  }

  /** Reports whether the newest state of the judged built-in kinds is known. */
  async #compareAll(): Promise<boolean> {
    const { histories, gap } = this.#afterwards;
    if (gap !== undefined) this.#unknown.push(gap);
    if (histories.length > 0)
      await this.#attempt('custom resources and the counts of other kinds', PAST_LIMITS.pointMs, () =>
        this.#comparison.includeAllKinds(),
      );
    const endMs = this.#state.clock.nowMs() + PAST_LIMITS.laterMs;
    for (const history of histories) {
      const subject = `the changes in ${history.place}`;
      const isDone = await this.#attempt(subject, endMs - this.#state.clock.nowMs(), async () => {
        if (!(await this.#compare(history))) this.#hasFailed = true;
      });
      if (!isDone) this.#hasFailed = true;
    }
    return gap === undefined && !this.#hasFailed;
  }

  /** Reports whether all of the history could be read. */
  async #compare(history: LaterHistory): Promise<boolean> {
    const later = await this.#comparison.begin(history.branchRevision);
    const { fault, ...extent } = await history.read(later, this.#remainingMs());
    if (fault !== undefined) this.#unknown.push(`some changes in ${history.place} could not be read: ${fault}`);
    for (const prefix of later.abandoned) this.#unknown.push(`${history.place} has too many objects under ${prefix}`);
    for await (const compared of this.#inTime(this.#comparison.differences(later, extent)))
      if (!this.#afterwards.dropped.some((prefix) => compared.place.key.startsWith(prefix)))
        await this.#judge(compared, history);
    return fault === undefined;
  }

  async #judge(compared: Compared, { forkRevision = Number.POSITIVE_INFINITY }: LaterHistory): Promise<void> {
    const { place, fate, rules, difference } = compared;
    this.#counts.add(place, fate);
    if (rules === undefined) return;
    if (difference === undefined) {
      const finding = rules.unread?.[fate];
      if (finding === undefined) this.#unreadable.add(place.key);
      else this.#findings.add(place, finding);
      if (rules.alone !== undefined && fate !== 'forgotten') this.#hasFailed = true;
      return;
    }
    await this.#corrector.correct(compared, difference, forkRevision);
    for (const finding of isOwnChange(place, difference) ? [] : judge(rules, difference))
      if (!this.#corrector.prevents(place, finding)) this.#findings.add(place, finding);
    const newer = isKind(place, 'Node') && findNewerKubelet(difference as Difference<Node>, this.#afterwards.release);
    if (newer) this.#findings.add(place, newer);
    this.#leftovers.add(place, difference);
    const keep = (name = '', reason?: string): void => {
      if (reason !== undefined && !this.#reasons.has(name)) this.#reasons.set(name, reason);
    };
    if (isKind(place, 'StatefulSet') && retainsLater(difference as Difference<StatefulSet>))
      this.#retaining.add(place.key);
    if (isKind(place, 'PersistentVolume')) keep(place.name, findLaterUse(difference as Difference<PersistentVolume>));
    if (isKind(place, 'PersistentVolumeClaim') && isFreedLater(difference))
      keep((difference.last as PersistentVolumeClaim).spec.volumeName, 'its claim gets an earlier owner back');
  }

  /** Lists the work that may have finished. */
  async #findUnfinished(): Promise<void> {
    const { isUnread, isUnrecorded, allowsRerun } = this.#afterwards;
    const isDone = await this.#attempt('the unfinished work', PAST_LIMITS.pointMs, () => this.#judgeAlone());
    const mayRepeat = !isDone || this.#findings.effects.some(({ id }) => id === 'work-unfinished');
    if ((isUnread || isUnrecorded) && mayRepeat && !allowsRerun) this.#hasFailed = true;
  }

  async #judgeAlone(): Promise<void> {
    const { objects, past } = this.#point;
    for (const [definition, { alone }] of this.#comparison.judged) {
      if (alone === undefined) continue;
      for await (const [place, value] of objects.list(definition, '', past.now)) {
        const object = await objects.shown(definition, value);
        if (typeof object === 'string') this.#unreadable.add(place.key);
        const finding = typeof object !== 'string' && alone(object);
        if (finding && !this.#corrector.prevents(place, finding)) this.#findings.add(place, finding);
      }
    }
  }

  async #keep(volumes: readonly Located[]): Promise<{ keptVolumes: Change[]; failed: Located[] }> {
    const keptVolumes: Change[] = [];
    const failed: Located[] = [];
    const endMs = this.#state.clock.nowMs() + PAST_LIMITS.pointMs;
    for (const volume of volumes) {
      const kept =
        this.#state.clock.nowMs() < endMs && (await this.#point.rewrite(volume, retain).catch(() => undefined));
      if (kept) {
        keptVolumes.push(kept);
        this.#findings.add(volume, { effect: 'volume-kept', detail: this.#reasons.get(volume.name) });
      } else failed.push(volume);
    }
    return { keptVolumes, failed };
  }

  async #attempt(subject: string, timeoutMs: number, work: () => Promise<void>): Promise<boolean> {
    this.#deadlineMs = this.#state.clock.nowMs() + timeoutMs;
    try {
      await work();
      return true;
    } catch (error) {
      this.#unknown.push(`${subject} could not be examined: ${messageOf(error)}`);
      return false;
    } finally {
      this.#deadlineMs = Number.POSITIVE_INFINITY;
    }
  }

  async *#inTime<T>(items: AsyncIterable<T> | Iterable<T>): AsyncIterable<T> {
    for await (const item of items) {
      this.#remainingMs();
      yield item;
    }
  }

  /** Errors: Error after the deadline of the present attempt. */
  #remainingMs(): number {
    const remainingMs = Math.round(this.#deadlineMs - this.#state.clock.nowMs());
    if (remainingMs <= 0) throw new Error('it takes too long');
    return remainingMs;
  }
}
