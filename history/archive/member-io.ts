import { bufferMeter } from '../../io/memory-gauge.ts';
import { planMemory } from '../../io/memory-plan.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { freeDiskBytes } from '../../io/node/free-space.ts';
import { collectGarbage, memoryLimitBytes, processMemory } from '../../io/node/memory.ts';
import { nodeNetwork } from '../../io/node/network.ts';
import { nodeRandom } from '../../io/node/random.ts';
import type { MemberIo } from '../../member/member-io.ts';
import { rocksStore } from '../../storage/backend/rocks.ts';

/**
 * The young generation is collected after this much is written. V8 would otherwise free the buffers that the rows have
 * passed with a full collection every few megabytes.
 */
const COLLECTED_BYTES = 8 * 1024 * 1024;

/** Returns this machine, for a member that a command restores or runs by itself. */
export const restoreIo = (): MemberIo => ({
  clock: nodeClock,
  random: nodeRandom,
  disk: nodeDisk,
  network: nodeNetwork,
  backends: rocksStore(nodeDisk, {
    maxCacheBytes: planMemory(memoryLimitBytes()).bufferBytes,
    onWritten: bufferMeter(COLLECTED_BYTES, () => collectGarbage('minor')),
  }),
  memoryLimitBytes: memoryLimitBytes(),
  processMemory,
  freeDiskBytes,
});
