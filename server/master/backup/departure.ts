/** Finds out whether masters have left an archive, and for which. */

import type { Archive, Timeline } from '../../../backup/archive.ts';
import { isUnreadable } from '../../../backup/archive-error.ts';
import { headOf } from '../../../backup/chains.ts';
import { readDeparture } from '../../../backup/departure.ts';
import { newestFiles } from '../../../backup/files.ts';
import { type Point, pointText, type Segment } from '../../../backup/format/names.ts';
import { readNewestValues } from '../../../backup/read/newest-values.ts';
import { isSplit } from '../../../backup/split.ts';
import { utf8Text } from '../../../base/bytes.ts';
import { openRecord, SETTINGS_RECORD } from '../state/settings/record.ts';
import type { Values } from '../state/settings/values.ts';
import { DEPARTURE_LIMITS } from './limits.ts';
import { keysIn, nameArchive, urlIn, withKeys } from './naming.ts';

/** The end of a timeline whose cluster has continued without it. */
export interface Departure {
  readonly timeline: Timeline;
  readonly head: Point;
  /** The next archive, with all keys that may open it. It has no URL if the backup was turned off. */
  readonly to: Values;
  /** False if the log only ends during that change of the settings, which the cluster may not have survived. */
  readonly isCertain: boolean;
  /** Whether only a holder of the cluster's keys can have written the URL. No other URL is contacted. */
  readonly isAuthentic: boolean;
}

/** Returns the departure that ends an archive's newest timeline, if any. Errors: ArchiveError. */
export async function findLastDeparture(archive: Archive): Promise<Departure | undefined> {
  const timeline = (await archive.timelines()).findLast((each) => each.id !== '' && !isSplit(each));
  if (timeline === undefined) return undefined;
  const files = await newestFiles(archive, timeline, () => undefined).catch((error: unknown) =>
    isUnreadable(error) ? undefined : Promise.reject(error),
  );
  const sealKey = files?.get('master/seal.key');
  return findDeparture(archive, timeline, sealKey === undefined ? [] : [utf8Text(sealKey)]);
}

/**
 * Returns the departure that ends a timeline, if any. Release 0.5.0 writes no note, nor do masters that are lost
 * during the move, but the log then ends with the change of the settings. Errors: ArchiveError.
 */
export async function findDeparture(
  archive: Archive,
  timeline: Timeline,
  sealKeys: readonly string[],
): Promise<Departure | undefined> {
  const listing = await archive.list(timeline, (bases) => bases.slice(-2)[0]);
  const head = headOf(listing);
  if (head === undefined) return undefined;
  const end = { ...listing, bases: [], segments: sealKeys.length === 0 ? [] : findEndOfLog(listing.segments, head) };
  const { values } = await readNewestValues(archive, end, { prefixes: [SETTINGS_RECORD.key], after: 0 });
  const { current, change } = sealKeys.map((key) => openRecord(SETTINGS_RECORD.in(values), key)).find(Boolean) ?? {};
  const pending = current && change && urlIn(change.values) !== urlIn(current.values) ? change.values : undefined;
  const note = await readDeparture(archive, timeline, head);
  const url = note?.url ?? (pending && urlIn(pending));
  if (url === undefined) return undefined;
  const keys = keysIn(pending ?? {});
  const isEncrypted = note === undefined ? keys.length > 0 : note.keyId !== '';
  return {
    timeline,
    head,
    to: withKeys(url, isEncrypted ? [...keys, ...archive.keys] : []),
    isCertain: note !== undefined,
    isAuthentic: archive.isEncrypted || url === urlIn(pending ?? {}),
  };
}

/** Returns the last segments. They stop at a gap, because a change before it is one from which the cluster returned. */
function findEndOfLog(segments: readonly Segment[], head: Point): readonly Segment[] {
  const found: Segment[] = [];
  let index = head.index;
  let sizeBytes = 0;
  for (const segment of segments.toReversed()) {
    const isOld = segment.timeMs < head.timeMs - DEPARTURE_LIMITS.endOfLogMs;
    if (segment.index < index || isOld || sizeBytes > DEPARTURE_LIMITS.endOfLogBytes) break;
    found.push(segment);
    index = Math.min(index, segment.first - 1);
    sizeBytes += segment.sizeBytes;
  }
  return found;
}

/** Describes a departure from a `place`, without credentials. */
export function describeDeparture({ head, to, isCertain }: Departure, place = 'this archive'): string {
  const change =
    urlIn(to) === ''
      ? `${isCertain ? 'turned' : 'was turning'} its backup off`
      : `${isCertain ? 'moved' : 'was moving'} its backup to ${nameArchive(to)}`;
  return `the cluster has left ${place} after ${pointText(head)}: it ${change}`;
}

/** Returns a departure as `-o json` prints it. */
export const departureData = ({ timeline, head, to, isCertain }: Departure) => ({
  timeline: timeline.number,
  revision: head.revision,
  movedTo: nameArchive(to) || null,
  certain: isCertain,
});
