import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import type { Archive, Timeline } from '../archive.ts';
import { isLater } from '../chains.ts';
import { CLOCK_LIMITS } from '../limits.ts';

export interface SourceWatch {
  readonly clock: Clock;
  /** The longest pause between the uploads of a running cluster of the expected kind. */
  readonly quietMs: number;
  /** Selects the timelines to watch. The default is all. */
  readonly includes?: (timeline: Timeline) => boolean;
}

/**
 * Returns the number of a timeline that a cluster extends or begins during the watch, if any. It watches for all of
 * `quietMs` even if the newest object seems older than that, because this machine's clock may be ahead.
 * Errors: ArchiveError.
 */
export async function findRunningSource(archive: Archive, watch: SourceWatch): Promise<number | undefined> {
  const { clock, quietMs, includes = () => true } = watch;
  const watched = (await archive.timelines()).filter(includes);
  const heads = await Promise.all(watched.map((each) => archive.head(each)));
  if (watched.length === 0) return undefined;
  const untilMs = clock.nowMs() + quietMs;
  for (let isLast = false; !isLast; ) {
    await sleep(clock, CLOCK_LIMITS.pollMs);
    // A slow look that ends after the deadline may show the archive as it was long before.
    isLast = clock.nowMs() >= untilMs;
    for (const [i, each] of watched.entries()) {
      const head = heads[i];
      const added = await archive.segments(each, head?.index ?? 0);
      if (added.some((segment) => head === undefined || isLater(segment, head))) return each.number;
    }
  }
  // A running cluster leaves its timeline for a new one when it begins a generation.
  const isNew = ({ number }: Timeline): boolean => !watched.some((each) => each.number === number);
  return (await archive.timelines()).filter(includes).find(isNew)?.number;
}
