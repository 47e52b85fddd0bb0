import { hash } from 'node:crypto';
import { dirname, isAbsolute, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Release } from '../../../apiserver/scheme/releases.ts';
import { apiServerSettings } from '../../../config/apiserver/options.ts';
import type { Settings } from '../../../config/settings.ts';
import type { FileReader } from '../../../io/interfaces.ts';
import { readTextIfAny, writeChecked, writeText } from '../state/checked-files.ts';
import type { MasterMachine } from '../state/directory.ts';
import { COPY_FILE, type SettingsCopy } from '../state/settings/copy.ts';
import type { SettingsState } from '../state/settings/record.ts';
import { RELEASE_FLAG, releaseIn } from '../state/settings/release.ts';
import { encryptionConfigOf, PROVIDER_CONFIG } from '../state/settings/secret-keys.ts';
import { CLUSTER_NAMES, effectiveValues, outlastsFlags } from '../state/settings/topics.ts';
import { type ClusterSettings, type Overrides, pick, REMOVED } from '../state/settings/values.ts';
import { captureOverrides, captureValue, isShareable, resolveSettings, sharedOf } from './convert.ts';
import { describeHarm, findOwnHarm } from './start-check.ts';

/** Lists the settings that every master was given. Removing one of them from a command line resets it. */
export const COMMON_FILE = 'common.json';

/** The settings of one master: its own input, its copy of the cluster's, and their files in its directory. */
export class LocalSettings {
  readonly #given: Settings;
  readonly #machine: MasterMachine;
  readonly #directory: string;
  #copy: ClusterSettings;
  #overrides: Overrides;
  /** The version whose files are in the directory. */
  #resolved: ClusterSettings | undefined;
  #lastWrite: Promise<unknown> = Promise.resolve();

