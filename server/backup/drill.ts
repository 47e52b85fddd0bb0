import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Release } from '../../apiserver/scheme/releases.ts';
import type { CheckOptions } from '../../apiserver/store-check/stored-resources.ts';
import type { Archive } from '../../backup/archive.ts';
import { newestFiles } from '../../backup/files.ts';
import type { Base } from '../../backup/format/names.ts';
import { planRestore, type Target } from '../../backup/read/plan.ts';
import { bytesToRead, fromAnyBase, type OnProgress, raisedRevision, restoreInto } from '../../backup/read/restore.ts';
import type { CertDirectory } from '../../config/backup-options.ts';
import type { Settings } from '../../config/settings.ts';
import { restoreSettings } from '../../config/snapshot-options.ts';
import { indexValues } from '../../history/archive/current-values.ts';
import { restoreIo } from '../../history/archive/member-io.ts';
import { memoryLimitBytes } from '../../io/node/memory.ts';
import type { MemberConfig } from '../../member/config.ts';
import { restoreRows } from '../../member/start/restore-etcd-file.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { restoreConfig } from '../archive/snapshot-restore.ts';
import { findLayoutFault, layoutOf } from '../archiver/certificates.ts';
import { findKeyProblems } from '../archiver/drill-keys.ts';
import { nodeHost } from '../host/node.ts';
import type { DrillResult } from '../master/backup/verdict.ts';
import { type PlanSummary, summarizePlan } from '../master/recovery/describe.ts';
import { findObstacle } from '../master/recovery/obstacle.ts';
import type { GenerationPlan } from '../master/recovery/plan.ts';
import type { StoreView } from '../master/recovery/point.ts';
import { readRecords } from '../master/recovery/point.ts';
import { type Planner, planForArchive } from '../master/recovery/prepare.ts';
import { OTHER_STORES } from '../master/recovery/settings.ts';
import { pathsOf } from '../master/state/directory.ts';
import { evidenceIn } from '../master/state/keys/fingerprints.ts';
import { type OutsideKnowledge, readObjects } from './drill-objects.ts';

export interface DrillOptions extends OutsideKnowledge {
  readonly target: Target;
  readonly timeline?: number | undefined;
  /** Where the temporary copy goes. */
  readonly directory: string;
  /** The command line of the master that would be restored. */
  readonly master?: Settings;
  /** Set if nobody reads the plan, so that its consequences need no forecast. */
  readonly skipsForecast?: boolean;
  readonly onProgress?: OnProgress | undefined;
}

/** The result of a drill whose store could be restored. It survives JSON. */
export interface Drill extends DrillResult {
  readonly timeline: number;
  /** The number of keys in the store. */
  readonly keys: number;
  /** The kind of server whose certificates and keys the archive has. */
  readonly certificates: CertDirectory['layout'] | 'none';
  /** Set if the objects were recorded through the Kubernetes API, so that there is no store to restore. */
  readonly isRecording?: true;
  /** The number of a recording's objects that were written to a local cluster. */
  readonly restored?: number;
  /** How a master would begin its generation. Absent without the keys of masters. */
  readonly plan?: PlanSummary | undefined;
  /** What does not prevent a restore, but should be known. */
  readonly warnings: readonly string[];
  readonly tookMs: number;
}

/** The store that a drill has restored. */
export interface DrillCopy {
  readonly drill: Drill;
  readonly member: MemberConfig;
  /** How its objects are stored. */
  readonly stored: CheckOptions;
  readonly release: Release;
}

/**
 * Restores a point into a private folder of `directory`, checks the state hash of every entry, the archived keys and
 * every Kubernetes object, and removes the folder. It only reads the archive.
 * Errors: ArchiveError if the store cannot be restored; DiskError, with NO_SPACE before the download.
 */
