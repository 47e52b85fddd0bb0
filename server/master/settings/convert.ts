/** Converts between one machine's typed settings and the cluster's values. */

import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Release } from '../../../apiserver/scheme/releases.ts';
import { apiServerSettings } from '../../../config/apiserver/options.ts';
import { storePrefix } from '../../../config/apiserver/store-options.ts';
import { archiveSettings, backupSettings } from '../../../config/backup-options.ts';
import { SETTINGS, type SettingName, Settings } from '../../../config/settings.ts';
import { RETENTION_SETTINGS } from '../../../config/table/backup.ts';
import { UsageError } from '../../../config/usage-error.ts';
import type { FileReader } from '../../../io/interfaces.ts';
import type { Host } from '../../host/host.ts';
import { readRecordedRelease, type StoreReader } from '../../store-defaults.ts';
import { defaultShared } from '../state/derived-settings.ts';
import { type MasterMachine, type MasterRecord, pathsOf } from '../state/directory.ts';
import { OWN_CA } from '../state/settings/kubelet-ca.ts';
import { RELEASE_FLAG, requireRelease, withoutRelease, withRelease } from '../state/settings/release.ts';
import { withoutRetired } from '../state/settings/retired.ts';
import { encryptionConfigOf, PROVIDER_CONFIG, SECRETS_ENCRYPTION } from '../state/settings/secret-keys.ts';
import { CLUSTER_NAMES, effectiveValues, inheritedValues } from '../state/settings/topics.ts';
import {
  type ClusterSettings,
  NO_KEYS,
  type Overrides,
  pick,
  textIn,
  type Value,
  type Values,
} from '../state/settings/values.ts';
import { captureFile, placeFile } from './files.ts';
import { SETTINGS_LIMITS } from './limits.ts';

/** The EncryptionConfiguration that a master's API server runs with. */
export const ENCRYPTION_FILE = 'encryption.json';

/** Returns a setting's value for the cluster, or null for the default. Errors: UsageError. */
export function captureValue(settings: Settings, name: SettingName): Value | null {
  const text = SETTINGS[name].unordered ? sortItems(settings.textOf(name)) : settings.textOf(name);
  if (name === OWN_CA.name && isMastersCa(text, settings.files)) return OWN_CA.value;
  // The defaults that data depends on are recorded, so that a later release may change them.
  if (text === Settings.of('master').textOf(name) && !defaultShared()[name]) return null;
  if (SETTINGS[name].type === 'file' || SETTINGS[name].type === 'files')
    return [settings.get(name)].flat().map((path) => captureFile(String(path), { name, files: settings.files }));
  const target = name === 'backup-url' ? archiveSettings(settings, process.env)?.target : undefined;
  return target?.type === 'file' ? pathToFileURL(target.path).href : text;
}

/** Sorts a list or a map. Of several items with one key, the last counts. */
const sortItems = (text: string): string =>
  [...new Map(text.split(',').map((item) => [item.replace(/=.*/, ''), item])).values()].sort().join();

const isMastersCa = (path: string, files: FileReader): boolean =>
  path.endsWith(`/${OWN_CA.value}`) && files.exists(pathsOf(dirname(dirname(path))).record);

/** Reports whether a value fits into the record. */
export const isShareable = (value: Value | null): boolean =>
  Buffer.byteLength(JSON.stringify(value)) <= SETTINGS_LIMITS.valueBytes;

/** Returns the cluster's settings that a master's own input sets. Errors: UsageError. */
export function captureOverrides(given: Settings): Overrides {
  const captured = CLUSTER_NAMES.filter((name) => given.has(name))
    .map((name) => ({ name, value: captureValue(given, name), ...given.sourceOf(name) }))
    .filter(({ value }) => isShareable(value));
  return {
    values: Object.fromEntries(captured.map(({ name, value }) => [name, value])),
    sources: Object.fromEntries(captured.map(({ name, kind, place }) => [name, place ?? kind])),
  };
}

/** Returns the settings of a cluster that has no record yet. */
export const initialSettings = (shared: MasterRecord['shared']): ClusterSettings => ({
  version: 0,
  values: pick(shared, (name) => shared[name] !== ''),
  pinned: [],
  keys: NO_KEYS,
});

