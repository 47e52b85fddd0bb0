import { BUDGET_LIMITS as LIMITS } from './limits.ts';

/** The real memory of a process, including garbage. */
export interface ProcessMemory {
  /** Returns the limit of the heap, which follows from the memory limit at the start. */
  heapLimitBytes?(): number;
  /** Returns the resident memory that the system cannot take back. It includes freed blocks that the allocator keeps. */
  residentBytes(): number;
  /** Returns the size of the objects and buffers. */
  allocatedBytes(): number;
  /**
   * Frees unreachable memory at once: cheaply that of the newest objects, or all of it. `shrinking` is slowest, and also
   * returns the heap's empty pages to the system.
   */
  collect(type: 'minor' | 'full' | 'shrinking'): void;
  /** Collects the newest objects, without waiting until their buffers are freed. */
  collectYoung?(): void;
}

/** Returns a function that counts the bytes that pass through short-lived buffers, and calls `free` every `everyBytes`. */
export function bufferMeter(everyBytes: number, free: () => void): (sizeBytes: number) => void {
  let uncollectedBytes = 0;
  return (sizeBytes) => {
    uncollectedBytes += sizeBytes;
    if (uncollectedBytes < everyBytes) return;
    uncollectedBytes = 0;
    free();
  };
}

/**
 * Measures a process, and collects its garbage once it uses much of its limit. Counting alone is not enough: V8 frees
 * buffers late, and a view keeps a whole buffer alive.
 */
export class MemoryGauge {
  /** The last measurements. */
  residentBytes = 0;
  allocatedBytes = 0;
  /** Bytes claimed since the last tick and still held. They may not be allocated yet. */
  promisedBytes = 0;
  readonly #process: ProcessMemory;
  limitBytes: number;
  /** The lowest `allocatedBytes` since the last full collection. */
  #leastBytes = 0;
  #unmeasuredBytes = 0;
  /** Bytes released since the last full collection. */
  #releasedBytes = 0;
  /** Bytes released since the heap last shrank. */
  #unshrunkBytes = 0;
  #nextShrinkTick = 0;
  #ticks = 0;
  readonly #countCopy = bufferMeter(LIMITS.collectCopiesBytes, () => this.#process.collectYoung?.());

  constructor(process: ProcessMemory, limitBytes: number) {
    this.#process = process;
    this.limitBytes = limitBytes;
  }

  /** Measures again if much has been claimed since the last time, or is about to be. */
  expect(bytes: number): void {
    if (this.#unmeasuredBytes + bytes >= LIMITS.stepShare * this.limitBytes) this.#measure();
  }

  /** Records that bytes were allocated without a claim and are garbage now. */
  passed(bytes: number): void {
    this.#unmeasuredBytes += bytes;
    this.dropped(bytes);
    this.expect(0);
  }

  /**
   * Records a value that was copied several times on its way. Large copies hardly fill the young generation, but count
   * toward the limit of the old one, so V8 would free them with a full collection for every few megabytes of values.
   */
  copied(bytes: number): void {
    if (bytes >= LIMITS.largeCopyBytes) this.#countCopy(bytes);
  }

  /** Records a change of the claimed bytes. */
  changed(bytes: number): void {
    if (bytes > 0) this.#unmeasuredBytes += bytes;
    else this.dropped(-bytes);
    this.promisedBytes = Math.max(0, this.promisedBytes + bytes);
  }

  /** Records that memory has become unreachable. */
  dropped(bytes: number): void {
    this.#releasedBytes += bytes;
    this.#unshrunkBytes += bytes;
  }

  /** Collects if enough has been released to make it worthwhile, and reports whether it did. */
  reclaim(): boolean {
    if (this.#releasedBytes < LIMITS.reclaimShare * this.limitBytes) return this.#shrink();
    this.#collect('full');
    return true;
  }

  tick(): void {
    this.promisedBytes = 0;
    this.#ticks++;
    const isFarBelow = this.residentBytes < LIMITS.idleShare * this.limitBytes;
    if (!isFarBelow || this.#ticks % LIMITS.idleTicks === 0) this.#measure();
  }

  #measure(): void {
    this.#read();
    if (this.residentBytes < LIMITS.collectShare * this.limitBytes) return;
    if (this.residentBytes > LIMITS.shrinkShare * this.limitBytes && this.#shrink()) return;
    const mostBytes = LIMITS.garbageShare * this.limitBytes;
    if (this.allocatedBytes - this.#leastBytes < mostBytes) return;
    this.#process.collect('minor');
    this.#read();
    if (this.allocatedBytes - this.#leastBytes > mostBytes / 2) this.#collect('full');
  }

  /** Shrinks the heap unless that was just done or would gain little, and reports whether it did. */
  #shrink(): boolean {
    if (this.#ticks < this.#nextShrinkTick || this.#unshrunkBytes < LIMITS.reclaimShare * this.limitBytes) return false;
    this.#nextShrinkTick = this.#ticks + LIMITS.shrinkTicks;
    this.#unshrunkBytes = 0;
    this.#collect('shrinking');
    return true;
  }

  #collect(type: 'full' | 'shrinking'): void {
    this.#process.collect(type);
    this.#read();
    this.#releasedBytes = 0;
    this.#leastBytes = this.allocatedBytes;
  }

  #read(): void {
    this.#unmeasuredBytes = 0;
    this.residentBytes = this.#process.residentBytes();
    this.allocatedBytes = this.#process.allocatedBytes();
    this.#leastBytes = Math.min(this.#leastBytes, this.allocatedBytes);
  }
}
