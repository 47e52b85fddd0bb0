import type { Archive, Listing } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { chainsOf, type Objects } from '../../backup/chains.ts';
import { type Point, pointText } from '../../backup/format/names.ts';
import type { StoredObject } from '../../backup/object-store.ts';
import { isDisordered, listArchive, listedNotes, listedProblems } from '../../backup/read/plan.ts';
import { verifyArchive } from '../../backup/read/verify.ts';
import { isRecorded } from '../../backup/recorded.ts';
import { planRepairs } from '../../backup/repair/plan.ts';
import { isSplit } from '../../backup/split.ts';
import { counted } from '../../base/counted.ts';
import { sizeText } from '../../base/size-text.ts';
import { replaySpace } from '../../history/archive/replay-space.ts';
import { progressOf, TERMINAL, whileWaiting } from '../archive/progress.ts';
import { departureData, describeDeparture, findLastDeparture } from '../master/backup/departure.ts';

/** The result of a command, for `-o json` and as text. */
export interface Report {
  readonly data: object;
  readonly lines: readonly string[];
  readonly isFailure?: boolean;
}

export function pointData({ revision, timeMs }: Point): { readonly revision: number; readonly time: string } {
  return { revision, time: new Date(timeMs).toISOString() };
}

export async function listReport(archive: Archive): Promise<Report> {
  const listings = await whileWaiting('Listing the archive', listArchive(archive));
  const problems = listings.flatMap((listing) => listedProblems(listing, listings));
  const left = await findLastDeparture(archive);
  const notes = [...listedNotes(listings), ...(left === undefined ? [] : [describeDeparture(left)])];
  return {
    data: {
      encrypted: archive.isEncrypted,
      timelines: listings.map(timelineData),
      problems,
      notes,
      left: left && departureData(left),
    },
    lines: [...listings.flatMap(timelineLines), ...findingLines(problems, notes)],
  };
}

function findingLines(problems: readonly string[], notes: readonly string[]): readonly string[] {
  return [...problems.map((problem) => `Problem: ${problem}`), ...notes.map((note) => `Note: ${note}`)];
}

function timelineData(listing: Listing): object {
  const { timeline, bases, segments } = listing;
  return {
    timeline: timeline.number,
    cluster: timeline.cluster,
    parent: timeline.parent === 0 ? null : timeline.parent,
    ranges: rangesData(listing),
    bases: bases.length,
    segments: segments.length,
    sizeBytes: bytesOf([...bases, ...segments]),
  };
}

function timelineLines(listing: Listing): readonly string[] {
  const { timeline, bases, segments } = listing;
  const parent = timeline.parent === 0 ? '' : `, from timeline ${timeline.parent}`;
  const contents = `${counted(bases.length, 'base')}, ${counted(segments.length, 'segment')}`;
  const ranges = rangeLines(listing);
  const origin = isSplit(timeline) ? 'split off by a repair' : `cluster ${timeline.cluster}`;
  return [
    `Timeline ${timeline.number} (${origin}${parent}): ${contents}, ${sizeText(bytesOf([...bases, ...segments]))}`,
    ...(ranges.length > 0 ? ranges : ['  no base yet']),
  ];
}

/** Returns the restorable ranges, for `-o json`. */
export function rangesData(objects: Omit<Objects, 'gaps'>): readonly object[] {
  return chainsOf(objects).map(({ start, end }) => ({ from: pointData(start), to: pointData(end) }));
}

/** Returns an indented line for each restorable range. */
export function rangeLines(objects: Omit<Objects, 'gaps'>): readonly string[] {
  return chainsOf(objects).map(({ start, end }) =>
    start === end ? `  ${pointText(start)}` : `  ${pointText(start)} to ${pointText(end)}`,
  );
}

export async function verifyReport(archive: Archive, timeline: number | undefined, host = TERMINAL): Promise<Report> {
  const listings = await whileWaiting('Listing the archive', listArchive(archive), host);
  const verified = await verifyArchive(archive, {
    timeline,
    listings,
    space: replaySpace(),
    onProgress: progressOf('Verifying', host),
  });
  const { latest, bases, entries, agreedHashes } = verified;
  const chosen = listings.filter((listing) => timeline === undefined || listing.timeline.number === timeline);
  // A replay can succeed by following one history throughout.
  const isSound = verified.problems.length === 0;
  const mixed = await findMixed(archive, isSound ? chosen.filter(isDisordered) : chosen);
  const problems = isSound ? [] : [...verified.problems, ...mixed];
  const left = await findLastDeparture(archive);
  const notes = [
    ...(isSound ? mixed : []),
    ...listedNotes(chosen),
    ...(chosen.some((each) => isRecorded(each.timeline))
      ? ['keelson backup drill names what the recording lacks']
      : []),
    ...(left === undefined ? [] : [describeDeparture(left)]),
  ];
  const sound = left === undefined ? 'The archive is sound.' : 'The archive is sound, but the cluster has left it.';
  return {
    data: {
      ...verified,
      problems,
      notes,
      left: left && departureData(left),
      latest: latest === undefined ? null : { timeline: latest.timeline, ...pointData(latest) },
    },
    lines: [
      ...findingLines(problems, notes),
      `Loaded ${counted(bases, 'base')} and replayed ${counted(entries, 'entry', 'entries')}, reproducing the state hash after each and ${counted(agreedHashes, 'hash', 'hashes')} that a majority agreed on.`,
      latest === undefined
        ? 'Nothing can be restored.'
        : `The latest point that can be restored is ${pointText(latest)} in timeline ${latest.timeline}.`,
      problems.length === 0 ? sound : `The archive has ${counted(problems.length, 'problem')}.`,
    ],
    isFailure: problems.length > 0,
  };
}

/** Describes the timelines that have several histories, as far as they can be read. */
async function findMixed(archive: Archive, listings: readonly Listing[]): Promise<readonly string[]> {
  const repairs = await whileWaiting('Looking for other histories', planRepairs(archive, listings)).catch(
    (error: unknown) => (error instanceof ArchiveError ? [] : Promise.reject(error)),
  );
  return repairs.map(
    ({ listing, histories }) =>
      `timeline ${listing.timeline.number} has ${histories.length + 1} histories, as after cluster recover on two masters; keelson backup repair separates them`,
  );
}

export function bytesOf(objects: readonly StoredObject[]): number {
  return objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
