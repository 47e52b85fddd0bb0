import { backupSettings } from '../../../config/backup-options.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import type { RunningMember } from '../../member/run.ts';
import type { Task } from '../reconciler/reconciler.ts';
import type { MasterApiServer } from '../run/api-server.ts';
import { confirmFiles } from '../start/file-check.ts';
import { type Master, updateRecord } from '../start/voter.ts';
import { auditOwn } from '../state/audit/queue.ts';
import { readSealKey } from '../state/keys/authorities.ts';
import { readState, type SettingsState } from '../state/settings/record.ts';
import { RELEASE_FLAG, releaseIn } from '../state/settings/release.ts';
import { inheritedValues } from '../state/settings/topics.ts';
import type { ClusterSettings } from '../state/settings/values.ts';
import { sharedOf } from './convert.ts';
import { SettingsFollower } from './follower.ts';
import type { LocalSettings } from './local.ts';
import { problemsOf } from './report.ts';
import { fetchSettings, foundSettings } from './start-check.ts';

interface Dependencies {
  readonly local: LocalSettings;
  readonly member: RunningMember;
  /** Issues the certificates that `master.settings` need. */
  readonly issueLeaves: () => Promise<unknown>;
}

/**
 * Brings `master.settings` up to date before the API server starts, and returns a function that creates the tasks which
 * keep them so. Errors: UsageError if the master's own settings would do harm; StoreError.
 */
export async function startSettings(
  master: Master,
  { local, member, issueLeaves }: Dependencies,
): Promise<(server: MasterApiServer) => readonly Task[]> {
  const { paths, logger } = master;
  const { kv } = member;
  const sealKey = (): string => readSealKey(paths);
  const starting = { kv, clock: nodeClock, sealKey: sealKey(), copy: local.copy, overrides: local.overrides };
  const start = await (master.record.state === 'founding'
    ? foundSettings(starting, paths.pki)
    : fetchSettings(starting));
  await confirmFiles(master, kv, start);
  const keep = async (settings: ClusterSettings): Promise<void> => {
    await local.keep(settings);
    await updateRecord(master, { shared: sharedOf(settings.values) });
  };
  /** Reports whether the backup has changed. */
  const use = async (settings: ClusterSettings): Promise<boolean> => {
    master.settings = await local.resolve(settings);
    await issueLeaves();
    const archive = backupSettings(master.settings, process.env);
    if (archive !== undefined && master.settings.get('secrets-encryption'))
      logger.warn(
        {},
        `a restore needs ${archive.keys.length > 0 ? 'the file of --backup-key-file' : `${paths.pki}, which has the keys of the Secrets`}; keep a copy apart from the masters and the archive`,
      );
    return member.backup.use(archive && { ...archive, certificates: { layout: 'master', path: paths.pki } });
  };
  await keep(start.copy);
  if (master.record.state !== 'founding')
    await readState(kv, { serializable: true }).then(
      (state) => local.recallCommon(state),
      () => undefined,
    );
  await use(start.running);
  const inherited = Object.keys(inheritedValues(start.running.values, local.overrides));
  logger.info(
    { version: start.running.version, inherited, own: local.overrides.sources },
    "using the cluster's settings",
  );
  const [release, named] = [releaseIn(start.running.values), local.namedRelease];
  if (named !== undefined && named !== release)
    logger.warn(
      {},
      `--${RELEASE_FLAG}=${named} has no effect: the cluster serves Kubernetes ${release}, which only keelson upgrade changes`,
    );
  if (local.unshared.length > 0)
    logger.warn({ settings: local.unshared }, 'these files are too large to share; give them to every master');

  return (server) => {
    let isProven = false;
    let state: SettingsState | undefined;
    void server.ready.then(() => {
      isProven = true;
    });
    const apply = async (settings: ClusterSettings): Promise<void> => {
      // A master returns to the current version even if its archive is failing.
      if ((await use(settings)) && settings.version > local.copy.version) await member.backup.watchForFailure();
      await server.restart(master.settings);
      await auditOwn(master, { verb: 'put', path: 'settings', details: { version: String(settings.version) } });
    };
    const { name, peerUrl } = master.record;
    const own = { overrides: () => local.overrides, isProven: () => isProven };
    const follower = new SettingsFollower(
      { kv, clock: nodeClock, logger, name, peerUrl, sealKey, keep, apply, ...own },
      start,
    );
    member.addMetrics(() => [{ ...PROBLEMS_METRIC, value: state === undefined ? 0 : problemsOf(state).length }]);
    const follow = async (): Promise<void> => {
      state = await follower.follow();
      await local.noteCommon(state);
    };
    const reload = (): Promise<void> => local.reloadFiles(follower.running, { isAlone: state?.masters.length === 1 });
    return [
      { failure: 'cannot follow the settings of the cluster', run: follow },
      { failure: 'cannot use a changed file of settings', run: reload },
    ];
  };
}

/** The metric behind the alert on differing settings. */
export const PROBLEMS_METRIC = {
  name: 'keelson_master_settings_problems',
  help: "Differences between the masters' settings and the cluster's.",
  type: 'gauge',
} as const;
