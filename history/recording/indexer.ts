import type { Archive } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { updateIndexes } from '../../backup/index/update.ts';
import { INDEX_LIMITS } from '../../backup/limits.ts';
import { isRecorded } from '../../backup/recorded.ts';
import type { Archiver } from '../../backup/write/archiver.ts';
import type { Clock, Logger } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';

export interface IndexerParts {
  readonly archiver: Pick<Archiver, 'status' | 'workingTimeline'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/**
 * Indexes what an archiver has uploaded, and once the earlier timelines, until the signal aborts and the archive's store
 * is closed. Readers need no index, so a failure is only logged.
 */
export async function keepIndexed(archive: Archive, { archiver, clock, logger, signal }: IndexerParts): Promise<void> {
  let done: ReturnType<Archiver['status']> | undefined;
  for (let pauseMs: number = INDEX_LIMITS.checkMs; !signal.aborted; await sleep(clock, pauseMs, signal)) {
    const status = archiver.status();
    const own = archiver.workingTimeline;
    const isDue =
      done?.bases !== status.bases ||
      status.segments - done.segments >= INDEX_LIMITS.runSegments / 2 ||
      status.bytes - done.bytes >= INDEX_LIMITS.dueBytes;
    if (own === undefined || status.revision === 0 || !isDue) continue;
    try {
      await updateIndexes(archive, own, { hasEnded: false });
      const all = done?.timeline === status.timeline ? [] : await archive.timelines();
      for (const timeline of all.filter((each) => isRecorded(each) && each.number < own.number).reverse())
        await updateIndexes(archive, timeline, { hasEnded: true });
      [done, pauseMs] = [status, INDEX_LIMITS.checkMs];
    } catch (error) {
      if (!(error instanceof ArchiveError)) throw error;
      if (!signal.aborted) logger.warn({ error: error.message }, 'cannot index the archive');
      pauseMs = INDEX_LIMITS.retryMs;
    }
  }
}
