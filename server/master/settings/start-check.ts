import { isDeepStrictEqual } from 'node:util';
import type { Release } from '../../../apiserver/scheme/releases.ts';
import { createFailure, UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { sleep } from '../../../io/timers.ts';
import { readState } from '../state/cluster.ts';
import type { MasterMachine } from '../state/directory.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { nextVersion, openRecord, openReport, type Versions, writeVersions } from '../state/settings/record.ts';
import {
  addKey,
  encryptionConfigOf,
  nextKeys,
  PROVIDER_CONFIG,
  SECRETS_ENCRYPTION,
} from '../state/settings/secret-keys.ts';
import { effectiveValues, guardsData, withoutDetached } from '../state/settings/topics.ts';
import {
  applyChanges,
  type ClusterSettings,
  type KeptSettings,
  keptSettingsOf,
  type Overrides,
  pick,
  withoutApplied,
} from '../state/settings/values.ts';
import { withRecordedRelease } from './convert.ts';
import { findKeyObstacle, giveUpAtRestore } from './encryption/restored.ts';
import { findOmitted, nameObjects, surveyObjects, valuesIn } from './encryption/survey.ts';
import { findHarm, type Harm } from './harm.ts';
import { SETTINGS_LIMITS } from './limits.ts';

/** A master whose member runs, and whose API server has not started yet. */
export interface StartingMaster {
  readonly kv: KvClient;
  readonly machine: MasterMachine;
  readonly sealKey: string;
  readonly copy: KeptSettings;
  readonly overrides: Overrides;
}

/** The newest settings of the cluster, and those to start with. */
export interface StartSettings {
  readonly copy: KeptSettings;
  readonly running: ClusterSettings;
  /** Whether a quorum has confirmed that the member's data is current. */
  readonly isFresh: boolean;
}

/** Reads the cluster's settings, or uses the copy without a quorum. Errors: UsageError if the master's own do harm. */
export async function fetchSettings({ kv, machine, sealKey, copy, overrides }: StartingMaster): Promise<StartSettings> {
  const { clock } = machine;
  // The record may be about to adopt a flag with which the previous master has just restarted.
  for (const untilMs = clock.nowMs() + SETTINGS_LIMITS.startMs; ; await sleep(clock, MASTER_LIMITS.retryMs)) {
    const state = await readState(kv, { timeoutMs: SETTINGS_LIMITS.startMs }).catch(() => undefined);
    // A master that has just joined may have a newer record than its copy.
    const known = state ?? (await readState(kv, { serializable: true }).catch(() => undefined));
    const { current, running } = chooseVersions(copy, openRecord(known?.record, sealKey), {
      isFresh: state !== undefined,
    });
    const harm = findOwnHarm(running, overrides, { isAlone: state?.masters.length === 1 });
    if ((state === undefined || harm !== undefined) && clock.nowMs() < untilMs) continue;
    // Without a quorum, the copy may be outdated, so the start is worth repeating.
    if (harm !== undefined && state === undefined) throw createFailure(describeHarm(harm));
    if (harm !== undefined) throw new UsageError(describeHarm(harm));
    const own = { ...running, values: effectiveValues(running.values, overrides) };
    if (state?.record !== undefined && encryptionConfigOf(own) !== encryptionConfigOf(running)) {
      const source = { under: valuesIn([kv]), host: machine };
      const lost = await findOmitted(own, running, source);
      if (lost.length > 0)
        throw new UsageError(
          `--${PROVIDER_CONFIG} lacks the key of ${nameObjects(lost)}; rewrite the objects before you remove a key, or omit the flag to use the cluster's keys`,
          { isTransient: true },
        );
    }
    return { copy: keptSettingsOf(current, running), running, isFresh: state !== undefined };
  }
}

/**
 * Chooses the cluster's current settings and those with which this master starts. If it has reported a change as
 * applied, it starts with that change unless the record shows it to be over, because the others may rely on the report.
 */
function chooseVersions(
  copy: KeptSettings,
  stored: Versions | undefined,
  { isFresh }: { readonly isFresh: boolean },
): { readonly current: ClusterSettings; readonly running: ClusterSettings } {
  const isKnown = isFresh && stored !== undefined;
  // A copy of release 0.3.0 has no checksum. No version drops or changes a key, so one that does is damaged.
  const hasKeys = ({ keys }: ClusterSettings): boolean =>
    (stored?.current.keys.all ?? []).every((key, i) => isDeepStrictEqual(key, keys.all[i]));
  const isNewer = stored === undefined || (!isKnown && copy.version > stored.current.version && hasKeys(copy));
  const current = isNewer ? withoutApplied(copy) : stored.current;
  const candidate = copy.applied !== undefined && hasKeys(copy.applied) ? copy.applied : current;
  const applied = stored?.change?.version === candidate.version ? stored.change : candidate;
  const isOver = isKnown ? stored.change?.version !== applied.version : applied.version <= current.version;
  return { current, running: isOver ? current : applied };
}

/**
 * Checks that a joining master, which holds the masters' lock, can learn the current settings before it serves.
 * Errors: ExitError; StoreError.
 */
export async function assertCanFollow({
  kv,
  sealKey,
  copy,
}: Pick<StartingMaster, 'kv' | 'sealKey' | 'copy'>): Promise<void> {
  const { record, masters } = await readState(kv);
  if (record === undefined || (record.changeVersion ?? record.version) === copy.version) return;
  // The record keeps its key while any master still has that key.
  if (openRecord(record, sealKey) && masters.some(({ report }) => openReport(report, sealKey))) return;
  throw createFailure(
    "cannot join: the cluster's CAs and settings have changed since this join began; empty the directory and use a new token",
    { action: 'rejoin' },
  );
}

/** Returns the harm that a master's own settings would do. Without a record, there is nothing to compare them with. */
export function findOwnHarm(
  cluster: ClusterSettings,
  overrides: Overrides,
  options?: Parameters<typeof findHarm>[2],
): Harm | undefined {
  return cluster.version === 0 ? undefined : findHarm(cluster, effectiveValues(cluster.values, overrides), options);
}

export const describeHarm = ({ name, effect }: Harm): string =>
  `--${name} differs from the cluster's: ${effect}. Omit it to use the cluster's value, which keelson config set changes`;

/**
 * Writes the record with which a founder starts. It takes from the founder only what data depends on; the other flags
 * are adopted when they have worked. Errors: UsageError if those make Secrets unreadable; StoreError.
 */
export async function bootstrapSettings(
  { kv, machine, sealKey, copy, overrides }: StartingMaster,
  { givesUp = false, namedRelease }: { readonly givesUp?: boolean; readonly namedRelease?: Release | undefined } = {},
): Promise<StartSettings> {
  const state = await readState(kv);
  const stored = openRecord(state.record, sealKey)?.current;
  const base = stored !== undefined && stored.version >= copy.version ? stored : withoutApplied(copy);
  const own = pick(overrides.values, guardsData);
  let values = applyChanges(withoutDetached(base.values), own);
  if (base.version === 0 && namedRelease === undefined) values = await withRecordedRelease(values, valuesIn([kv]));
  const settings = { ...base, values };
  // If no key opened the restored record, its replacement no longer says that the objects are encrypted.
  if (givesUp) values = await giveUpAtRestore(settings, { kv, machine, flags: own });
  else if (state.record?.encrypts && encryptionConfigOf(settings) !== (stored && encryptionConfigOf(stored))) {
    const source = { under: valuesIn([kv]), host: machine, pki: machine.pki, flags: own, original: stored };
    const obstacle = await findKeyObstacle(await surveyObjects(settings, source), source);
    if (obstacle !== undefined) throw obstacle;
  }
  // No other master has to learn the first key, so it encrypts at once.
  const known = values[SECRETS_ENCRYPTION] === 'true' && base.keys.all.length === 0 ? addKey(base.keys) : base.keys;
  // The data may be older than the keys.
  const keys = { ...(nextKeys({ values, keys: known }) ?? known), isRewritten: known.all.length === 0 };
  const current = { ...base, version: Math.max(nextVersion(state), copy.version + 1), values, keys };
  if (!(await writeVersions(kv, { current }, { seen: state, sealKey })))
    throw createFailure('the settings changed during the start');
  return { copy: current, running: current, isFresh: true };
}
