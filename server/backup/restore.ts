import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Archive } from '../../backup/archive.ts';
import { newestFiles } from '../../backup/files.ts';
import { type Base, pointText } from '../../backup/format/names.ts';
import { CLOCK_LIMITS } from '../../backup/limits.ts';
import { type Plan, planRestore } from '../../backup/read/plan.ts';
import { fromAnyBase, type Restored, raisedRevision, restoreInto, restoreToken } from '../../backup/read/restore.ts';
import { started } from '../../backup/read/row-state.ts';
import { findRunningSource } from '../../backup/read/source.ts';
import { isRecorded } from '../../backup/recorded.ts';
import { counted } from '../../base/counted.ts';
import { messageOf } from '../../base/error-message.ts';
import { shell } from '../../base/shell-word.ts';
import type { BackupRestoreSettings } from '../../config/backup-command-options.ts';
import type { CertDirectory } from '../../config/backup-options.ts';
import { requireConsent } from '../../config/consent.ts';
import type { RestoreSettings } from '../../config/snapshot-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { indexValues } from '../../history/archive/current-values.ts';
import { restoreIo } from '../../history/archive/member-io.ts';
import { NOT_A_STORE } from '../../history/recording/format.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { memoryLimitBytes } from '../../io/node/memory.ts';
import { restoreRows } from '../../member/start/restore-etcd-file.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { packedStore } from '../../storage/backend/packed.ts';
import { etcdSnapshot } from '../../storage/etcd-file/snapshot-stream.ts';
import { progressOf, whileWaiting } from '../archive/progress.ts';
import { restoreConfig } from '../archive/snapshot-restore.ts';
import { checkCertificates, findLayoutFault, layoutOf, writeCertificates } from '../archiver/certificates.ts';
import { consentOn } from '../host/consent.ts';
import type { Host } from '../host/host.ts';
import { describeDeparture, findLastDeparture } from '../master/backup/departure.ts';
import { findRunningElsewhere, MASTERS_QUIET_MS } from '../master/recovery/archive-checks.ts';
import { describePlan, type PlanSummary, summarizePlan } from '../master/recovery/describe.ts';
import { describeTrial, rejectStart } from '../master/recovery/losses.ts';
import type { planForArchive } from '../master/recovery/prepare.ts';
import { firstRevision } from '../master/recovery/revision.ts';
import { assertNotForeign, pathsOf } from '../master/state/directory.ts';
import { pointData, type Report } from './reports.ts';

/** Fills a backend with the restored state. */
type Fill = (backend: Backend) => Promise<Restored>;

interface RestoreRequest extends BackupRestoreSettings {
  /** Called when the data is loaded, before it takes effect. */
  readonly onLoaded?: () => Promise<unknown>;
  /** Plans a master's first start, for the report. The caller provides it, because it loads all of Kubernetes' kinds. */
  readonly planStart?: typeof planForArchive;
}

