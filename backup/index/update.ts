import type { Archive, Timeline } from '../archive.ts';
import { ArchiveError } from '../archive-error.ts';
import { buildIndex } from './build.ts';
import { listIndexed } from './listing.ts';
import { baseRunOf, logRunsOf, spanPartsOf } from './runs.ts';

/**
 * Uploads the missing indexes of a timeline, oldest first. If it has ended, that includes the end of its log. A run with
 * a damaged object gets no index. Errors: ArchiveError UNAVAILABLE.
 */
export async function updateIndexes(
  archive: Archive,
  timeline: Timeline,
  { hasEnded }: { readonly hasEnded: boolean },
): Promise<void> {
  const listing = await listIndexed(archive, timeline);
  for (const run of spanPartsOf(listing).flatMap((part) => [baseRunOf(part), ...logRunsOf(part)])) {
    if (run.isStored || !(run.isComplete || hasEnded)) continue;
    await archive.write(timeline, run.name, buildIndex(archive, timeline, run)).catch((error: unknown) => {
      if (!(error instanceof ArchiveError) || error.code === 'UNAVAILABLE') throw error;
    });
  }
}
