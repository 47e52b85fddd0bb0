import type { Archive, Listing } from '../../backup/archive.ts';
import { chainsOf } from '../../backup/chains.ts';
import { type Point, pointText } from '../../backup/format/names.ts';
import type { StoredObject } from '../../backup/object-store.ts';
import { listArchive, listedProblems } from '../../backup/read/plan.ts';
import { verifyArchive } from '../../backup/read/verify.ts';
import { sizeText } from '../../base/size-text.ts';
import { progressOf, whileWaiting } from './progress.ts';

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
  return {
    data: { encrypted: archive.isEncrypted, timelines: listings.map(timelineData), problems },
    lines: [...listings.flatMap(timelineLines), ...problems.map((problem) => `Problem: ${problem}`)],
  };
}

function timelineData(listing: Listing): object {
  const { timeline, bases, segments } = listing;
  return {
    timeline: timeline.number,
    cluster: timeline.cluster,
    parent: timeline.parent === 0 ? null : timeline.parent,
    ranges: chainsOf(listing).map(({ start, end }) => ({ from: pointData(start), to: pointData(end) })),
    bases: bases.length,
    segments: segments.length,
    sizeBytes: bytesOf([...bases, ...segments]),
  };
}

function timelineLines(listing: Listing): readonly string[] {
  const { timeline, bases, segments } = listing;
  const parent = timeline.parent === 0 ? '' : `, from timeline ${timeline.parent}`;
  const contents = `${counted(bases.length, 'base')}, ${counted(segments.length, 'segment')}`;
  const ranges = chainsOf(listing).map(({ start, end }) =>
    start === end ? `  ${pointText(start)}` : `  ${pointText(start)} to ${pointText(end)}`,
  );
  return [
    `Timeline ${timeline.number} (cluster ${timeline.cluster}${parent}): ${contents}, ${sizeText(bytesOf([...bases, ...segments]))}`,
    ...(ranges.length > 0 ? ranges : ['  no base yet']),
  ];
}

export async function verifyReport(archive: Archive, timeline: number | undefined): Promise<Report> {
  const listings = await whileWaiting('Listing the archive', listArchive(archive));
  const verified = await verifyArchive(archive, { timeline, listings, onProgress: progressOf('Verifying') });
  const { problems, latest, bases, entries, agreedHashes } = verified;
  return {
    data: { ...verified, latest: latest === undefined ? null : { timeline: latest.timeline, ...pointData(latest) } },
    lines: [
      ...problems.map((problem) => `Problem: ${problem}`),
      `Loaded ${counted(bases, 'base')} and replayed ${counted(entries, 'entry', 'entries')}, reproducing the state hash after each and ${counted(agreedHashes, 'hash', 'hashes')} that a majority agreed on.`,
      latest === undefined
        ? 'Nothing can be restored.'
        : `The latest point that can be restored is ${pointText(latest)} in timeline ${latest.timeline}.`,
      problems.length === 0 ? 'The archive is sound.' : `The archive has ${counted(problems.length, 'problem')}.`,
    ],
    isFailure: problems.length > 0,
  };
}

export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

export function bytesOf(objects: readonly StoredObject[]): number {
  return objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
