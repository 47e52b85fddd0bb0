import { isDeepStrictEqual } from 'node:util';
import { backupSettings } from '../../../config/backup-options.ts';
import type { OpenMember } from '../../member/open.ts';
import { AGAIN, type Reconciler } from '../reconciler/reconciler.ts';
import { participantOf } from '../rollout/step.ts';
import { auditOwn } from '../state/audit/queue.ts';
import { readState } from '../state/cluster.ts';
import { readSealKey } from '../state/keys/authorities.ts';
import { ensureLeaves } from '../state/keys/leaves.ts';
import { leavesOf } from '../state/keys/own-leaves.ts';
import { type Master, type RunningMaster, updateRecord } from '../state/master.ts';
import { SETTINGS_RECORD, SETTINGS_REPORTS, type SettingsState } from '../state/settings/record.ts';
import { RELEASE_FLAG, releaseIn } from '../state/settings/release.ts';
import { inheritedValues } from '../state/settings/topics.ts';
import type { ClusterSettings } from '../state/settings/values.ts';
import { sharedOf } from './convert.ts';
import { SETTINGS_LIMITS } from './limits.ts';
import type { LocalSettings } from './local.ts';
import { problemsOf } from './report.ts';
import { type SettingsHost, SettingsReconciler } from './settings-reconciler.ts';
import { bootstrapSettings, fetchSettings, type StartSettings } from './start-check.ts';

interface Dependencies {
  readonly local: LocalSettings;
  readonly member: Pick<OpenMember, 'kv' | 'backup' | 'addMetrics'>;
}

/** Returns the settings with which the API server starts. Errors: UsageError if the master's own would do harm; StoreError. */
export function chooseSettings(
  { machine, record, settings }: Master,
  { local: { copy, overrides, namedRelease }, member: { kv } }: Dependencies,
): Promise<StartSettings> {
  const starting = { kv, machine, sealKey: readSealKey(machine), copy, overrides };
  return record.state === 'founding'
    ? bootstrapSettings(starting, { givesUp: settings.get('give-up-lost-keys'), namedRelease })
    : fetchSettings(starting);
}

/** Brings `master.settings` up to date before the API server starts. Errors: UsageError; DiskError. */
export async function startSettings(master: Master, start: StartSettings, dependencies: Dependencies): Promise<void> {
  const { logger } = master;
  const { local, member } = dependencies;
  await keepCopy(master, start.copy, dependencies);
  const state = await readState(member.kv, { serializable: true }).catch(() => undefined);
  if (master.record.state !== 'founding' && state !== undefined) local.recallCommon(state);
  await useSettings(master, start.running, dependencies);
  const inherited = Object.keys(inheritedValues(start.running.values, local.overrides));
  logger.info(
    { version: start.running.version, inherited, own: local.overrides.sources },
    "using the cluster's settings",
  );
  const release = releaseIn(start.running.values);
  const named = local.namedRelease;
  if (named !== undefined && named !== release)
    logger.warn(
      {},
      `--${RELEASE_FLAG}=${named} has no effect: the cluster serves Kubernetes ${release}, which only keelson upgrade changes`,
    );
  if (local.unshared.length > 0)
    logger.warn({ settings: local.unshared }, 'these files are too large to share; give them to every master');
}

/** Returns the reconcilers that keep them so. */
export function settingsReconcilers(
  master: RunningMaster,
  start: StartSettings,
  dependencies: Dependencies & { readonly workers: number },
): readonly Reconciler[] {
  const { machine, server } = master;
  const { local, member } = dependencies;
  const host: SettingsHost = {
    ...participantOf(master),
    sealKey: () => readSealKey(machine),
    overrides: () => local.overrides,
    isProven: () => server.isProven,
    keep: (settings) => keepCopy(master, settings, dependencies),
    apply: async (settings) => {
      // A master returns to the current version even if its archive is failing, or it is not ready with that.
      const isTrial = settings.version > local.copy.version;
      if ((await useSettings(master, settings, dependencies)) && isTrial) await member.backup.watchForFailure();
      await server.restart({ mustBeReady: isTrial && server.readiness.problem === undefined });
      await auditOwn(master, { verb: 'put', path: 'settings', details: { version: String(settings.version) } });
    },
  };
  const reconciler = new SettingsReconciler(host, start);
  let state: SettingsState | undefined;
  member.addMetrics(() => [{ ...PROBLEMS_METRIC, value: state === undefined ? 0 : problemsOf(state).length }]);
  member.addMetrics(() => [{ ...LOST_ARCHIVE_METRIC, value: Number(state?.record?.lostArchive === true) }]);
  const follow = async (): Promise<unknown> => {
    state = await reconciler.reconcile();
    await local.noteCommon(state);
    return reconciler.isAtRest(state) || AGAIN;
  };
  // Workers reload a file at different times, as masters do.
  const isAlone = (): boolean => state?.masters.length === 1 && dependencies.workers === 1;
  const reload = (): Promise<void> => local.reloadFiles(reconciler.running, { isAlone: isAlone() });
  const own = () => [server.isProven, server.digest, local.overrides];
  return [
    {
      name: 'settings',
      inputs: { records: [SETTINGS_RECORD, SETTINGS_REPORTS], members: true, local: own },
      isExclusive: true,
      reconcile: follow,
    },
    { name: 'settings-files', inputs: { everyMs: SETTINGS_LIMITS.reloadMs }, isExclusive: true, reconcile: reload },
  ];
}

async function keepCopy(master: Master, settings: ClusterSettings, { local }: Dependencies): Promise<void> {
  await local.keep(settings);
  await updateRecord(master, { shared: sharedOf(settings.values) });
}

/** Reports whether the backup has changed. */
async function useSettings(
  master: Master,
  settings: ClusterSettings,
  { local, member }: Dependencies,
): Promise<boolean> {
  const { machine, leaves } = master;
  master.settings = await local.resolve(settings);
  master.leaves = leavesOf(master);
  if (!isDeepStrictEqual(leaves, master.leaves)) await ensureLeaves(master.leaves, machine);
  const archive = backupSettings(master.settings, machine.environment);
  return member.backup.use(archive && { ...archive, certificates: { layout: 'master', path: machine.pki } });
}

/** The metric behind the alert on differing settings. */
export const PROBLEMS_METRIC = {
  name: 'keelson_master_settings_problems',
  help: "Differences between the masters' settings and the cluster's.",
  type: 'gauge',
} as const;

/** The metric behind the alert on a backup that a restore has ended. */
export const LOST_ARCHIVE_METRIC = {
  name: 'keelson_master_backup_ended',
  help: 'Whether a restore has ended the backup, which was neither turned on again nor given up.',
  type: 'gauge',
} as const;
