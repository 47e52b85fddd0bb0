import { backupSettings } from '../../../config/backup-options.ts';
import type { LogOptions } from '../../../config/member/log-options.ts';
import type { Notice } from '../../../config/settings-file.ts';
import { EXIT } from '../../../config/usage-error.ts';
import { checkNewArchive } from '../../archive/new-archive.ts';
import type { Components } from '../../components.ts';
import type { Host } from '../../host/host.ts';
import { withTimeout } from '../../host/wait.ts';
import { logNotices } from '../../process/log.ts';
import type { Ending, Service } from '../../process/shutdown.ts';
import type { Placement } from '../../start.ts';
import { followingEtcd, portTakerOf, retirementReconciler } from '../adopt/local.ts';
import { adoptionReconciler } from '../adopt/reconciler.ts';
import { backupReconcilers } from '../backup/reconcilers.ts';
import { publishingReconciler } from '../keys/published-cas.ts';
import { rotationReconciler } from '../keys/reconciler.ts';
import { masterRenewal } from '../keys/renewal.ts';
import { membersReconciler, reportReconciler } from '../membership/reconcilers.ts';
import { type ReconcilerStatus, Reconcilers, reconcilerMetrics } from '../reconciler/reconciler.ts';
import { catchUpReconciler } from '../recovery/catch-up.ts';
import { FormerArchives } from '../recovery/former-archives.ts';
import { RECOVERY_LIMITS } from '../recovery/limits.ts';
import { chooseSettings, settingsReconcilers, startSettings } from '../settings/reconcilers.ts';
import { completeStart } from '../start/complete-start.ts';
import { confirmFiles, fileReconcilers } from '../start/file-check.ts';
import { startVoter } from '../start/voter.ts';
import { checkManaged, URL_SETTINGS } from '../state/derived-settings.ts';
import { machineAt } from '../state/directory.ts';
import { createRecipient } from '../state/keys/sealing.ts';
import type { RunningMaster } from '../state/master.ts';
import { collectMasterMetrics } from '../status/metrics.ts';
import { MasterApiServer } from './api-server.ts';
import { startGuarded } from './generation.ts';
import { type OpenDirectory, openDirectory } from './open.ts';
import { partMetrics } from './part-metrics.ts';
import type { MasterRuntime, PreloadedApiServer } from './runtime.ts';

/** What a master takes from the command that runs it. */
export interface Invocation {
  readonly host: Host;
  readonly runtime: MasterRuntime;
  /** Remarks on the settings, for the log. */
  readonly notices: readonly Notice[];
  /** Whether it only completes its start, as after a restore in a terminal. */
  readonly exitsWhenReady?: boolean;
}

/**
 * Returns the placement of a master, which creates or joins a cluster at its first start. This process runs the member,
 * the archiver and the reconcilers, and supervises the API server's. Errors: UsageError before anything is written; ExitError.
 */
export function masterPlacement({ host, runtime, notices, exitsWhenReady = false }: Invocation): Placement<Service> {
  return async (given, components) => {
    const settings = given.on(host.files);
    checkManaged(settings);
    // The flags for URLs need certificates, which do not exist yet; `checkManaged` has checked them.
    const { log } = runtime.memberOptions(settings.without(URL_SETTINGS));
    const machine = machineAt(host, settings.get('data-dir'));
    // A joining master gets the key from its cluster, and a restore checks the archive itself.
    if (!machine.files.exists(machine.record) && !settings.has('join') && !settings.has('restore'))
      await checkNewArchive(settings.has('backup-url') ? backupSettings(settings, host.environment) : undefined, host);
    const opened = await openDirectory(
      { settings, machine },
      { components, runtime, loggerOf: (base) => runtime.createLogger(log, base) },
    );
    logNotices(opened.master.logger, notices);
    // Only a single process can take the port from a running kube-apiserver.
    const isAdopting = portTakerOf(opened.master.record, host) !== undefined;
    const isSized = settings.has('apiserver-workers') || opened.master.record.sizesWorkers;
    const preloaded = runtime.preloadApiServer(
      isSized && !isAdopting ? settings.get('apiserver-workers') : '1',
      settings.get('quota-backend-bytes'),
    );
    components.defer(() => preloaded.discard());
    const service = await runMaster(opened, { runtime, components, log, preloaded, exitsWhenReady });
    preloaded.discard(); // An adoption may hold the server back.
    return service;
  };
}

