import { type Archive, recordOf, type Timeline } from '../archive.ts';
import { ArchiveError } from '../archive-error.ts';
import { holesOf } from '../chains.ts';
import { rootOf } from '../format/names.ts';
import { decodeRecord, encodeRecord, MARK_FIELDS } from '../format/records.ts';
import { ARCHIVER_LIMITS } from '../limits.ts';
import type { Pieces } from '../object-store.ts';
import { isSplit, SPLIT_PREFIX } from '../split.ts';
import type { History, Repair } from './plan.ts';
import { ignoreDamage } from './states.ts';

/**
 * Moves each history to a timeline of its own, and returns those in the same order. It deletes nothing until it has
 * read all copies back. After an interruption, a new plan completes the work. Errors: ArchiveError.
 */
export async function applyRepair(
  archive: Archive,
  { listing, kept, histories }: Repair,
): Promise<readonly Timeline[]> {
  const source = listing.timeline;
  const targets: Timeline[] = [];
  for (const history of histories) {
    const target = await findOrClaim(archive, source, history);
    await copyHistory(archive, history, { source, target });
    targets.push(target);
  }
  // Entries that were missing before the repair must still be reported.
  const missing = holesOf(listing).map((hole) => ({ ...hole, name: '' }));
  for (const hole of holesOf({ ...kept, gaps: [...kept.gaps, ...missing] })) await archive.recordGap(source, hole);
  // An index may describe either history.
  for (const { name } of await archive.indexes(source)) await archive.store.remove(name);
  // The newest go first, so that the rest of a history stays linked to its base.
  const moved = histories.flatMap((history) => history.moved).sort((a, b) => b.index - a.index);
  for (const { name } of moved) await archive.store.remove(name);
  return targets;
}

async function findOrClaim(archive: Archive, source: Timeline, { end, moved }: History): Promise<Timeline> {
  const cluster = `${SPLIT_PREFIX}${end.term}-${end.index}-${end.hash.toString(16)}`;
  const timelines = await archive.timelines();
  for (const timeline of timelines.filter((each) => isSplit(each) && each.parent === source.number)) {
    if (timeline.cluster === cluster) return timeline;
    // An interrupted deletion leaves a history with another end.
    const names = new Set((await archive.store.list(rootOf(timeline.number))).map(({ name }) => name));
    if (moved.every(({ name }) => names.has(nameIn(timeline, name)))) return timeline;
  }
  const number = (timelines.at(-1)?.number ?? 0) + 1;
  const claimed = await archive.claim({ number, cluster, createdMs: source.createdMs, parent: source.number });
  if (claimed.cluster === cluster) return claimed;
  throw new ArchiveError('UNAVAILABLE', `a cluster has just started timeline ${number}: repeat the repair`);
}

async function copyHistory(
  archive: Archive,
  history: History,
  { source, target }: Readonly<Record<'source' | 'target', Timeline>>,
): Promise<void> {
  const copy = async (name: string, chunks: Pieces): Promise<void> => {
    await archive.write(target, nameIn(target, name), chunks);
    await archive.check(target, nameIn(target, name));
  };
  // A set of files does not name its writer, so the history gets all from its lifetime.
  for (const { name, timeMs } of await archive.fileSets(source)) {
    if (timeMs > history.end.timeMs + ARCHIVER_LIMITS.filesMs) break;
    const chunks = await archive.readAll(source, name).catch(ignoreDamage);
    if (chunks !== undefined) await copy(name, chunks);
  }
  for (const hole of holesOf({ ...history, gaps: [] })) await archive.recordGap(target, hole);
  for (const { name } of history.segments) await copy(name, archive.read(source, name));
  // The bases come last, newest first, so that an unfinished copy does not present an earlier point as its latest.
  for (const { name } of history.bases.toReversed()) await copy(name, baseIn(target, name, archive.read(source, name)));
}

function nameIn({ number }: Timeline, name: string): string {
  return rootOf(number) + name.slice(rootOf(number).length);
}

/** Yields the chunks of a base with the record of another timeline. */
async function* baseIn(timeline: Timeline, name: string, chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void> {
  let isFirst = true;
  for await (const chunk of chunks) {
    yield isFirst ? encodeRecord({ ...decodeRecord(name, chunk, MARK_FIELDS), ...recordOf(timeline) }) : chunk;
    isFirst = false;
  }
}
