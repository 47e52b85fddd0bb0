/** Combines the settings of a restored point with the newest ones, as the `onRestore` of each setting says. */

import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { urlIn } from '../backup/naming.ts';
import { resourcesElsewhere } from '../settings/harm.ts';
import { openRecord, SETTINGS_RECORD, type SettingsRecord, type Versions } from '../state/settings/record.ts';
import { releaseIn, releaseOfData, releaseStateOf, withRelease } from '../state/settings/release.ts';
import { PROVIDER_CONFIG, SECRETS_ENCRYPTION } from '../state/settings/secret-keys.ts';
import { clusterTopicOf, policyOf } from '../state/settings/topics.ts';
import {
  type Changes,
  type ClusterSettings,
  differingNames,
  pick,
  textIn,
  type UncheckedArchive,
  type Values,
  withoutApplied,
} from '../state/settings/values.ts';
import { parseJson } from '../state/store.ts';
import { type Evidence, sealKeysOf } from './evidence.ts';

/** Returns why no master could start with some settings, if there is a reason. */
export type FindFault = (settings: ClusterSettings) => Promise<string | undefined>;

/** The versions of the settings that a plan chooses from. */
export interface KnownSettings {
  /** Those of the point, with every known key that decrypts. */
  readonly point: ClusterSettings;
  readonly newest: ClusterSettings;
  /** The versions in the point's record. */
  readonly stored: Versions | undefined;
  /** Set if no key opens the point's record, so that `point` is the local copy in the point's release. */
  readonly isGuessed: boolean;
}

/** Returns the versions in a record, or undefined if none of the keys opens it. */
export const openWithAny = (record: SettingsRecord | undefined, sealKeys: readonly string[]): Versions | undefined =>
  sealKeys.map((key) => openRecord(record, key)).find(Boolean);

/** Finds the settings of the point that has the `record`, and the newest. `local` is the copy in `pki/`. */
export function findSettings(
  record: SettingsRecord | undefined,
  { local, evidence }: { readonly local: ClusterSettings; readonly evidence: Evidence },
): KnownSettings {
  const sealKeys = sealKeysOf(evidence);
  const opened = openWithAny(record, sealKeys);
  const point = record === undefined ? local : inRecordedRelease(opened ?? { current: local }, record);
  const stored = evidence.histories.map(({ values }) => openWithAny(SETTINGS_RECORD.in(values), sealKeys)?.current);
  const copies = evidence.files.map(({ settings }) => settings && withoutApplied(settings));
  // Only the last timeline's settings compete. Versions of different timelines cannot be compared, because release
  // 0.4.0 gives the same number to different settings.
  const newest = [local, copies.at(-1), stored.at(-1)].reduce<ClusterSettings>(
    (best, next) => (next !== undefined && next.version > best.version ? next : best),
    opened === undefined ? local : point,
  );
  const others = [opened?.change, local, ...copies, ...stored].filter((each) => each !== undefined);
  const isGuessed = record !== undefined && opened === undefined && record.version !== local.version;
  return { point: others.reduce(withKeysOf, point), newest, stored: opened, isGuessed };
}

/**
 * Returns the settings with the Kubernetes release that wrote the objects, even in the middle of an upgrade. The record
 * has that release unencrypted.
 */
function inRecordedRelease({ current, change = current }: Versions, record: SettingsRecord): ClusterSettings {
  const state = releaseStateOf(record);
  const release = releaseOfData(state);
  const fitting = [current, change].find(({ values }) => releaseIn(values) === release);
  return fitting ?? { ...current, values: withRelease(current.values, release), formerRelease: state.former };
}

/** Adds the keys of `other` for decryption, so that every point of the archive stays readable. */
function withKeysOf(own: ClusterSettings, other: ClusterSettings): ClusterSettings {
  const added = other.keys.all.filter(({ secret }) => !own.keys.all.some((key) => key.secret === secret));
  // Malformed keys are skipped: a copy that release 0.3.0 has written has no checksum, and may be damaged.
  const all = [...own.keys.all, ...added.filter(({ secret }) => /^[A-Za-z0-9+/]{43}=$/.test(secret))];
  const values = other.version > own.version ? withProvidersOf(own.values, other.values) : own.values;
  return { ...own, keys: { ...own.keys, all }, values };
}

type Provider = Readonly<Record<string, { readonly keys?: readonly object[] } | null>>;

interface ProviderConfig {
  readonly resources: readonly { readonly resources: readonly string[]; readonly providers: readonly Provider[] }[];
}

/**
 * Adds the keys of another encryption configuration to this one. A KMS provider is left out, because the API server
 * would not be ready without its plugin.
 */
function withProvidersOf(own: Values, other: Values): Values {
  const [config, later] = [own, other].map(({ [PROVIDER_CONFIG]: files }) =>
    typeof files === 'object' ? (parseJson(files[0]?.content ?? '') as ProviderConfig | undefined) : undefined,
  );
  if (config === undefined || later === undefined) return own;
  const split = (providers: readonly Provider[]): readonly Provider[] =>
    providers
      .flatMap((provider) => Object.entries(provider))
      .flatMap(([type, provider]) => (provider?.keys ?? []).map((key) => ({ [type]: { keys: [key] } })));
  const resources = config.resources.map((entry) => {
    const added = later.resources
      .filter((each) => each.resources.some((name) => entry.resources.includes(name)))
      .flatMap(({ providers }) => split(providers))
      .filter((provider) => !split(entry.providers).some((known) => isDeepStrictEqual(known, provider)));
    return { ...entry, providers: [...entry.providers, ...added] };
  });
  return { ...own, [PROVIDER_CONFIG]: [{ content: JSON.stringify({ ...config, resources }) }] };
}

