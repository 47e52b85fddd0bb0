import type { Archive, Timeline } from '../../backup/archive.ts';
import { chainsOf, type Objects } from '../../backup/chains.ts';
import { ARCHIVER_LIMITS, CLOCK_LIMITS } from '../../backup/limits.ts';
import { findTimelines } from '../../backup/read/plan.ts';
import { applyRepair } from '../../backup/repair/apply.ts';
import { planRepairs, type Repair } from '../../backup/repair/plan.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { whileWaiting } from '../archive/progress.ts';
import { pending, waitFor } from '../host/wait.ts';
import type { Scope } from './deletions.ts';
import { type Report, rangeLines, rangesData } from './reports.ts';

/** A history, and the timeline that has it after the repair. A dry run creates no timeline. */
interface Placed {
  readonly objects: Omit<Objects, 'gaps'>;
  readonly timeline: Timeline | undefined;
}

/** Runs `keelson backup repair`. Errors: ArchiveError, UsageError. */
export async function repairReport(
  archive: Archive,
  { timeline: only, isDryRun }: Scope,
  clock: Clock = nodeClock,
): Promise<Report> {
  const repairs = await plan(archive, await findTimelines(archive, only));
  if (!isDryRun) await whileWaiting('Checking that the writers have stopped', assertStopped(archive, repairs, clock));
  const timelines: object[] = [];
  const lines: string[] = [];
  for (const repair of repairs) {
    const source = repair.listing.timeline;
    const targets = isDryRun ? [] : await whileWaiting('Moving the histories', applyRepair(archive, repair));
    const moved = repair.histories.map((objects, i) => ({ objects, timeline: targets[i] }));
    const all = [{ objects: repair.kept, timeline: source }, ...moved];
    timelines.push({ timeline: source.number, histories: all.map(historyData) });
    lines.push(
      `Timeline ${source.number} ${isDryRun ? 'has' : 'had'} ${all.length} histories. It keeps their common past and the one that was written last:`,
      ...rangeLines(repair.kept),
      ...moved.flatMap(movedLines),
    );
  }
  const next = isDryRun
    ? 'Nothing was changed.'
    : 'Choose a history with --timeline, or with --restore-timeline for keelson server.';
  return {
    data: { dryRun: isDryRun, timelines },
    lines: lines.length > 0 ? [...lines, next] : ['Nothing to repair: each timeline has one history.'],
  };
}

function plan(archive: Archive, timelines: readonly Timeline[]): Promise<readonly Repair[]> {
  const listed = Promise.all(timelines.map((timeline) => archive.list(timeline)));
  return whileWaiting(
    'Following the state hashes',
    listed.then((listings) => planRepairs(archive, listings)),
  );
}

/** Watches whole listings, because the writer of the shorter history does not move the head. Errors: UsageError. */
async function assertStopped(archive: Archive, repairs: readonly Repair[], clock: Clock): Promise<void> {
  const { overMs, uploadMs, watchMs } = CLOCK_LIMITS;
  const objectsOf = ({ bases, segments }: Objects) => [...bases, ...segments];
  const known = repairs.flatMap(({ listing }) => objectsOf(listing));
  const names = new Set(known.map(({ name }) => name));
  const isRecent = known.some(({ timeMs }) => clock.wallMs() - timeMs <= overMs);
  const timeoutMs = isRecent ? ARCHIVER_LIMITS.heartbeatMs + uploadMs : 0;
  await waitFor({ clock, timeoutMs, pauseMs: watchMs }, async (isLast) => {
    for (const { timeline } of repairs.map(({ listing }) => listing))
      if (objectsOf(await archive.list(timeline)).some(({ name }) => !names.has(name)))
        throw new UsageError(
          `a running cluster writes to timeline ${timeline.number}: stop it, or turn its backup off, until the repair is done`,
        );
    return isLast || pending();
  });
}

function historyData({ objects, timeline }: Placed): object {
  return { timeline: timeline?.number ?? null, ranges: rangesData(objects) };
}

function movedLines({ objects, timeline }: Placed): readonly string[] {
  const heading = timeline === undefined ? 'A new timeline would get:' : `Timeline ${timeline.number} now has:`;
  if (chainsOf(objects).length > 0) return [heading, ...rangeLines(objects)];
  return [heading, '  a log without a base, which cannot be restored; keelson backup remove deletes that timeline'];
}
