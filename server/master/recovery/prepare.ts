/**
 * Gathers the evidence for a source, plans its generation, and checks that a master would start. It changes nothing.
 */

import { join } from 'node:path';
import type { Archive, Timeline } from '../../../backup/archive.ts';
import type { Files } from '../../../backup/files.ts';
import { choicesOf, type PlanChoices } from '../../../config/recovery-flags.ts';
import { Settings } from '../../../config/settings.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { archivedCopy } from '../../archiver/drill-keys.ts';
import type { Host } from '../../host/host.ts';
import { archiveValuesOf } from '../settings/archive.ts';
import { captureOverrides, initialSettings, resolveSettings, withRecordedRelease } from '../settings/convert.ts';
import { writeText } from '../state/checked-files.ts';
import { defaultShared } from '../state/derived-settings.ts';
import { type MasterRecord, storeAccess } from '../state/directory.ts';
import { GENERATION_LIMITS } from '../state/generation/limits.ts';
import { readIntactCopy } from '../state/settings/copy.ts';
import { SETTINGS_RECORD } from '../state/settings/record.ts';
import { RELEASE_FLAG } from '../state/settings/release.ts';
import { applyChanges, type ClusterSettings, pick, textIn, withoutApplied } from '../state/settings/values.ts';
import type { Records } from '../state/store.ts';
import { parseArchivedFiles, readArchiveEvidence } from './archive-evidence.ts';
import { findConsequences, isUnrecorded, type Origin, type Sources } from './consequences.ts';
import { combine, type Evidence, type History, type KeyFiles } from './evidence.ts';
import { askArchive, askMaster, findArchives, followDepartures, readKeyFiles, useArchive } from './gather.ts';
import { formerUrlsIn, type GenerationPlan, type PlanInputs, planGeneration, type Source } from './plan.ts';
import { readRecords, type StoreView } from './point.ts';
import { openWithAny } from './settings.ts';
import { issuedTokenIdsIn, newestKeys } from './trust.ts';

/** The machine on which a plan is made. */
export interface Planner {
  readonly host: Host;
  /** An existing directory for temporary files, which no other process uses. */
  readonly scratch: string;
  /** The command line of a restored master, if it is known. */
  readonly given?: Settings | undefined;
  /** Default: as that command line says. */
  readonly choices?: PlanChoices | undefined;
  /** Set for a plan that is neither shown nor applied. */
  readonly skipsForecast?: boolean | undefined;
}

interface DirectoryOptions extends Planner, Pick<Source, 'kind' | 'isConnected'> {
  readonly pki: string;
  readonly record?: MasterRecord | undefined;
}

/** Plans for a store and a `pki/`. Errors: UsageError; ExitError that names a damaged key; those of the store. */
export async function planForDirectory(store: StoreView, options: DirectoryOptions): Promise<GenerationPlan> {
  const { host, kind, pki, record, given, isConnected = false } = options;
  const files = readKeyFiles({ ...host, pki });
  const shared = record?.shared ?? readIntactCopy({ ...host, pki })?.shared;
  const settings = settingsIn(files, shared);
  const keepsRecorded = settings.version === 0 && !given?.has(RELEASE_FLAG);
  const source: Source = {
    kind,
    isConnected,
    keys: files,
    lineage: record?.lineage,
    settings: keepsRecorded
      ? { ...settings, values: await withRecordedRelease(settings.values, store.under) }
      : settings,
    flags: given && captureOverrides(given).values,
  };
  const records = await readRecords(store.under);
  const query = { ...store, records, sealKey: files.authorities['seal.key'] };
  const urls = formerUrlsIn(records, source.lineage).filter((url) => url !== record?.clientUrl);
  const found = await Promise.all([
    ...askArchives(source, { ...store, records }, { host, isOnlyGiven: given?.has('restore') === true }),
    ...urls.slice(0, GENERATION_LIMITS.formerUrls).map(async (url) => {
      const connect = () => host.connect(storeAccess({ ...host, pki }, { clientUrl: url, others: [] }));
      return { ...(await askMaster(url, pki, host)), origin: { connect } };
    }),
  ]);
  const evidence = await followDepartures(combine([{ files: [files] }, ...found]), query, { host });
  const originOf = (history: History) => found.find(({ histories }) => histories?.includes(history))?.origin;
  return plan({ source, point: { ...store, records }, evidence }, { ...options, store, originOf });
}

/**
 * Reads the evidence in each archive that the flags or the stored settings name. With `isOnlyGiven`, the flags name the
 * cluster's archive or a copy of it, so the archives in use are not asked.
 */
