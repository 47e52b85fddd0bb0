import { isDeepStrictEqual } from 'node:util';
import { RELEASES } from '../../../apiserver/scheme/releases.ts';
import { TOPICS } from '../../../config/setting.ts';
import { createIdleTimer } from '../../host/wait.ts';
import { awaitedIn } from '../rollout/kinds.ts';
import { type Participant, takeStep, whileLocked } from '../rollout/step.ts';
import { type ClusterState, readCluster } from '../state/cluster.ts';
import { seal } from '../state/keys/sealing.ts';
import {
  isFinal,
  nextVersion,
  openRecord,
  openReport,
  type RecordUpdate,
  SETTINGS_REPORTS,
  type SettingsState,
} from '../state/settings/record.ts';
import { areKeysSettled, encryptionConfigOf } from '../state/settings/secret-keys.ts';
import { effectiveValues, inheritedValues, mustAgree } from '../state/settings/topics.ts';
import {
  type ClusterSettings,
  differingNames,
  type KeptSettings,
  keptSettingsOf,
  type Overrides,
  withoutApplied,
} from '../state/settings/values.ts';
import { commit } from '../state/store.ts';
import { storeVersions } from './change.ts';
import { decideUpdate, type View } from './decide.ts';
import { rewriteSecrets } from './stored-secrets.ts';

/** The master that follows the cluster's settings. */
export interface SettingsHost extends Participant {
  sealKey(): string;
  overrides(): Overrides;
  /** Reports whether the API server has been ready since the master started. */
  isProven(): boolean;
  /** Stores the master's copy durably. */
  keep(settings: KeptSettings): Promise<void>;
  /** Restarts with the settings, and resolves when ready. Errors: the cause, without secrets. */
  apply(settings: ClusterSettings): Promise<void>;
}

type ClusterView = View & { readonly cluster: ClusterState };

/** Applies new versions of the cluster's settings on one master, reports what it runs, and advances the record. */
export class SettingsReconciler {
  readonly #host: SettingsHost;
  #kept: KeptSettings;
  #running: ClusterSettings;
  /** Set while the parts may run with other settings than `#running`. */
  #isUncertain = false;
  readonly #idleMsOf: (mark: string) => number;

  /** `copy` is on the master's disk, and `running` is what it has started with. */
  constructor(host: SettingsHost, start: { readonly copy: KeptSettings; readonly running: ClusterSettings }) {
    this.#host = host;
    this.#idleMsOf = createIdleTimer(host.clock);
    this.#kept = start.copy;
    this.#running = start.running;
  }

  get running(): ClusterSettings {
    return this.#running;
  }

  /** Reports whether the master runs the record's version, and that needs no further step. */
  isAtRest({ record }: SettingsState): boolean {
    const isCurrent = record?.changeVersion === undefined && (record?.version ?? 0) === this.#running.version;
    return isCurrent && !this.#isUncertain && areKeysSettled(this.#running);
  }

  /**
   * Does one round, and returns the state that it ends with. It must not overlap other work under the masters' lock.
   * An idle round reads only the member's memory. Errors: StoreError, DiskError.
   */
  async reconcile(): Promise<SettingsState> {
    const view = await this.#read();
    if (view.versions !== undefined) {
      const { current, change } = view.versions;
      if (current.version < this.#copy.version) return view.state; // The member is still replaying its log.
      // A revert needs no write, so that a master with a full disk follows it too.
      if (current.version > this.#kept.version) await this.#keep(current);
      if (this.#needsRestart(change ?? current)) await this.#restart(view, change);
      else this.#running = change ?? current;
    }
    // During a rotation of the CAs, the version number may be all that this master can read.
    const isNewer = this.#running.version > this.#kept.version;
    await this.#keep(isNewer && isFinal(this.#running, view.state) ? this.#running : this.#copy);
    const newest = (await this.#report(view)) ? await this.#read() : view;
    if (await this.#advance(newest)) return this.reconcile();
    return newest.state;
  }

  async #read(): Promise<ClusterView> {
    const cluster = await readCluster(this.#host.kv, { serializable: true });
    const state = cluster.settings;
    const sealKey = this.#host.sealKey();
    return {
      cluster,
      state,
      sealKey,
      versions: openRecord(state.record, sealKey),
      awaited: awaitedIn(cluster, 'settings').map(({ name }) => name),
      idleMs: this.#idleMsOf([state.revision, ...state.masters.map(({ report }) => report?.version)].join()),
    };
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

  #restart(view: ClusterView, change: ClusterSettings | undefined): Promise<void> {
    const current = this.#copy;
    return takeStep(this.#host, view.cluster, {
      kind: 'settings',
      isDue: ({ settings }) => settings.revision === view.state.revision,
      apply: () => this.#apply(change ?? current).then(() => this.#keep(current)),
      wayBack: change && {
        undo: () => this.#apply(current),
        stop: (revertReason) => this.#write(view, { current, revertReason }),
      },
    });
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
  async #report({ cluster: state, sealKey }: ClusterView): Promise<boolean> {
    const { kv, logger } = this.#host;
    const own = state.masters.find(({ isOwn }) => isOwn);
    if (own === undefined) return false;
    const overrides = this.#host.overrides();
    const values = effectiveValues(this.#running.values, overrides);
    const report = {
      topics: Object.keys(TOPICS),
      releases: RELEASES,
      version: this.#running.version,
      isProven: this.#host.isProven(),
      sources: overrides.sources,
      differences: differingNames(values, this.#running.values).filter(mustAgree),
    };
    const stored = { ...own.report, sealed: openReport(own.report, sealKey) };
    if (isDeepStrictEqual(stored, { ...report, sealed: values })) return false;
    await commit(kv, [SETTINGS_REPORTS.put({ ...report, sealed: seal(JSON.stringify(values), sealKey) }, own.id)]);
    const isNews = !isDeepStrictEqual(stored.differences, report.differences) && report.differences.length > 0;
    if (isNews && report.version > 0 && state.masters.length > 1)
      logger.warn({ settings: report.differences }, "this master differs from the cluster's settings");
    return true;
  }

  /** Takes the record's next step, and reports whether there was one. */
  async #advance(view: ClusterView): Promise<boolean> {
    const update = decideUpdate(view, this.#copy);
    if (update === undefined) return false;
    if (update !== 'rewrite') return this.#write(view, update);
    const done = await whileLocked(this.#host, async ({ settings }) => {
      if (settings.revision !== view.state.revision) return false;
      await rewriteSecrets(this.#host.kv, this.#copy);
      const keys = { ...this.#copy.keys, isRewritten: true };
      return this.#write(view, { current: { ...this.#copy, keys, version: nextVersion(view.state) } });
    });
    return done === true;
  }

  #write({ cluster, sealKey }: ClusterView, update: RecordUpdate): Promise<boolean> {
    return storeVersions(this.#host.kv, cluster, { ...update, sealKey });
  }
}