  /** Errors: UsageError. */
  constructor(given: Settings, { machine, copy }: { readonly machine: MasterMachine; readonly copy: ClusterSettings }) {
    this.#given = given;
    this.#machine = machine;
    this.#directory = join(machine.root, 'settings');
    this.#copy = copy;
    this.#overrides = captureOverrides(given);
    this.#resetRemoved(
      readCommon(join(this.#directory, COMMON_FILE), machine.files).filter((name) => !copy.pinned.includes(name)),
    );
  }

  get copy(): ClusterSettings {
    return this.#copy;
  }

  get overrides(): Overrides {
    return this.#overrides;
  }

  /** The release that the master's own input names. It counts only when a cluster is founded. */
  get namedRelease(): Release | undefined {
    return this.#given.given(RELEASE_FLAG);
  }

  /** The given settings that are too large to share. */
  get unshared(): readonly string[] {
    return CLUSTER_NAMES.filter((name) => this.#given.has(name) && !(name in this.#overrides.values));
  }

  /** Returns all settings of the master under a version of the cluster's. Errors: UsageError. */
  resolve(cluster: ClusterSettings): Promise<Settings> {
    return this.#serially(async () => {
      const settings = await this.#writeFiles(cluster);
      // A joining master must fail before it votes, because the quorum then counts on it.
      const log = settings.get('audit-log-path');
      if (isAbsolute(log) && !this.#machine.files.exists(log))
        this.#machine.checkDirectory('audit-log-path', dirname(log));
      this.#resolved = cluster;
      return settings;
    });
  }

  /** Returns the SHA-256 of the file with the keys of the stored objects, as it should be. */
  digestEncryption(): string {
    const { values, keys } = this.#resolved ?? this.#copy;
    return hash('sha256', encryptionConfigOf({ values: effectiveValues(values, this.#overrides), keys }) ?? '');
  }

  /** Writes the files of the settings again where they have changed on disk. Errors: UsageError; DiskError. */
  repairFiles(): Promise<void> {
    return this.#serially(async () => {
      if (this.#resolved !== undefined) await this.#writeFiles(this.#resolved);
    });
  }

  /** Replaces the copy durably, and reports whether the file differed. */
  async keep(settings: ClusterSettings): Promise<boolean> {
    const isWritten = await writeCopy(this.#machine, settings, effectiveValues(settings.values, this.#overrides));
    this.#copy = settings;
    return isWritten;
  }

  /** Finds further removed flags in the reports from before this start, which are newer than the master's own list. */
  recallCommon(state: SettingsState): void {
    this.#resetRemoved(this.#commonIn(state));
  }

  /** Records the settings that every master was given, and forgets a removed flag once the cluster has dropped it. */
  async noteCommon(state: SettingsState): Promise<void> {
    const { values, version } = this.#copy;
    if (state.record?.version !== version || state.record.changeVersion !== undefined) return;
    await writeText(join(this.#directory, COMMON_FILE), JSON.stringify(this.#commonIn(state)), this.#machine.disk);
    const own = this.#overrides;
    const isKept = (name: string): boolean => own.sources[name] !== REMOVED || name in values;
    this.#overrides = { values: pick(own.values, isKept), sources: pick(own.sources, isKept) };
  }

  /**
   * Follows the master's own files that the API server reloads. It gets new keys only through this check.
   * Errors: UsageError for an invalid file; Error for harmful keys.
   */
  async reloadFiles(running: ClusterSettings, options: { readonly isAlone: boolean }): Promise<void> {
    const reloadsKeys = this.#given.get(`${PROVIDER_CONFIG}-automatic-reload`);
    for (const name of [
      'authentication-config',
      'authorization-config',
      ...(reloadsKeys ? ([PROVIDER_CONFIG] as const) : []),
    ] as const) {
      const value = this.#given.has(name) ? captureValue(this.#given, name) : null;
      if (value === null || !isShareable(value) || isDeepStrictEqual(value, this.#overrides.values[name])) continue;
      const overrides = { ...this.#overrides, values: { ...this.#overrides.values, [name]: value } };
      apiServerSettings(this.#given.with({ [RELEASE_FLAG]: releaseIn(running.values) }));
      const harm = findOwnHarm(running, overrides, options);
      if (harm !== undefined) throw new Error(describeHarm(harm));
      this.#overrides = overrides;
      await this.resolve(running);
    }
  }

  /**
   * Runs a write after all earlier ones. A repair that overlapped with a change would put the files of the earlier
   * version back.
   */
  #serially<T>(write: () => Promise<T>): Promise<T> {
    const result = this.#lastWrite.then(write);
    this.#lastWrite = result.catch(() => undefined);
    return result;
  }

  #writeFiles(cluster: ClusterSettings): Promise<Settings> {
    return resolveSettings(this.#given, cluster, {
      overrides: this.#overrides,
      directory: this.#directory,
      host: this.#machine,
    });
  }

  #commonIn({ masters }: SettingsState): readonly string[] {
    return Object.keys(masters[0]?.report?.sources ?? {})
      .filter((name) => !this.#copy.pinned.includes(name) && !outlastsFlags(name))
      .filter((name) => masters.every(({ report }) => report?.sources[name] !== undefined));
  }

  #resetRemoved(common: readonly string[]): void {
    const { values, sources } = this.#overrides;
    this.#overrides = {
      values: { ...Object.fromEntries(common.map((name) => [name, null])), ...values },
      sources: { ...Object.fromEntries(common.map((name) => [name, REMOVED])), ...sources },
    };
  }
}

/**
 * Replaces a master's copy durably, and reports whether the file differed. It runs with `values`.
 * Errors: DiskError.
 */
export function writeCopy(
  { pki, disk }: Pick<MasterMachine, 'pki' | 'disk'>,
  settings: ClusterSettings,
  values = settings.values,
): Promise<boolean> {
  const copy: SettingsCopy = {
    shared: sharedOf(values),
    encrypts: encryptionConfigOf({ ...settings, values }) !== undefined,
    settings: settings.version === 0 ? undefined : settings,
  };
  return writeChecked(join(pki, COPY_FILE), copy, disk);
}

/**
 * Returns the valid setting names in a file. The file is a plain array without a checksum. `recallCommon` replaces a
 * damaged one.
 */
function readCommon(path: string, files: FileReader): readonly string[] {
  const text = readTextIfAny(path, files) ?? '';
  return CLUSTER_NAMES.filter((name) => text.includes(JSON.stringify(name)));
}