/** Runs `keelson backup restore`. A failure leaves no data behind. Errors: ArchiveError, UsageError, DiskError. */
export async function restoreReport(archive: Archive, settings: RestoreRequest, host: Host): Promise<Report> {
  const { warn } = host;
  const { target, snapshotFile, planStart } = settings;
  const plan = await whileWaiting('Listing the archive', planRestore(archive, target, settings.timeline), host);
  const { timeline } = plan.listing;
  if (isRecorded(timeline)) throw new UsageError(NOT_A_STORE);
  const files = await newestFiles(archive, timeline, ({ message }) =>
    warn(`${message}; using earlier certificates and keys`),
  );
  const layout = layoutOf(files);
  const { member, certDir, startCommand, isMaster = false } = await destinationOf(settings, layout, host);
  if (certDir !== undefined) checkCertificates(files, certDir, host.files);
  // The check takes seconds. Unless a master starts on the result, the data is loaded meanwhile.
  const risks = snapshotFile === undefined ? started(findSourceRisks(archive, layout, host)) : [];
  const confirm = () => requireConsent(consentOn(host, 'allow-data-loss', settings.allowsDataLoss), () => risks);
  if (settings.startsMaster === true) await confirm().catch(rejectStart);
  for (const warning of plan.warnings) warn(warning);
  const left = await findLastDeparture(archive);
  if (left !== undefined) warn(describeDeparture(left));
  // A fixed increase would put a master's revisions ahead of the clock. Its first start raises them again.
  const ofMaster =
    settings.startsMaster === true ? undefined : firstRevision(plan.highestRevision, host.clock.wallMs());
  const raiseTo = isMaster ? ofMaster : raisedRevision(plan, member.bumpRevision);
  let start: PlanSummary | undefined;
  const attempt = (base: Base): Promise<Restored> => {
    const fill: Fill = async (backend) => {
      const options = {
        archive,
        backend,
        raiseTo,
        dropAuth: member.dropAuth,
        memoryLimitBytes: memoryLimitBytes(),
        onProgress: progressOf('Restoring', host),
      };
      const restored = await restoreInto(plan, base, options);
      if (settings.startsMaster !== true) await confirm();
      if (isMaster && planStart !== undefined)
        start = await previewStart(backend, restored, { host, archive, timeline, files, planStart });
      await settings.onLoaded?.();
      // Before the data takes effect, so that no server starts on it and creates another CA.
      if (certDir !== undefined) await writeCertificates(files, certDir, host.disk);
      return restored;
    };
    return snapshotFile === undefined
      ? toDirectory(member, { plan, base, raiseTo, fill }, host)
      : toFile(snapshotFile, fill);
  };
  const { point, keys, leases } = await fromAnyBase(plan, attempt, ({ message }) =>
    warn(`${message}; using an earlier base`),
  );
  const revision = raiseTo ?? point.revision;
  const place = snapshotFile === undefined ? { dataDir: member.dataDir } : { snapshotFile };
  return {
    data: {
      timeline: timeline.number,
      ...pointData(point),
      newRevision: revision,
      keys,
      leases,
      ...place,
      certDir,
      ...(start && { plan: start }),
    },
    lines: [
      ...(target.type === 'time' ? [`The requested time is ${new Date(target.timeMs).toISOString()}.`] : []),
      `Restored ${pointText(point)} of timeline ${timeline.number} into ${snapshotFile ?? member.dataDir}: ${counted(keys, 'key')}, ${counted(leases, 'lease')}.`,
      ...(settings.startsMaster === true
        ? []
        : [`The store continues at revision ${revision}${isMaster ? ' or later' : ''}.`]),
      ...(certDir === undefined ? [] : [`Restored the certificates and keys into ${certDir}.`]),
      ...(start === undefined ? [] : describePlan(start)),
      ...(snapshotFile === undefined && settings.startsMaster !== true
        ? [nextStep(member), `  ${startCommand} ...`]
        : []),
    ],
  };
}

/** Returns the plan that the master's first start will follow. That start makes its own, so a failure only warns. */
async function previewStart(
  backend: Backend,
  { point: { revision } }: Restored,
  {
    planStart,
    ...source
  }: Omit<Parameters<typeof planForArchive>[1], 'scratch'> & { planStart: typeof planForArchive },
): Promise<PlanSummary | undefined> {
  try {
    const store = { ...(await indexValues(backend)), revision };
    const plan = await source.host.withScratch((scratch) => planStart(store, { ...source, scratch }));
    return plan && summarizePlan(plan);
  } catch (error) {
    return void source.host.warn(`cannot show the plan of the first start: ${messageOf(error)}`);
  }
}

/** Returns a clause unless the cluster that wrote the archive has stopped. Errors: ArchiveError. */
async function findSourceRisks(
  archive: Archive,
  layout: CertDirectory['layout'] | undefined,
  host: Host,
): Promise<readonly string[]> {
  const watch = { clock: host.clock, quietMs: layout === 'master' ? MASTERS_QUIET_MS : CLOCK_LIMITS.watchMs };
  const found = Promise.all([findRunningSource(archive, watch), findRunningElsewhere(archive, watch, host)]);
  const [running, moved] = await whileWaiting('Checking that the source has stopped', found, host);
  if (running !== undefined) return [describeTrial(`the cluster that writes timeline ${running}`)];
  return moved.match({
    yes: (name) => [describeTrial(`the cluster that writes ${name}`)],
    no: () => [],
    unknown: (reason) => [`cannot check that the source has stopped: ${reason}`],
  });
}

