import type { MemoryPressure } from '../../apiserver/filters/memory.ts';
import { collectGarbage, limitHeapGrowth, memoryLimitBytes, threadMemory } from '../../io/node/memory.ts';

/** Shares of the tightest limit. V8 gives up when collections leave more than 80 % of a heap in use. */
const SHARES = { collect: 0.65, high: 0.7, critical: 0.78 } as const;
/** A measurement is reused for this long. */
const FRESH_MS = 50;
/** The pause between forced collections, as a multiple of the duration of the last one. */
const PAUSE_FACTOR = 10;

const THREADS = { serving: 0, workloads: 2 } as const;

/** Returns the memory in which the threads of an API server publish their usage: two numbers each. */
export const sharedUsage = (): Float64Array =>
  new Float64Array(new SharedArrayBuffer(4 * Float64Array.BYTES_PER_ELEMENT));

/** Compares the heap of each thread with its limit, and their total memory with that of the machine or cgroup. */
export class MemoryMonitor {
  readonly #usage: Float64Array;
  readonly #slot: number;
  readonly #limitBytes = memoryLimitBytes();
  #pressure: MemoryPressure = 'none';
  #measureAtMs = 0;
  #collectAtMs = 0;

  constructor(usage: Float64Array, thread: keyof typeof THREADS) {
    this.#usage = usage;
    this.#slot = THREADS[thread];
  }

  /** The used share of the tightest limit, as last measured. It may include garbage. */
  get usedShare(): number {
    const [servingBytes = 0, servingShare = 0, workloadBytes = 0, workloadShare = 0] = this.#usage;
    return Math.max(servingShare, workloadShare, (servingBytes + workloadBytes) / this.#limitBytes);
  }

  /** Measures this thread. Near a limit, it collects garbage first, so that garbage does not count as pressure. */
  pressure(): MemoryPressure {
    const nowMs = performance.now();
    if (nowMs < this.#measureAtMs) return this.#pressure;
    if (this.#measure() >= SHARES.collect) {
      if (nowMs < this.#collectAtMs) return this.#pressure;
      collectGarbage();
      this.#collectAtMs = nowMs + PAUSE_FACTOR * (performance.now() - nowMs);
    }
    const share = this.#measure();
    this.#pressure = share >= SHARES.critical ? 'critical' : share >= SHARES.high ? 'high' : 'none';
    return this.#pressure;
  }

  /** Publishes this thread's usage, and returns `usedShare`. */
  #measure(): number {
    const { heapBytes, bufferBytes, heapShare } = threadMemory();
    limitHeapGrowth(heapBytes);
    this.#usage.set([heapBytes + bufferBytes, heapShare], this.#slot);
    this.#measureAtMs = performance.now() + FRESH_MS;
    return this.usedShare;
  }
}
