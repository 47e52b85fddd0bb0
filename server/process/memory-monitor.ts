import type { MemoryUse } from '../../apiserver/accounts/shortages.ts';
import {
  collectGarbage,
  limitHeapGrowth,
  memoryLimitBytes,
  oldLimitBytes,
  threadMemory,
} from '../../io/node/memory.ts';

/** From this share of the tightest limit on, garbage is collected before a measurement. A shortage begins above it. */
const COLLECT_SHARE = 0.65;
/** A measurement is reused for this long. */
const FRESH_MS = 50;
/** The pause between forced collections, as a multiple of the duration of the last one. */
const PAUSE_FACTOR = 10;

/** The memory of one process. */
export interface MemoryUsage {
  readonly sizeBytes: number;
  /** The used part of its heap's limit. */
  readonly heapShare: number;
}

const UNUSED: MemoryUsage = { sizeBytes: 0, heapShare: 0 };

/**
 * Compares the heaps of an API server and of its controllers with their limits, and their total memory with that of the
 * machine or cgroup. Each of the two processes has a monitor.
 */
export class MemoryMonitor {
  /** The last report of the other process, while that runs. */
  other: MemoryUsage | undefined;
  /** The memory of the master's member, if that has a process of its own. */
  memberBytes = 0;
  /** The total memory and the fullest heap of the server's other workers, whose caches grow by this one's writes. */
  workers = UNUSED;
  readonly #limitBytes = memoryLimitBytes();
  readonly #tightestBytes = Math.min(this.#limitBytes, oldLimitBytes());
  #own = UNUSED;
  #measureAtMs = 0;
  #collectAtMs = 0;

  /** Measures the use of the tightest limit. */
  use(): MemoryUse {
    const own = this.measure();
    const limitBytes = this.#tightestBytes;
    const usedShare = Math.max(this.#shareOf(own, this.other), this.workers.heapShare);
    return { usedShare, ownShare: this.#shareOf(own), limitBytes };
  }

  /** Measures this process. Near a limit, it collects garbage first, so that garbage does not count as pressure. */
  measure(): MemoryUsage {
    const nowMs = performance.now();
    if (nowMs < this.#measureAtMs) return this.#own;
    const usage = readUsage();
    if (this.#shareOf(usage, this.other && { ...this.other, heapShare: 0 }) < COLLECT_SHARE) this.#own = usage;
    else if (nowMs >= this.#collectAtMs) {
      collectGarbage();
      this.#collectAtMs = nowMs + PAUSE_FACTOR * (performance.now() - nowMs);
      this.#own = readUsage();
    }
    this.#measureAtMs = performance.now() + FRESH_MS;
    return this.#own;
  }

  #shareOf(own: MemoryUsage, other = UNUSED): number {
    const sizeBytes = own.sizeBytes + other.sizeBytes + this.memberBytes + this.workers.sizeBytes;
    return Math.max(own.heapShare, other.heapShare, sizeBytes / this.#limitBytes);
  }
}

function readUsage(): MemoryUsage {
  const { heapBytes, bufferBytes, heapShare } = threadMemory();
  limitHeapGrowth(heapBytes);
  return { sizeBytes: heapBytes + bufferBytes, heapShare };
}