function askArchives(
  { settings, flags = {}, keys, isConnected }: Source,
  store: StoreView & { readonly records: Records },
  { host, isOnlyGiven }: { readonly host: Host; readonly isOnlyGiven: boolean },
): readonly Promise<Partial<Evidence> & { readonly origin: Origin }>[] {
  const sealKey = keys.authorities['seal.key'];
  const stored = openWithAny(SETTINGS_RECORD.in(store.records), [sealKey])?.current ?? settings;
  const used = isOnlyGiven ? [] : [settings, stored].sort((a, b) => b.version - a.version).map(({ values }) => values);
  const named = (values: ClusterSettings['values']) => ({
    values,
    revision: store.revision,
    sinceMs: host.clock.wallMs(),
  });
  const earlier = [...used.map(named), ...(stored.unchecked ?? [])];
  return findArchives([named(applyChanges({}, flags)), ...earlier]).map(async (archive) => {
    const isNew = !earlier.some(({ values }) => textIn(values, 'backup-url') === textIn(archive.values, 'backup-url'));
    const found = await askArchive(archive, { ...store, sealKey }, { host, isNew });
    const needsRotation = isConnected === true && newestKeys(keys, new Map(), combine([found])) !== keys;
    return { ...found, ...(needsRotation && { unchecked: [archive] }), origin: archiveAt(archive.values, host) };
  });
}

const archiveAt = (values: ClusterSettings['values'], host: Host): Origin => ({
  useArchive: (work, timeoutMs) => useArchive(values, work, { host, timeoutMs }),
});

/**
 * Plans for a point of an archive, as `keelson server --restore` would, and contacts no master. Returns undefined if
 * the `files` lack the keys of masters. Errors: ArchiveError; those of the store.
 */
export async function planForArchive(
  store: StoreView,
  options: Planner & { readonly archive: Archive; readonly timeline: Timeline; readonly files: Files },
): Promise<GenerationPlan | undefined> {
  const { archive, timeline, given } = options;
  const files = parseArchivedFiles(options.files, timeline);
  const { place, authorities } = files;
  if (authorities === undefined) return undefined;
  const source: Source = {
    kind: 'restore',
    keys: { place, authorities },
    flags: given && captureOverrides(given).values,
    settings: settingsIn(files, archivedCopy(options.files)?.shared),
  };
  const point = { ...store, records: await readRecords(store.under) };
  const query = { ...point, sealKey: authorities['seal.key'] };
  const found = await readArchiveEvidence(archive, await archive.timelines(), { ...query, belongsTo: () => true });
  const evidence = await followDepartures(combine([{ files: [files] }, found ?? {}]), query, options);
  const originOf = (): Origin => ({ useArchive: (work) => work(archive) });
  return plan({ source, point, evidence }, { ...options, store, originOf });
}

/**
 * Returns the cluster's settings in a master's files, or the defaults with `shared` if the files have none, as in
 * release 0.2.0.
 */
const settingsIn = ({ settings }: KeyFiles, shared: MasterRecord['shared'] | undefined): ClusterSettings =>
  withoutApplied(settings ?? initialSettings({ ...defaultShared(), ...shared }));

async function plan(inputs: PlanInputs, planner: Planner & Sources): Promise<GenerationPlan> {
  const { host, scratch, given, choices = given ? choicesOf(given) : {} } = planner;
  const findFault = (settings: ClusterSettings) => findSettingsFault({ ...inputs.source, settings }, { host, scratch });
  const planned = await planGeneration(inputs, { nowMs: host.clock.wallMs(), random: host.random, findFault });
  const originOf = (history: History) =>
    history.movedTo ? archiveAt(history.movedTo, host) : planner.originOf(history);
  const forecast = planner.skipsForecast
    ? undefined
    : await findConsequences(planned, { ...planner, originOf }, choices);
  const doubtful = isUnrecorded(planned) && !choices.allowsDeletedTokens ? issuedTokenIdsIn(inputs.point.records) : [];
  return {
    ...planned,
    deletedTokens: [...new Set([...planned.deletedTokens, ...doubtful])],
    forecast,
    pausesControllers: choices.pausesControllers === true || forecast?.needsPause === true,
  };
}

/** Returns why a master would reject the settings at its start, if it would. */
export async function findSettingsFault(
  planned: Pick<GenerationPlan, 'settings' | 'keys'>,
  planner: Planner,
): Promise<string | undefined> {
  return (await findSettingsError(planned, planner))?.message;
}

/** Like `findSettingsFault`, but returns the error. */
export async function findSettingsError(
  { settings, keys }: Pick<GenerationPlan, 'settings' | 'keys'>,
  { host, scratch, given = Settings.of('master') }: Planner,
): Promise<UsageError | undefined> {
  // An interrupted plan leaves keys here, which the next one removes.
  const root = join(scratch, 'planned-settings');
  await host.disk.removeTree(root);
  try {
    // A setting may name the master's own CA. The archive needs credentials that only the master may have.
    await host.disk.makeDirectory(join(root, 'pki'));
    await writeText(join(root, 'pki', 'ca.crt'), keys.authorities['ca.crt'], host.disk);
    const values = pick(settings.values, (name) => !(name in archiveValuesOf(settings.values)));
    const how = { host, overrides: captureOverrides(given), directory: join(root, 'settings') };
    await resolveSettings(given, { ...settings, values }, how);
    return undefined;
  } catch (error) {
    if (error instanceof UsageError) return error;
    throw error;
  } finally {
    await host.disk.removeTree(root);
  }
}
