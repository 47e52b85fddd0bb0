import { isDeepStrictEqual } from 'node:util';
import { Ages } from '../../backup/ages.ts';
import type { Archive } from '../../backup/archive.ts';
import { isDamage } from '../../backup/archive-error.ts';
import { pointText } from '../../backup/format/names.ts';
import { ARCHIVER_LIMITS, CLOCK_LIMITS } from '../../backup/limits.ts';
import {
  countBeyond,
  listTimeline,
  type Pruning,
  planPruning,
  prune,
  type Retention,
  removeTimeline,
} from '../../backup/prune.ts';
import { findTimelines } from '../../backup/read/plan.ts';
import { findRunningSource, type SourceWatch } from '../../backup/read/source.ts';
import { counted } from '../../base/counted.ts';
import { sizeText } from '../../base/size-text.ts';
import { type Consent, requireConsent } from '../../config/consent.ts';
import { UsageError } from '../../config/usage-error.ts';
import { progressOf, TERMINAL, whileWaiting } from '../archive/progress.ts';
import type { ClusterSettings } from '../master/state/settings/values.ts';
import { bytesOf, pointData, type Report } from './reports.ts';
import { findClusterRetention } from './retention.ts';

/** The flags of a command that changes an archive. */
export interface Scope {
  readonly timeline: number | undefined;
  readonly isDryRun: boolean;
}

export interface PruneRequest extends Scope {
  /** The settings of the master whose directory has named the archive. */
  readonly local?: ClusterSettings | undefined;
  /** Returns the retention to apply, given that of the cluster. Errors: UsageError. */
  choose(ofCluster: Retention | undefined): Retention;
  readonly consent: Consent;
}

/** Runs `keelson backup prune`. Errors: ArchiveError; UsageError; ExitError without the consent to a loss. */
export async function pruneReport(archive: Archive, request: PruneRequest, host = TERMINAL): Promise<Report> {
  const { timeline: only, isDryRun, local, consent } = request;
  const options = { nowMs: host.clock.wallMs(), timeline: only, ages: new Ages(archive) };
  const plan = (retention: Retention): Promise<readonly Pruning[]> =>
    whileWaiting('Checking what must be kept', planPruning(archive, retention, options), host);
  // If the cluster's retention cannot be read, the flags must give one, and the user must accept a possible loss.
  const ofCluster = findClusterRetention(archive, local);
  const retention = request.choose(
    await ofCluster.catch((error: unknown) => (isDamage(error) ? undefined : Promise.reject(error))),
  );
  const prunings = await plan(retention);
  const findLosses = async (): Promise<readonly string[]> => {
    const kept = await ofCluster;
    if (kept === undefined || isDeepStrictEqual(kept, retention)) return [];
    const lost = countBeyond(prunings, await plan(kept));
    return lost === 0 ? [] : [`this deletes ${counted(lost, 'object')} that the cluster's backup-keep settings retain`];
  };
  if (prunings.length > 0) await requireConsent({ ...consent, isGiven: consent.isGiven || isDryRun }, findLosses);
  if (!isDryRun) for (const pruning of prunings) await prune(archive, pruning, progressOf('Deleting', host));
  const lines = prunings.map(
    ({ timeline, anchor, objects }) =>
      `Timeline ${timeline.number}: ${isDryRun ? 'would delete' : 'deleted'} ${counted(objects.length, 'object')} (${sizeText(bytesOf(objects))}); the log is kept from ${pointText(anchor)}.`,
  );
  const timelines = prunings.map(({ timeline, anchor, objects }) => ({
    timeline: timeline.number,
    keptFrom: pointData(anchor),
    objects: objects.map(({ name }) => name),
    sizeBytes: bytesOf(objects),
  }));
  return { data: { dryRun: isDryRun, timelines }, lines: lines.length > 0 ? lines : ['Nothing to delete.'] };
}

/** Runs `keelson backup remove`. Errors: ArchiveError, UsageError. */
export async function removeReport(
  archive: Archive,
  { timeline: number, isDryRun }: Scope,
  host = TERMINAL,
): Promise<Report> {
  if (number === undefined) throw new UsageError('--timeline is required; keelson backup list shows the timelines');
  await findTimelines(archive, number);
  const others = (await archive.timelines()).filter((other) => other.number !== number && other.id !== '');
  if ((await Promise.all(others.map((other) => archive.bases(other)))).flat().length === 0)
    throw new UsageError(
      `no timeline but ${number} can be restored; to discard the whole backup, delete it in its store`,
    );
  const quietMs = ARCHIVER_LIMITS.heartbeatMs + CLOCK_LIMITS.uploadMs;
  const watch: SourceWatch = { clock: host.clock, quietMs, includes: (timeline) => timeline.number === number };
  if ((await whileWaiting('Watching the timeline', findRunningSource(archive, watch), host)) !== undefined)
    throw new UsageError(`a running cluster writes to timeline ${number}: stop it, or give it another --backup-url`);
  const objects = await whileWaiting('Listing the timeline', listTimeline(archive, number), host);
  if (!isDryRun) await removeTimeline(archive, { number, objects }, progressOf('Deleting', host));
  const sizeBytes = bytesOf(objects);
  return {
    data: { dryRun: isDryRun, timeline: number, objects: objects.map(({ name }) => name), sizeBytes },
    lines: [
      `Timeline ${number}: ${isDryRun ? 'would delete' : 'deleted'} ${counted(objects.length, 'object')} (${sizeText(sizeBytes)}).`,
    ],
  };
}
