import { setMaxListeners } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import { CRD_STORAGE_PATH } from '../../apiserver/api/apiextensions/custom-resource-definition.ts';
import { firstOf } from '../../backup/archive.ts';
import { OutOfStep } from '../../backup/mirror.ts';
import type { SourceHealth } from '../../backup/source-health.ts';
import { utf8Text } from '../../base/bytes.ts';
import type { Clock, Logger } from '../../io/interfaces.ts';
import { every, Pause, sleep } from '../../io/timers.ts';
import type { Kind } from '../../kube-client/kinds.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import type { RecordedCluster } from './cluster.ts';
import { type Copy, recordWrite, type Write } from './copy.ts';
import { Coverage, type Lapse } from './coverage.ts';
import { ALL, OBJECTS_PREFIX, POSITIONS_PREFIX, type Position, RECORDING_KEY, type Recording } from './format.ts';
import { RECORDING_LIMITS } from './limits.ts';
import { isOmitted, wholeGroup } from './omissions.ts';
import { isEarlier, positionWrite, ResourceRecorder } from './resource-recorder.ts';
import { storagePathOf } from './storage-path.ts';

export interface RecorderOptions {
  readonly cluster: RecordedCluster;
  /** The UID of the cluster's kube-system. */
  readonly uid: string;
  readonly copy: Copy;
  readonly recording: Recording;
  /** Set if the copy is filled again, and is not archived until it has every resource. */
  readonly isReplacing: boolean;
  /** Why and since when nothing was recorded, unless this is the beginning. */
  readonly interruption: Lapse | undefined;
  /** Reports whether the archive has a state of the copy. */
  hasBase(): boolean;
  readonly health: SourceHealth;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Running {
  readonly recorder: ResourceRecorder;
  stop(): Promise<void>;
}

const CRDS = 'customresourcedefinitions.apiextensions.k8s.io';
const NAMESPACES = 'namespaces';
/** Their servers compute each response, and store nothing. */
const METRICS_GROUPS = /(?:^|\.)metrics\.k8s\.io$/;

/** Records every resource of a cluster in a copy, together with the periods in which one was not seen. */
export class Recorder {
  readonly #options: RecorderOptions;
  readonly #coverage: Coverage;
  readonly #ending = new AbortController();
  readonly #untilDiscovery: Pause;
  /** The resources that the copy has, with their positions at the start. */
  readonly #known = new Map<string, Position>();
  readonly #running = new Map<string, Running>();
  /** The resources of the first discovery that are neither watched nor failing yet. */
  #starting: Set<string> | undefined;
  #staleGroups: readonly string[] = [];
  #release: string;
  #discoveredMs: number;
  #isDiscoveryDue = false;
  #saved: Recording | undefined;
  #cancelSave: (() => void) | undefined;
  #mayBeArchived = false;

