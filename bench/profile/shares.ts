import { type Call, callTree } from './cpu-profile.ts';
import { noTimes, PARTS, type PartTimes, partsOf, sharesOf } from './parts.ts';
import type { TakenProfile } from './take.ts';

/** The sum of the members' profiles. */
export interface CpuShares {
  /** The share of each part in the CPU time of all members. */
  readonly parts: PartTimes;
  /**
   * The share of the time that the busiest member's JavaScript thread was not idle: near 1 that thread was the limit.
   */
  readonly busiestThread: number;
}

/**
 * Divides the main thread's time according to its profile. libuv's pool and RocksDB's threads count as disk, and V8's
 * helper threads as garbage collection (they also compile, but the two cannot be distinguished).
 */
export function sharesOfCpu(profiles: readonly TakenProfile[]): CpuShares {
  const sum = noTimes();
  let busiestThread = 0;
  for (const { profile, cpuSeconds } of profiles) {
    const tree = callTree(profile);
    const shares = sharesOf(partsOf(tree));
    for (const part of PARTS) sum[part] += shares[part] * cpuSeconds.main;
    sum.disk += cpuSeconds.disk;
    sum.collection += cpuSeconds.helpers;
    busiestThread = Math.max(busiestThread, busyShare(tree));
  }
  return { parts: sharesOf(sum), busiestThread };
}

function busyShare(tree: Call): number {
  const idleUs = tree.calls.find(({ functionName }) => functionName === '(idle)')?.totalUs ?? 0;
  return tree.totalUs === 0 ? 0 : 1 - idleUs / tree.totalUs;
}