export async function drillArchive(archive: Archive, options: DrillOptions): Promise<Drill> {
  await mkdir(options.directory, { recursive: true, mode: 0o700 });
  const directory = await mkdtemp(join(options.directory, 'keelson-drill-'));
  try {
    return (await drillInto(archive, { ...options, directory })).drill;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** Runs a drill in an empty directory, which the caller removes. Errors: as for `drillArchive`. */
export async function drillInto(archive: Archive, options: DrillOptions): Promise<DrillCopy> {
  const startMs = performance.now();
  const plan = await planRestore(archive, options.target, options.timeline);
  const { timeline } = plan.listing;
  const files = await newestFiles(archive, timeline);
  const settings = restoreSettings(new Map([['data-dir', join(options.directory, 'store')]]));
  const member = restoreConfig(settings);
  const raiseTo = raisedRevision(plan, settings.bumpRevision);
  const attempt = (base: Base) => {
    const load = async (backend: Backend) => {
      // Nobody connects to this store, and its users would keep out the API server of --keep.
      const how = { archive, backend, raiseTo, dropAuth: true, hashesAll: true, onProgress: options.onProgress };
      const restored = await restoreInto(plan, base, { ...how, memoryLimitBytes: memoryLimitBytes() });
      const values = await indexValues(backend);
      const evidence = evidenceIn(await readRecords(values.under));
      const { revision } = restored.point;
      const planner = { host: nodeHost, archive, timeline, files, scratch: options.directory, given: options.master };
      const store = { ...values, revision, storeRevision: revision };
      const planned = await planForArchive(store, { ...planner, skipsForecast: options.skipsForecast === true });
      const read = await readObjects(values, { ...options, files, planned: planned?.settings });
      // Unreadable objects fail the drill already, and with more detail.
      const obstacle = planned && read.problems.length === 0 ? await tryStart(planned, store, planner) : undefined;
      return { restored, evidence, keys: values.keys, read, start: planned && { plan: planned, obstacle } };
    };
    return restoreRows(member, restoreIo(), { token: 'drill', neededBytes: bytesToRead(plan, base), load });
  };
  const warnings = [...plan.warnings];
  const { restored, evidence, keys, read, start } = await fromAnyBase(plan, attempt, ({ message }) =>
    warnings.push(`${message}; an earlier base was used`),
  );
  const { index, revision, timeMs } = restored.point;
  const layoutFault = read.isOfMasters ? findLayoutFault(layoutOf(files)) : undefined;
  const planned = Object.entries(start?.plan.keys.authorities ?? {}).map(
    ([name, text]) => [`master/${name}`, Buffer.from(text)] as const,
  );
  const drill: Drill = {
    timeline: timeline.number,
    point: { index, revision, timeMs },
    keys,
    objects: read.objects,
    certificates: layoutOf(files) ?? 'none',
    ...(read.isRecording && { isRecording: true }),
    plan: start && summarizePlan(start.plan),
    problems: [
      ...(keys === restored.keys ? [] : [`the restored store has ${keys} keys, but the cluster had ${restored.keys}`]),
      ...(layoutFault === undefined ? [] : [layoutFault]),
      ...findKeyProblems(new Map([...files, ...planned]), Date.now(), evidence),
      ...(start?.obstacle === undefined ? [] : [`a master would not start: ${start.obstacle}`]),
      ...read.problems,
    ],
    outages: read.outages,
    warnings: [...warnings, ...read.warnings],
    tookMs: Math.round(performance.now() - startMs),
  };
  return { drill, member, stored: read.stored, release: read.release };
}

/**
 * Returns why a restored master would not start, by the check of that start. Without its command line, it is taken to
 * name the other stores, which only a flag can supply.
 */
async function tryStart(plan: GenerationPlan, store: StoreView, planner: Planner): Promise<string | undefined> {
  const { given, host, scratch } = planner;
  const source = { ...plan.source, flags: plan.source.flags ?? { [OTHER_STORES]: null } };
  const pki = pathsOf(given?.get('data-dir') ?? scratch).pki;
  return (await findObstacle({ ...plan, source }, store, { host, scratch, given, pki }))?.message;
}