  constructor(options: RecorderOptions) {
    const { clock, recording, interruption } = options;
    this.#options = options;
    this.#release = recording.release;
    this.#discoveredMs = clock.wallMs();
    this.#untilDiscovery = new Pause(clock, this.#ending.signal);
    this.#coverage = new Coverage(recording.unseen, { nowMs: clock.wallMs(), onChange: () => this.#saveSoon() });
    if (interruption !== undefined) this.#coverage.lose(ALL, interruption);
    setMaxListeners(0, this.#ending.signal);
  }

  /** Whether each state of the copy from now on says what it lacks. */
  get mayBeArchived(): boolean {
    return this.#mayBeArchived;
  }

  /** Describes the resources that cannot be read now, if there are any. */
  get failure(): string | undefined {
    const [first, ...others] = this.#coverage.failures();
    return first && `${first[0]}${others.length === 0 ? '' : ` and ${others.length} more`}: ${first[1]}`;
  }

  /** Records until the signal aborts. Errors: OutOfStep if the cluster has another history; those of the copy. */
  async run(signal: AbortSignal): Promise<void> {
    const { copy, clock, isReplacing } = this.#options;
    const ending = this.#ending;
    const end = (): void => ending.abort(copy.failed.reason ?? null);
    for (const cause of [signal, copy.failed]) cause.addEventListener('abort', end, { signal: ending.signal });
    if (signal.aborted) return;
    await this.#loadPositions();
    await this.#save();
    this.#mayBeArchived = !isReplacing;
    const stopCheckpoints = every(clock, RECORDING_LIMITS.checkpointMs, () => void this.#savePositions());
    await Promise.all([this.#guard(this.#monitor()), this.#guard(this.#followDiscovery())]);
    stopCheckpoints();
    await Promise.all([...this.#running.values()].map(({ stop }) => stop()));
    await this.#savePositions();
    await this.#save();
    if (ending.signal.reason !== null) throw ending.signal.reason;
  }

  /** Ends the recording if a task fails. */
  #guard(task: Promise<void>): Promise<void> {
    return task.catch((error: unknown) => this.#ending.abort(error));
  }

  async #loadPositions(): Promise<void> {
    const { copy, isReplacing } = this.#options;
    for await (const { key, value } of copy.under(POSITIONS_PREFIX)) {
      const position = JSON.parse(utf8Text(value)) as Position;
      this.#known.set(key.slice(POSITIONS_PREFIX.length), isReplacing ? { ...position, version: '' } : position);
    }
    if (isReplacing) await copy.commitAll([...this.#known].map(([name, position]) => positionWrite(name, position)));
  }

  /** Checks that the cluster responds, is the same, and has not gone back in time. */
  async #monitor(): Promise<void> {
    const { cluster, uid, health, clock } = this.#options;
    const { signal } = this.#ending;
    let reached = this.#known.get(NAMESPACES)?.version ?? '';
    while (!signal.aborted) {
      const startMs = clock.nowMs();
      try {
        const found = await health.observe(cluster.probe());
        if (found.uid !== uid) throw new OutOfStep('another cluster responds');
        if (isEarlier(found.version, reached)) throw new OutOfStep('the cluster went back to an earlier revision');
        reached = found.version;
        health.confirm(startMs);
      } catch (error) {
        if (!(error instanceof StatusError)) throw error;
        health.fail(error);
      }
      await sleep(clock, RECORDING_LIMITS.probeMs, signal);
    }
  }

  async #followDiscovery(): Promise<void> {
    const { discoveryMs, firstBaseMs, probeMs, soonMs } = RECORDING_LIMITS;
    const { clock, isReplacing, hasBase } = this.#options;
    const untilMs = clock.nowMs() + (isReplacing ? 0 : firstBaseMs);
    while (!hasBase() && clock.nowMs() < untilMs && !this.#ending.signal.aborted) await sleep(clock, soonMs);
    while (!this.#ending.signal.aborted) {
      this.#isDiscoveryDue = false;
      const failure = await this.#discover().catch((error: unknown) => {
        if (error instanceof StatusError) return error;
        throw error;
      });
      if (failure === undefined) this.#coverage.regain('new resources', clock.wallMs());
      else
        this.#lose('new resources', {
          fromMs: this.#discoveredMs,
          reason: 'discovery failed',
          failure: failure.message,
        });
      await this.#untilDiscovery.wait(failure ? probeMs : this.#isDiscoveryDue ? soonMs : discoveryMs);
    }
  }

  #discoverSoon(): void {
    this.#isDiscoveryDue = true;
    this.#untilDiscovery.shorten(RECORDING_LIMITS.soonMs);
  }

  /** Starts and stops the recorders of resources. Errors: StatusError. */
  async #discover(): Promise<void> {
    const { cluster, clock, recording } = this.#options;
    const startMs = clock.wallMs();
    const [{ kinds, staleGroups }, release] = await Promise.all([cluster.discover(), cluster.release()]);
    if (this.#ending.signal.aborted) return;
    const served = new Map(kinds.map((kind) => [kind.resource, kind]));
    const wanted = [...served.values()].filter((kind) => !isOmitted(kind, recording.omissions));
    this.#release = release;
    this.#noteStaleGroups(staleGroups);
    for (const [resource, position] of this.#known) {
      const kind = served.get(resource);
      if (kind !== undefined ? !wanted.includes(kind) : await this.#isGone(resource))
        await this.#drop(resource, position);
      else if (kind === undefined && !this.#running.has(resource))
        this.#lose(resource, { fromMs: this.#discoveredMs, reason: 'they were not served' });
    }
    const isFirst = this.#starting === undefined;
    this.#starting ??= new Set(wanted.map(({ resource }) => resource));
    for (const kind of wanted) {
      const running = this.#running.get(kind.resource);
      if (running !== undefined) running.recorder.kind = kind;
      else this.#start(kind);
      if (running === undefined && !isFirst)
        this.#lose(kind.resource, { fromMs: this.#discoveredMs, reason: 'the resource was new' });
    }
    this.#discoveredMs = startMs;
    this.#saveSoon();
  }

  /** The resources of an aggregated API that fails are unknown. */
  #noteStaleGroups(groups: readonly string[]): void {
    const { clock, recording } = this.#options;
    const stale = groups.filter((group) => !METRICS_GROUPS.test(group)).map(wholeGroup);
    for (const name of this.#staleGroups) if (!stale.includes(name)) this.#coverage.regain(name, clock.wallMs());
    const lapse = { fromMs: this.#discoveredMs, reason: 'their API server failed', failure: 'its discovery is stale' };
    for (const name of stale) if (!recording.omissions.resources.includes(name)) this.#lose(name, lapse);
    this.#staleGroups = stale;
  }

  /** A resource that is not served may still have objects, if it has a CRD or its API server fails. */
  async #isGone(resource: string): Promise<boolean> {
    const key = `${OBJECTS_PREFIX}/${CRD_STORAGE_PATH}/${resource}`;
    if (this.#staleGroups.includes(wholeGroup(resource.split('.').slice(1).join('.')))) return false;
    return (await firstOf(this.#options.copy.under(key)))?.key !== key;
  }

  async #drop(resource: string, { prefix }: Position): Promise<void> {
    const { copy, clock } = this.#options;
    await this.#running.get(resource)?.stop();
    await copy.settled();
    const writes: Write[] = [];
    for await (const { key } of copy.under(prefix)) writes.push({ key });
    await copy.commitAll([...writes, { key: POSITIONS_PREFIX + resource }]);
    this.#running.delete(resource);
    this.#known.delete(resource);
    this.#coverage.regain(resource, clock.wallMs());
    this.#markStarted(resource);
  }

  #start(kind: Kind): void {
    const { cluster, copy, clock, recording, isReplacing } = this.#options;
    const { resource } = kind;
    const position = this.#known.get(resource) ?? { prefix: `${OBJECTS_PREFIX}/${storagePathOf(kind)}/`, version: '' };
    if (!this.#known.has(resource)) copy.commit([positionWrite(resource, position)]);
    this.#known.set(resource, position);
    const recorder = new ResourceRecorder(kind, position, {
      cluster,
      copy,
      clock,
      isReplacing,
      omissions: recording.omissions,
      onLost: (lapse, status) => {
        // A deleted CRD is no failure, and the next discovery ends its lapse.
        this.#lose(resource, status === 404 ? { ...lapse, failure: undefined } : lapse);
        if (status === 404) this.#discoverSoon();
        this.#markStarted(resource);
      },
      onWatching: () => {
        this.#coverage.regain(resource, clock.wallMs());
        this.#markStarted(resource);
      },
      onChange: () => resource === CRDS && this.#discoverSoon(),
    });
    const stopping = new AbortController();
    const ended = this.#guard(recorder.run(stopping.signal));
    const stop = (): Promise<void> => {
      stopping.abort();
      return ended;
    };
    this.#running.set(resource, { recorder, stop });
  }

  #lose(resource: string, lapse: Lapse): void {
    const { health, logger } = this.#options;
    const isNew = lapse.failure !== undefined && !this.#coverage.failures().some(([name]) => name === resource);
    // An outage of the whole cluster is logged once.
    if (isNew && health.failure === undefined)
      logger.warn({ resource, error: lapse.failure }, 'cannot record a resource');
    this.#coverage.lose(resource, lapse);
  }

  /** Ends the start when the last resource is watched, or has a lapse of its own. */
  #markStarted(resource: string): void {
    const { clock, logger } = this.#options;
    if (this.#starting?.delete(resource) !== true || this.#starting.size > 0) return;
    this.#coverage.regain(ALL, clock.wallMs());
    logger.info({ resources: this.#running.size, failing: this.#coverage.failures().length }, 'recording the cluster');
    void this.#save().then(() => {
      this.#mayBeArchived = true;
    });
  }

  #saveSoon(): void {
    this.#cancelSave ??= this.#options.clock.after(RECORDING_LIMITS.coverageMs, () => void this.#save());
  }

  async #save(): Promise<void> {
    const { copy, recording } = this.#options;
    const state = { ...recording, release: this.#release, unseen: this.#coverage.periods() };
    this.#cancelSave?.();
    this.#cancelSave = undefined;
    if (!isDeepStrictEqual(state, this.#saved)) copy.commit([recordWrite(RECORDING_KEY, state)]);
    this.#saved = state;
    await copy.settled();
  }

  /** Commits without waiting, so that no position overtakes a later one. */
  async #savePositions(): Promise<void> {
    const { copy } = this.#options;
    for (const { recorder } of this.#running.values()) copy.commit(recorder.savePosition());
    await copy.settled();
  }
}
