/** The note with which a cluster ends its timeline when it stops using an archive. */

import type { Archive, Timeline } from './archive.ts';
import { isUnreadable } from './archive-error.ts';
import { isLater } from './chains.ts';
import { folderOf, nextNumbered, type Point } from './format/names.ts';
import { decodeRecord, encodeRecord } from './format/records.ts';

/** Where a cluster's backup continues. */
export interface Destination {
  /** Empty if the backup was turned off. */
  readonly url: string;
  /** Identifies the key that encrypts there; '' for none. */
  readonly keyId: string;
}

const FIELDS = { url: 'string', keyId: 'string', index: 'number', timeMs: 'number' } as const;

/** Records that a timeline has ended, unless it says so already. Errors: ArchiveError. */
export async function recordDeparture(archive: Archive, timeline: Timeline, to: Destination): Promise<void> {
  const head = await archive.head(timeline);
  if (head === undefined || (await readDeparture(archive, timeline, head))?.url === to.url) return;
  const folder = folderOf(timeline.number, 'left');
  const name = nextNumbered(folder, await archive.store.list(folder));
  await archive.write(timeline, name, [encodeRecord({ ...to, index: head.index, timeMs: head.timeMs })]);
}

/**
 * Returns the newest intact note of a timeline that ends at `head`. A note is void once the timeline has grown, so a
 * cluster that returns, or continues in a copy of the archive, needs to delete nothing. Errors: ArchiveError.
 */
export async function readDeparture(
  archive: Archive,
  timeline: Timeline,
  head: Point,
): Promise<Destination | undefined> {
  for (const { name } of (await archive.store.list(folderOf(timeline.number, 'left'))).toReversed()) {
    try {
      const { url, keyId, ...end } = decodeRecord(name, (await archive.readAll(timeline, name))[0], FIELDS);
      return isLater(head, end) ? undefined : { url, keyId };
    } catch (error) {
      if (!isUnreadable(error)) throw error;
    }
  }
  return undefined;
}