interface Process {
  readonly runtime: MasterRuntime;
  readonly components: Components;
  readonly log: LogOptions;
  readonly preloaded: PreloadedApiServer;
  readonly exitsWhenReady: boolean;
}

/** Starts the member, the API server, and each reconciler as soon as it has what it needs. */
async function runMaster({ master: placed, local, preshared }: OpenDirectory, process: Process): Promise<Service> {
  const { machine, logger } = placed;
  const { runtime, components } = process;
  let end: (ending: Ending) => void = () => undefined;
  const stopped = new Promise<Ending>((resolve) => {
    end = resolve;
  });
  const guarded = await startGuarded(placed, {
    start: () => startVoter(placed, { runtime: followingEtcd(runtime, placed.record), components }),
    components,
  });
  const { member, reconcilers: ofGeneration } = guarded;
  const { kv } = member;
  const reconcilers = new Reconcilers({ clock: machine.clock, logger, kv });
  components.defer(() => reconcilers.stop());
  void reconcilers.start(...ofGeneration, ...(placed.record.kubeadm ? [retirementReconciler(machine, end)] : []));

  const start = await chooseSettings(placed, { local, member });
  await confirmFiles(placed, kv, start);
  await startSettings(placed, start, { local, member });
  void reconcilers.start(new FormerArchives(placed, { local, member }));
  // A master often has credentials for the archive that the command of a recovery lacked.
  const caughtUp = reconcilers.start(catchUpReconciler(placed, { local, member }));
  await withTimeout(machine.clock, RECOVERY_LIMITS.contactMs, caughtUp, () => undefined);

  const server = new MasterApiServer(placed, { ...process, member, local });
  const master: RunningMaster = Object.assign(placed, { kv, server, recipient: createRecipient() });
  const statusOf = (): readonly ReconcilerStatus[] => [...reconcilers.status(), ...server.reconcilers];
  member.addMetrics(() => [...partMetrics(server), ...reconcilerMetrics(statusOf())]);
  member.addMetrics(() => collectMasterMetrics(kv, { machine, apiUrl: master.record.apiUrl }));
  void reconcilers.start(masterRenewal(master), ...backupReconcilers(master, member, { ...runtime, components }));
  components.defer(() => {
    reconcilers.stop();
    return server.close();
  });

  const ofSettings = settingsReconcilers(master, start, { local, member, workers: process.preloaded.workers });
  const isFounder = master.record.state === 'founding';
  const ready = server.ready.then(async () => {
    // The founder's flags become the cluster's before any master can join.
    if (isFounder) for (const reconciler of ofSettings) await reconciler.reconcile();
    await guarded.untilAnnounced();
    machine.print(await completeStart(master, kv, { preshared, exits: process.exitsWhenReady }));
  });
  // These need no API server, and may be what repairs it.
  const reconciling = (isFounder ? ready : member.ready).then(() => {
    if (process.exitsWhenReady && isFounder) return;
    void reconcilers.start(
      ...[reportReconciler(master, statusOf), membersReconciler(master), rotationReconciler(master)],
      ...[adoptionReconciler(master), ...ofSettings, publishingReconciler(master)],
      ...fileReconcilers(master, { local, end }),
    );
  });
  const failed = Promise.all([ready, reconciling]).then(
    () => (process.exitsWhenReady ? { code: 0, reason: '--exit-when-ready' } : stopped),
    (error: unknown) => ({ code: EXIT.failure, reason: `cannot complete the start: ${String(error)}` }),
  );
  const ended = Promise.race([member.ended, failed, stopped]);
  await Promise.race([server.start(), ended]);
  return { logger, ended, delayMs: server.delayMs, ready: ready.catch(() => new Promise<void>(() => {})) };
}