interface Destination {
  readonly member: RestoreSettings;
  readonly certDir: string | undefined;
  /** The command that starts the result. */
  readonly startCommand: string;
  readonly isMaster?: boolean;
}

/** Places the store and the certificates where the kind of server that archived them expects them. */
async function destinationOf(
  settings: BackupRestoreSettings,
  layout: CertDirectory['layout'] | undefined,
  host: Host,
): Promise<Destination> {
  const { member, certDir, snapshotFile } = settings;
  const flags = shell`--name ${member.name} --data-dir ${member.dataDir}`;
  const fault = settings.startsMaster === true ? findLayoutFault(layout) : undefined;
  if (fault !== undefined) throw new UsageError(`--restore: ${fault}`);
  if (layout === undefined && certDir !== undefined)
    throw new UsageError('--cert-dir: the archive has no certificates; `keelson server` archives them if it encrypts');
  if (layout === undefined || snapshotFile !== undefined)
    return { member, certDir, startCommand: `keelson member ${flags}` };
  if (layout === 'server' || certDir !== undefined) {
    const own = certDir ?? `${member.dataDir}-pki`;
    return {
      member,
      certDir: own,
      startCommand:
        layout === 'server' ? `keelson server ${flags} ${shell`--cert-dir ${own}`}` : `keelson member ${flags}`,
    };
  }
  if (member.initialCluster.length > 1)
    throw new UsageError('--initial-cluster: restore one master, and let the others join it');
  const paths = pathsOf(member.dataDir, host.files);
  await assertNotForeign(paths, host.disk);
  if (host.files.exists(paths.record))
    throw new UsageError(`--data-dir: ${paths.root} belongs to a master; a restore needs an empty or new directory`);
  const startCommand = shell`keelson server --init --data-dir ${paths.root}`;
  // A new cluster ID keeps out the masters of an earlier restore, which have the same keys.
  const initialClusterToken = host.random.hex(16);
  return {
    member: { ...member, dataDir: paths.store, initialClusterToken },
    certDir: paths.pki,
    startCommand,
    isMaster: true,
  };
}

async function toDirectory(
  member: RestoreSettings,
  how: { readonly plan: Plan; readonly base: Base; readonly raiseTo: number | undefined; readonly fill: Fill },
  host: Host,
): Promise<Restored> {
  const { plan, base, raiseTo, fill } = how;
  return restoreRows(restoreConfig(member), await host.openStorage(), {
    token: restoreToken(member.initialClusterToken, plan, { raiseTo, dropAuth: member.dropAuth }),
    neededBytes: base.sizeBytes,
    load: fill,
  });
}

async function toFile(path: string, fill: Fill): Promise<Restored> {
  if (existsSync(path)) throw new UsageError(`--snapshot-file: ${path} already exists`);
  if (!existsSync(dirname(path))) throw new UsageError(`--snapshot-file: ${dirname(path)} does not exist`);
  const scratch = await mkdtemp(`${path}.part-`);
  try {
    const backend = await packedStore(restoreIo().backends, () => undefined).open(join(scratch, 'backend'));
    try {
      const restored = await fill(backend);
      await writeSnapshot(backend, join(scratch, 'snapshot'));
      await nodeDisk.rename(join(scratch, 'snapshot'), path);
      await nodeDisk.syncDirectory(dirname(path));
      return restored;
    } finally {
      await backend.close();
    }
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

async function writeSnapshot(backend: Backend, path: string): Promise<void> {
  const onProgress = progressOf('Writing the snapshot');
  const file = await nodeDisk.open(path, 'create');
  try {
    let offset = 0;
    for await (const { bytes, remainingBytes } of etcdSnapshot(backend.view({ isLive: true }))) {
      await file.write(offset, [bytes]);
      offset += bytes.length;
      onProgress(offset, offset + remainingBytes);
    }
    await file.sync();
  } finally {
    await file.close();
  }
}

function nextStep({ initialCluster }: RestoreSettings): string {
  return initialCluster.length > 1
    ? 'Restore the other members to the same point before you start any, then start each:'
    : 'Start it; with the same --backup-url it begins a new timeline:';
}
