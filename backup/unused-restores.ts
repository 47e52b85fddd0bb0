/** The notes in which declared members record a request to restore that has found them running. */

import type { Archive, Timeline } from './archive.ts';
import { isUnreadable } from './archive-error.ts';
import { folderOf, nextNumbered } from './format/names.ts';
import { decodeRecord, encodeRecord } from './format/records.ts';

export interface UnusedRestore {
  /** In the form of `Timeline.restoredTo`. */
  readonly request: string;
  /** The cluster's revision when it saw the request. */
  readonly revision: number;
}

const FIELDS = { request: 'string', revision: 'number' } as const;

/** Adds a note to a timeline, unless it has one for that request. Errors: ArchiveError. */
export async function recordUnusedRestore(archive: Archive, timeline: Timeline, note: UnusedRestore): Promise<void> {
  if ((await readUnusedRestores(archive, timeline)).some(({ request }) => request === note.request)) return;
  const folder = folderOf(timeline.number, 'unused');
  await archive.write(timeline, nextNumbered(folder, await archive.store.list(folder)), [encodeRecord({ ...note })]);
}

/** Returns the intact notes of a timeline. Errors: ArchiveError. */
export async function readUnusedRestores(archive: Archive, timeline: Timeline): Promise<readonly UnusedRestore[]> {
  const notes: UnusedRestore[] = [];
  for (const { name } of await archive.store.list(folderOf(timeline.number, 'unused'))) {
    try {
      notes.push(decodeRecord(name, (await archive.readAll(timeline, name))[0], FIELDS));
    } catch (error) {
      if (!isUnreadable(error)) throw error;
    }
  }
  return notes;
}