/** Returns the values with the release that a restored store records, if it does. Errors: those of `under`. */
export async function withRecordedRelease(values: Values, under: StoreReader): Promise<Values> {
  const release = await readRecordedRelease(under, storePrefix(textIn(values, 'etcd-prefix') || '/registry'));
  return release === undefined ? values : withRelease(values, release as Release);
}

/** Returns the values that `master.json` records. */
export const sharedOf = (values: Values): MasterRecord['shared'] =>
  Object.fromEntries(Object.keys(defaultShared()).map((name) => [name, textIn(values, name)]));

/** Adds the cluster's settings to a master's own, and writes their files into `directory`, a folder in the master's. Errors: UsageError. */
export async function resolveSettings(
  given: Settings,
  cluster: ClusterSettings,
  { overrides, directory, host }: { readonly overrides: Overrides; readonly directory: string; readonly host: Host },
): Promise<Settings> {
  const values = effectiveValues(cluster.values, overrides);
  const release = requireRelease(values);
  checkEncryption(values);
  const folder = { directory, disk: host.disk };
  await host.disk.makeDirectory(directory);
  const stored = withoutRelease(withoutRetired(cluster.values));
  const inherited = { ...sharedOf(values), ...inheritedValues(stored, overrides) };
  const texts = new Map<string, string>([[RELEASE_FLAG, release]]);
  for (const [name, value] of Object.entries(inherited)) {
    if (given.has(name as SettingName) || name === PROVIDER_CONFIG) continue;
    // A restored cluster keeps its retention until it has an archive again.
    if (name in RETENTION_SETTINGS && !('backup-url' in values)) continue;
    const items = typeof value === 'string' ? [value] : [];
    if (typeof value !== 'string') for (const file of value) items.push(await placeFile(file, folder));
    const isOwnCa = name === OWN_CA.name && value === OWN_CA.value;
    texts.set(name, isOwnCa ? join(dirname(directory), value) : items.join());
  }
  const settings = given.on(host.files).withTexts(texts, { kind: 'cluster', place: "the cluster's settings" });
  settings.check(() => backupSettings(settings, host.environment));
  const content = encryptionConfigOf({ values, keys: cluster.keys });
  const resolved = settings.with({
    [PROVIDER_CONFIG]: content && (await placeFile({ content }, folder, ENCRYPTION_FILE)),
  });
  resolved.check(() => apiServerSettings(resolved));
  return resolved;
}

/** Resolves settings in a temporary folder of a master, and reads them. Errors: UsageError. */
export async function trySettings<T>(
  cluster: ClusterSettings,
  {
    machine,
    given,
    read,
  }: { readonly machine: MasterMachine; readonly given: Settings; readonly read: (settings: Settings) => T },
): Promise<T> {
  const directory = join(machine.root, `settings-${machine.random.hex(4)}`);
  try {
    return read(
      await resolveSettings(given, cluster, { overrides: { values: {}, sources: {} }, directory, host: machine }),
    );
  } finally {
    await machine.disk.removeTree(directory);
  }
}

/** Checks that --secrets-encryption can take effect. Errors: UsageError. */
export function checkEncryption(values: Values): void {
  const conflict = values[SECRETS_ENCRYPTION] === 'true' ? findEncryptionConflict(values) : undefined;
  if (conflict !== undefined) throw new UsageError(conflict, { conflict: SECRETS_ENCRYPTION });
}

/** Returns why --secrets-encryption could not take effect with these values, if there is a reason. */
export function findEncryptionConflict(values: Values): string | undefined {
  if (PROVIDER_CONFIG in values)
    return `--${SECRETS_ENCRYPTION} and --${PROVIDER_CONFIG} exclude each other, in one master and in a cluster`;
  if (/(?:^|,)\/secrets#/.test(textIn(values, 'etcd-servers-overrides')))
    return `--${SECRETS_ENCRYPTION} needs the Secrets in the masters' store; see --etcd-servers-overrides`;
  return undefined;
}
