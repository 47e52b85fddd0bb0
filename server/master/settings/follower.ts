import { isDeepStrictEqual } from 'node:util';
import { RELEASES } from '../../../apiserver/scheme/releases.ts';
import { messageOf } from '../../../base/error-message.ts';
import { TOPICS } from '../../../config/setting.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock, Logger } from '../../../io/interfaces.ts';
import { tryJoinLock } from '../rollout/lock.ts';
import { seal } from '../state/keys/sealing.ts';
import {
  isFinal,
  nextVersion,
  openRecord,
  openReport,
  type RecordUpdate,
  readState,
  type SettingsState,
  writeReport,
  writeVersions,
} from '../state/settings/record.ts';
import { encryptionConfigOf } from '../state/settings/secret-keys.ts';
import { effectiveValues, inheritedValues, mustAgree, sharesTopicOf } from '../state/settings/topics.ts';
import {
  type ClusterSettings,
  differingNames,
  type KeptSettings,
  keptSettingsOf,
  type Overrides,
  withoutApplied,
} from '../state/settings/values.ts';
import { decideUpdate, type View } from './decide.ts';
import { rewriteSecrets } from './stored-secrets.ts';

/** The master that follows the cluster's settings. */
export interface SettingsHost {
  /** Its own member. */
  readonly kv: KvClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly name: string;
  readonly peerUrl: string;
  sealKey(): string | Promise<string>;
  overrides(): Overrides;
  /** Reports whether the API server has been ready since the master started. */
  isProven(): boolean;
  /** Stores the master's copy durably. */
  keep(settings: KeptSettings): Promise<void>;
  /** Restarts with the settings, and resolves when ready. Errors: the cause, without secrets. */
  apply(settings: ClusterSettings): Promise<void>;
}

/** Applies new versions of the cluster's settings on one master, reports what it runs, and advances the record. */
export class SettingsFollower {
  readonly #host: SettingsHost;
  #kept: KeptSettings;
  #running: ClusterSettings;
  /** Set while the parts may run with other settings than `#running`. */
  #isUncertain = false;
  #progress = { mark: '', atMs: 0 };

  /** `copy` is on the master's disk, and `running` is what it has started with. */
  constructor(host: SettingsHost, start: { readonly copy: KeptSettings; readonly running: ClusterSettings }) {
    this.#host = host;
    this.#kept = start.copy;
    this.#running = start.running;
  }

  get running(): ClusterSettings {
    return this.#running;
  }

