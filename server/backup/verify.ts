import type { Archive, Listing } from '../../backup/archive.ts';
import { type Verified, type VerifyOptions, verifyArchive } from '../../backup/read/verify.ts';
import { MemoryGauge } from '../../io/memory-gauge.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { memoryLimitBytes, processMemory } from '../../io/node/memory.ts';
import { every } from '../../io/timers.ts';
import { withScratch } from '../process/scratch.ts';

/** The part of the memory that a stored base may have. It is compressed, and a replay holds it several times. */
const MEMORY_SHARE = 1 / 32;
/** How often the process is measured. V8 would let the buffers of a replay exceed a small limit. */
const MEASURE_MS = 10;

/** Verifies a small archive in memory, and a large one in a temporary directory. Errors: ArchiveError, DiskError. */
export async function verifyWithinMemory(
  archive: Archive,
  options: VerifyOptions & { readonly listings: readonly Listing[] },
): Promise<Verified> {
  const limitBytes = memoryLimitBytes();
  const isLarge = options.listings.some(({ bases }) =>
    bases.some(({ sizeBytes }) => sizeBytes > MEMORY_SHARE * limitBytes),
  );
  if (!isLarge) return verifyArchive(archive, options);
  const { restoreIo } = await import('../archive/snapshot-restore.ts');
  const { backends } = restoreIo();
  const gauge = new MemoryGauge(processMemory, limitBytes);
  const stopMeasuring = every(nodeClock, MEASURE_MS, () => gauge.tick());
  return withScratch((directory) =>
    verifyArchive(archive, { ...options, scratch: { backends, directory, memoryLimitBytes: limitBytes } }),
  ).finally(stopMeasuring);
}