/** Returns the settings to continue with. A topic whose newest values do not fit the point keeps those of the point. */
export async function mergeSettings(
  { point, newest, isGuessed }: KnownSettings,
  findFault: FindFault,
): Promise<{ readonly settings: ClusterSettings; readonly warnings: readonly string[] }> {
  const warnings = isGuessed ? ["no known key opens the point's settings, so those in pki/ are used"] : [];
  const merged = take(point, newest, (name) => outlastsRestore(name, newest));
  if ((await findFault(merged)) === undefined) return { settings: merged, warnings };
  // Gates and API versions are the settings that another release may not know.
  const base = isGuessed ? { ...point, values: pick(point.values, (name) => clusterTopicOf(name) !== 'api') } : point;
  if ((await findFault(base)) !== undefined) return { settings: merged, warnings };
  let settings = base;
  for (const topic of new Set(differingNames(point.values, merged.values).map(clusterTopicOf))) {
    const next = take(settings, merged, (name) => clusterTopicOf(name) === topic);
    const fault = await findFault(next);
    if (fault === undefined) settings = next;
    else warnings.push(`the ${topic} settings go back to the point, because the newest do not fit it: ${fault}`);
  }
  return { settings, warnings };
}

/**
 * Reports whether a restore takes a setting from the newest version. It does not take --secrets-encryption from a
 * cluster that has changed to a file of keys, which has not asked for unencrypted Secrets.
 */
const outlastsRestore = (name: string, newest: ClusterSettings): boolean =>
  policyOf(name) === 'newest' && !(name === SECRETS_ENCRYPTION && PROVIDER_CONFIG in newest.values);

/** Returns the archives that the masters must check, each with the settings to compare it with. */
export function listUnchecked({ newest }: KnownSettings, evidence: Evidence): ClusterSettings['unchecked'] {
  const baseline = { version: newest.version, digests: digestsOf(newest.values) };
  // The versions since an earlier recovery may have overtaken those in its archive, so only its baseline finds them.
  const earlier = (newest.unchecked ?? []).filter((each) => each.baseline !== undefined);
  const byUrl = new Map(earlier.map((each) => [urlIn(each.values), each]));
  for (const each of evidence.unchecked)
    byUrl.set(urlIn(each.values), { baseline, ...byUrl.get(urlIn(each.values)), ...each });
  return byUrl.size === 0 ? undefined : [...byUrl.values()];
}

/** Some settings that a recovery would have taken `from` an archive, if it had reached it. */
export interface Late {
  readonly names: readonly string[];
  readonly from: ClusterSettings;
}

/** Finds the settings that have changed in an archive since its baseline. A change since the recovery is newer still. */
export function findLateSettings(
  current: ClusterSettings,
  { named, evidence }: { readonly named: UncheckedArchive; readonly evidence: Evidence },
): Late | undefined {
  const { baseline, revision } = named;
  const from = findSettings(undefined, { local: { ...current, version: 0 }, evidence }).newest;
  const isWrittenSince = evidence.histories.some(
    ({ values }) => (values.get(SETTINGS_RECORD.key)?.modRevision ?? 0) > revision,
  );
  if (baseline === undefined ? !isWrittenSince : from.version < baseline.version) return undefined;
  const own = digestsOf(current.values);
  const isUntouched = (name: string): boolean => baseline === undefined || own[name] === baseline.digests[name];
  const names = differingNames(current.values, from.values);
  return { from, names: names.filter((name) => outlastsRestore(name, from) && isUntouched(name)) };
}

/** Returns the settings with late ones. The baselines follow, so that a later archive can replace those again. */
export function takeLateSettings(current: ClusterSettings, { from, names }: Late): ClusterSettings {
  const isTaken = (name: string): boolean => names.includes(name);
  const taken = digestsOf(pick(from.values, isTaken));
  const unchecked = current.unchecked?.map(({ baseline, ...archive }) => ({
    ...archive,
    baseline: baseline && {
      version: from.version,
      digests: { ...pick(baseline.digests, (name) => !isTaken(name)), ...taken },
    },
  }));
  return { ...take(current, from, isTaken), unchecked };
}

const digestsOf = (values: Values): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, hash('sha256', JSON.stringify(value), 'base64')]),
  );

const take = (own: ClusterSettings, from: ClusterSettings, isTaken: (name: string) => boolean): ClusterSettings => ({
  ...own,
  values: { ...pick(own.values, (name) => !isTaken(name)), ...pick(from.values, isTaken) },
  pinned: [...new Set([...own.pinned, ...from.pinned])].filter((name) =>
    (isTaken(name) ? from : own).pinned.includes(name),
  ),
});

export const OTHER_STORES = 'etcd-servers-overrides';

/** Returns a fault if the flags do not say where other stores' resources are now. Controllers would replace them. */
export function findMissingStores({ values }: ClusterSettings, flags: Changes): string | undefined {
  const elsewhere = resourcesElsewhere(values);
  if (elsewhere === '' || OTHER_STORES in flags) return undefined;
  return `the restored cluster kept ${elsewhere} in other stores, which its source may still use. Add --${OTHER_STORES} with the stores that you restored (it was ${textIn(values, OTHER_STORES)}), or --${OTHER_STORES}= to start without those objects`;
}