  /**
   * Does one round, and returns the state that it ends with. It must not overlap other work under the masters' lock.
   * An idle round reads only the member's memory. Errors: StoreError, DiskError.
   */
  async follow(): Promise<SettingsState> {
    const view = await this.#read();
    if (view.versions !== undefined) {
      const { current, change } = view.versions;
      if (current.version < this.#copy.version) return view.state; // The member is still replaying its log.
      // A revert needs no write, so that a master with a full disk follows it too.
      if (current.version > this.#kept.version) await this.#keep(current);
      if (this.#needsRestart(change ?? current)) await this.#whileLocked(view, () => this.#restart(view, change));
      else this.#running = change ?? current;
    }
    // During a rotation of the CAs, the version number may be all that this master can read.
    const isNewer = this.#running.version > this.#kept.version;
    await this.#keep(isNewer && isFinal(this.#running, view.state) ? this.#running : this.#copy);
    const newest = (await this.#report(view)) ? await this.#read() : view;
    if (await this.#advance(newest)) return this.follow();
    return newest.state;
  }

  async #read(): Promise<View> {
    const { kv, clock } = this.#host;
    const sealKey = await this.#host.sealKey();
    const state = await readState(kv, { serializable: true });
    const mark = [state.revision, ...state.masters.map(({ report }) => report?.version)].join();
    if (mark !== this.#progress.mark) this.#progress = { mark, atMs: clock.nowMs() };
    return { state, sealKey, versions: openRecord(state.record, sealKey), idleMs: clock.nowMs() - this.#progress.atMs };
  }

  /** Stores a final version and the change that this master runs, unless they are on its disk. */
  async #keep(current: ClusterSettings): Promise<void> {
    const kept = keptSettingsOf(current, this.#running);
    if (kept.version === this.#kept.version && kept.applied?.version === this.#kept.applied?.version) return;
    await this.#host.keep(kept);
    this.#kept = kept;
  }

  get #copy(): ClusterSettings {
    return withoutApplied(this.#kept);
  }

  #needsRestart(wanted: ClusterSettings): boolean {
    const [before, after] = [this.#running, wanted].map(({ values, keys }) => [
      inheritedValues(values, this.#host.overrides()),
      encryptionConfigOf({ values: {}, keys }),
    ]);
    return this.#isUncertain || !isDeepStrictEqual(before, after);
  }

  /** Runs `work` if the lock is free and the record is still that of `view`. */
  async #whileLocked<T>(view: View, work: () => Promise<T>): Promise<T | undefined> {
    const { kv, peerUrl, clock } = this.#host;
    const lock = await tryJoinLock(kv, peerUrl, clock);
    if ('holder' in lock) return undefined;
    try {
      return (await readState(kv)).revision === view.state.revision ? await work() : undefined;
    } finally {
      await lock.release();
    }
  }

  /** A master that cannot run or store a change is ready again before it reverts the record and releases the lock. */
  async #restart(view: View, change: ClusterSettings | undefined): Promise<void> {
    const { logger, name } = this.#host;
    const current = this.#copy;
    try {
      await this.#apply(change ?? current);
      await this.#keep(current);
    } catch (error) {
      if (change === undefined) throw error;
      const revertReason = `${name} did not become ready: ${messageOf(error)}`;
      logger.error({ version: change.version, reason: revertReason }, "reverting a change of the cluster's settings");
      await this.#apply(current).finally(() => this.#write(view, { current, revertReason }));
    }
  }

  async #apply(settings: ClusterSettings): Promise<void> {
    const changed = differingNames(this.#running.values, settings.values);
    this.#host.logger.info({ version: settings.version, changed }, "applying the cluster's settings");
    this.#isUncertain = true;
    await this.#host.apply(settings);
    this.#isUncertain = false;
    this.#running = settings;
  }

  /** Updates this master's report, and reports whether that was necessary. */
  async #report({ state, sealKey }: View): Promise<boolean> {
    const { kv, logger } = this.#host;
    const own = state.masters.find(({ isOwn }) => isOwn);
    if (own === undefined) return false;
    const overrides = this.#host.overrides();
    const values = effectiveValues(this.#running.values, overrides);
    // During an upgrade, a new topic cannot become the cluster's yet, so a difference in it is no problem.
    const others = state.masters.filter((master) => master !== own);
    const isShared = (name: string): boolean => others.every((other) => sharesTopicOf(other.report, name));
    const report = {
      topics: Object.keys(TOPICS),
      releases: RELEASES,
      version: this.#running.version,
      isProven: this.#host.isProven(),
      sources: overrides.sources,
      differences: differingNames(values, this.#running.values).filter((name) => mustAgree(name) && isShared(name)),
    };
    const stored = { ...own.report, sealed: openReport(own.report, sealKey) };
    if (isDeepStrictEqual(stored, { ...report, sealed: values })) return false;
    await writeReport(kv, { ...report, sealed: seal(JSON.stringify(values), sealKey) });
    const isNews = !isDeepStrictEqual(stored.differences, report.differences) && report.differences.length > 0;
    if (isNews && report.version > 0 && state.masters.length > 1)
      logger.warn({ settings: report.differences }, "this master differs from the cluster's settings");
    return true;
  }

  /** Takes the record's next step, and reports whether there was one. */
  async #advance(view: View): Promise<boolean> {
    const update = decideUpdate(view, this.#copy);
    if (update === undefined) return false;
    if (update !== 'rewrite') return this.#write(view, update);
    const done = await this.#whileLocked(view, async () => {
      await rewriteSecrets(this.#host.kv, this.#copy);
      const keys = { ...this.#copy.keys, isRewritten: true };
      return this.#write(view, { current: { ...this.#copy, keys, version: nextVersion(view.state) } });
    });
    return done === true;
  }

  #write({ state, sealKey }: View, update: RecordUpdate): Promise<boolean> {
    return writeVersions(this.#host.kv, update, { seen: state, sealKey });
  }
}
