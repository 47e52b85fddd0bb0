import type { Archive, Listing, Timeline } from '../archive.ts';
import { holesOf } from '../chains.ts';
import { folderOf, parseBase, parseGap, parseIndex, parseSegment, rootOf } from '../format/names.ts';
import { ARCHIVE_LIMITS, INDEX_LIMITS } from '../limits.ts';
import type { StoredObject } from '../object-store.ts';

/** A listing whose `segments` include the indexes of the log, and may lack the segments that those describe. */
export interface IndexedListing extends Listing {
  /** The names of all indexes. */
  readonly indexes: ReadonlySet<string>;
}

/** Lists a short timeline with one request, and of a long log only the part without indexes. Errors: ArchiveError. */
export async function listIndexed(archive: Archive, timeline: Timeline): Promise<IndexedListing> {
  const log = folderOf(timeline.number, 'log');
  const found: StoredObject[] = [];
  let isWhole = false;
  // The other folders sort before the log.
  for (let after = ''; !isWhole && after < log; after = found.at(-1)?.name ?? '') {
    const limit = after === '' ? INDEX_LIMITS.firstNames : ARCHIVE_LIMITS.pageNames;
    const page = await archive.store.list(rootOf(timeline.number), after || undefined, limit);
    isWhole = page.length < limit;
    found.push(...page);
  }
  const bases = found.flatMap(parseBase);
  const gaps = found.flatMap(parseGap);
  const indexes = found.flatMap(parseIndex);
  const ofLog = indexes.filter(({ first }) => first > 0);
  const [hole] = holesOf({ bases, segments: ofLog, gaps });
  const from = hole === undefined ? Math.max(bases.at(-1)?.index ?? 0, ofLog.at(-1)?.index ?? 0) : hole.first - 1;
  const rest = isWhole ? found.flatMap(parseSegment) : await archive.segments(timeline, from);
  return { timeline, bases, gaps, segments: [...ofLog, ...rest], indexes: new Set(indexes.map(({ name }) => name)) };
}
