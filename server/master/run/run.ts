import type { LogOptions } from '../../../config/member/log-options.ts';
import { memberOptions } from '../../../config/member/options.ts';
import type { Notice } from '../../../config/member/sources.ts';
import { EXIT, UsageError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { WRONG_DATE } from '../../../etcd-client/wrong-clock.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import type { Parts, Stop } from '../../parts.ts';
import { lockedDirectory } from '../../process/locked-directory.ts';
import { createLogger, logNotices } from '../../process/log.ts';
import { checkDirectory } from '../../process/preflight.ts';
import type { Service } from '../../process/shutdown.ts';
import type { Placement } from '../../start.ts';
import { followAdoption } from '../adopt/follower.ts';
import { assertNotRetired, stopReplaced, untilRetired, withKubeadmSettings } from '../adopt/local.ts';
import { startProofs } from '../backup/reconcilers.ts';
import { keepRenewed } from '../keys/renewal.ts';
import { repeatTasks, startUpkeep, type Upkeep } from '../reconciler/reconciler.ts';
import { beginAtStart } from '../recovery/begin.ts';
import { publishRestoredCas, startCatchUp } from '../recovery/catch-up.ts';
import { initialSettings } from '../settings/convert.ts';
import { LocalSettings } from '../settings/local.ts';
import { startSettings } from '../settings/reconcilers.ts';
import { completeStart } from '../start/complete-start.ts';
import { repairKeys, watchFiles } from '../start/file-check.ts';
import { type MasterCommand, type MasterPlan, namesOf, planMaster } from '../start/plan.ts';
import { type Master, startVoter, updateRecord } from '../start/voter.ts';
import { auditOwn } from '../state/audit/queue.ts';
import { checkManaged, URL_SETTINGS } from '../state/derived-settings.ts';
import { assertNotForeign, type MasterRecord, pathsOf, readRecord, writeRecord } from '../state/directory.ts';
import { placeAuthorities } from '../state/keys/authorities.ts';
import { writeAdminKubeconfig } from '../state/keys/credentials.ts';
import { ensureLeaves, type Leaf } from '../state/keys/leaves.ts';
import { leavesOf } from '../state/keys/own-leaves.ts';
import { registerApiServer } from '../state/registration.ts';
import { readStartCopy } from '../state/settings/copy.ts';
import { withoutDetached } from '../state/settings/topics.ts';
import { collectMasterMetrics } from '../status/metrics.ts';
import { MasterApiServer, preloadApiServer } from './api-server.ts';
import { startGuarded } from './generation.ts';
import { partMetrics } from './part-metrics.ts';

/** What a master takes from the command that runs it. */
export interface Invocation {
  readonly environment: NodeJS.ProcessEnv;
  /** Remarks on the settings, for the log. */
  readonly notices: readonly Notice[];
  /** Prints text for the user. */
  readonly print: (text: string) => void;
}

/**
 * Returns the placement of a master, which creates or joins a cluster at its first start. This process runs the member,
 * the archiver and the upkeep, and supervises the API server's. Errors: UsageError before anything is written; ExitError.
 */
export function masterPlacement({ environment, notices, print }: Invocation): Placement<Service> {
  return async (settings, parts) => {
    checkManaged(settings);
    // The flags for URLs need certificates, which do not exist yet; `checkManaged` has checked them.
    const { log } = memberOptions(settings.without(URL_SETTINGS));
    const command = { settings, paths: pathsOf(settings.get('data-dir')), environment };
    const { master, leaves, local } = await openDirectory(command, { log, parts, print });
    logNotices(master.logger, notices);
    const processes = preloadApiServer();
    parts.defer(() => processes.discard());
    const retired = untilRetired(master, parts);
    const member = await startGuarded(master, {
      start: () => startVoter(master, { names: namesOf(settings, master.record), parts }),
      parts,
    });
    const tasksOf = await startSettings(master, { local, member, issueLeaves: () => ensureLeaves(leavesOf(master)) });
    await startCatchUp(master, { member, local, parts });
    const server = new MasterApiServer(master, { ...member, log, processes, local });
    const files = watchFiles(master, { kv: member.kv, local, server, leaves: () => leavesOf(master) });
    const tasks = [...tasksOf(server), files.task];
    member.addMetrics(() => partMetrics(server));
    member.addMetrics(() => collectMasterMetrics(member.kv, { paths: master.paths, apiUrl: master.record.apiUrl }));
    parts.add(() => startProofs(master, member));
    parts.defer(() => server.close());
    parts.add(() => startRenewal(master, leaves, member.kv));
    const ready = server.ready.then(async () => {
      // The founder's flags become the cluster's before any master can join.
      if (master.record.state === 'founding') for (const task of tasks) await task.run();
      print(await completeStart(master, member.kv));
    });
    // The upkeep needs no API server. A founder waits, because it runs the tasks itself until it is ready.
    const upkeep = (master.record.state === 'founding' ? ready : member.ready).then(() =>
      parts.add(() => startTasks(master, { kv: member.kv, server, leaves, tasks })),
    );
    const publish = { failure: 'cannot publish the CAs', run: () => publishRestoredCas(master, member.kv) };
    const publishing = server.ready.then(() =>
      parts.add(() => repeatTasks({ ...master, clock: nodeClock }, [publish])),
    );
    const failed = Promise.all([ready, upkeep, publishing]).then(
      () => member.ended,
      (error: unknown) => ({ code: EXIT.failure, reason: `cannot complete the start: ${String(error)}` }),
    );
    const ended = Promise.race([member.ended, failed, files.ended, retired]);
    await Promise.race([server.start(), ended]);
    processes.discard(); // An adoption may hold the server back.
    return {
      logger: master.logger,
      ended,
      delayMs: server.delayMs,
      ready: ready.catch(() => new Promise<void>(() => {})),
    };
  };
}

/** Plans the start, locks the directory, and writes the record, the keys and the certificates. */
async function openDirectory(
  command: MasterCommand,
  { log, parts, print }: Pick<Invocation, 'print'> & { readonly log: LogOptions; readonly parts: Parts },
): Promise<{ readonly master: Master; readonly leaves: readonly Leaf[]; readonly local: LocalSettings }> {
  const { paths } = command;
  assertNotForeign(paths);
  checkDirectory('data-dir', paths.root);
  const known = readRecord(paths);
  const say = (line: string): void => createLogger(log, {}).info({}, line);
  const plan = await planStart(command, known, say);
  const settings = withKubeadmSettings(command.settings, plan.record.kubeadm);
  const logger = createLogger(log, { server: plan.record.address });
  await parts.start(
    () => lockedDirectory(paths.root),
    (lock) => lock.release(),
  );
  assertNotRetired(paths);
  if (readRecord(paths)?.state !== known?.state)
    throw new UsageError(`--data-dir: another process has just used ${paths.root}`, { isTransient: true });
  if (plan.authorities !== undefined) await placeAuthorities(paths, plan.authorities);
  await repairKeys(paths, logger);
  const lineage = await parts.start(
    () => beginAtStart({ paths, record: plan.record }, { given: settings, say: (line) => print(`${line}\n`) }),
    () => undefined,
  );
  const copy = plan.cluster ?? readStartCopy(paths, plan.record)?.settings ?? initialSettings(plan.record.shared);
  const values = plan.record.state === 'founding' ? withoutDetached(copy.values) : copy.values;
  const local = new LocalSettings(settings, { paths, copy: { ...copy, values } });
  if (plan.cluster !== undefined) await local.keep(plan.cluster);
  const master: Master = {
    paths,
    settings: await local.resolve(local.copy),
    record: await writeRecord(paths, { ...plan.record, lineage }),
    logger,
    preshared: plan.preshared,
  };
  const leaves = leavesOf(master);
  const { issued } = await ensureLeaves(leaves);
  if (known !== undefined && issued.length > 0) await auditOwn(master, { verb: 'post', path: 'certificates/rotate' });
  return { master, leaves, local };
}

async function planStart(
  command: MasterCommand,
  known: MasterRecord | undefined,
  say: (line: string) => void,
): Promise<MasterPlan> {
  const { settings, paths } = command;
  assertNotRetired(paths);
  if (known === undefined && settings.has('adopt'))
    return (await import('../adopt/plan.ts')).planAdoption(command, say);
  if (settings.has('restore') || settings.has('restore-timeline'))
    await (await import('../recovery/restore.ts')).restoreMaster(command, say);
  return planMaster({ ...command, settings: withKubeadmSettings(settings, known?.kubeadm) }, say);
}

function startTasks(
  master: Master,
  running: Pick<Upkeep, 'kv' | 'leaves' | 'tasks'> & { readonly server: MasterApiServer },
): Stop {
  const update = (change: Partial<MasterRecord>): Promise<void> => updateRecord(master, change);
  const adopt = {
    failure: 'cannot follow the adoption',
    run: () => followAdoption({ ...running, record: master.record, updateRecord: update, stopReplaced }),
  };
  const register = {
    failure: 'cannot register the API server',
    run: () => registerApiServer(running.kv, master.record),
  };
  return startUpkeep({
    ...running,
    tasks: [register, adopt, ...(running.tasks ?? [])],
    clock: nodeClock,
    disk: nodeDisk,
    logger: master.logger,
    paths: master.paths,
    record: () => master.record,
    updateRecord: update,
    audit: (action) => auditOwn(master, action),
  });
}

function startRenewal(master: Master, leaves: readonly Leaf[], kv: KvClient): Stop {
  const { paths, logger } = master;
  return keepRenewed(leaves, {
    isDateWrong: async () => (await kv.status().catch(() => undefined))?.errors.includes(WRONG_DATE) === true,
    onRenewed: async (renewed) => {
      await writeAdminKubeconfig(paths, master.record.apiUrl);
      logger.info({ files: renewed.map(({ path }) => `${path}.crt`) }, 'renewed certificates');
      await auditOwn(master, { verb: 'post', path: 'certificates/rotate' });
    },
    onError: (error) => logger.error({ err: error }, 'cannot renew certificates'),
  });
}
