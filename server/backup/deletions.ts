import type { Archive } from '../../backup/archive.ts';
import { pointText } from '../../backup/format/names.ts';
import { ARCHIVER_LIMITS, CLOCK_LIMITS } from '../../backup/limits.ts';
import { listTimeline, planPruning, prune, type Retention, removeTimeline } from '../../backup/prune.ts';
import { findTimelines } from '../../backup/read/plan.ts';
import { findRunningSource, type SourceWatch } from '../../backup/read/source.ts';
import { counted } from '../../base/counted.ts';
import { sizeText } from '../../base/size-text.ts';
import { UsageError } from '../../config/usage-error.ts';
import { progressOf, TERMINAL, whileWaiting } from '../archive/progress.ts';
import { bytesOf, pointData, type Report } from './reports.ts';

/** The flags of a command that changes an archive. */
export interface Scope {
  readonly timeline: number | undefined;
  readonly isDryRun: boolean;
}

/** Runs `keelson backup prune`. Errors: ArchiveError. */
export async function pruneReport(
  archive: Archive,
  retention: Retention,
  { timeline: only, isDryRun }: Scope,
  host = TERMINAL,
): Promise<Report> {
  const planned = planPruning(archive, retention, { nowMs: host.clock.wallMs(), timeline: only });
  const prunings = await whileWaiting('Checking what must be kept', planned, host);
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
