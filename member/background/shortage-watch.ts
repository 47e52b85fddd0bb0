import { MVCC_LIMITS } from '../../storage/mvcc/limits.ts';
import { MEMORY_LIMITS } from '../limits.ts';
import type { MemberEvent, Shortage } from '../observer.ts';

export interface ShortageWatchOptions {
  readonly minFreeDiskBytes: number;
  /** Returns the free disk space, or undefined if the system does not report it. */
  readonly freeDiskBytes: () => Promise<number | undefined>;
  readonly memoryLimitBytes: number | undefined;
  readonly size: () => { readonly keys: number; readonly liveBytes: number };
  readonly onEvent: (event: MemberEvent) => void;
}

/** Measures whether this member is running out of disk space or memory. `SpaceGuard` decides what follows. */
export class ShortageWatch {
  readonly #options: ShortageWatchOptions;
  readonly #shortages = new Set<Shortage>();
  #isMemoryLow = false;
  #nextWarningMs = 0;

  constructor(options: ShortageWatchOptions) {
    this.#options = options;
  }

  /** The result of the last measurement. */
  get shortage(): Shortage | undefined {
    return [...this.#shortages][0];
  }

  get isMemoryLow(): boolean {
    return this.#isMemoryLow;
  }

  /** The live data at which memory becomes short, at the present number of keys. Infinite without a limit. */
  get dataLimitBytes(): number {
    const { memoryLimitBytes = Number.POSITIVE_INFINITY, size } = this.#options;
    const usableBytes = (1 - MEMORY_LIMITS.shortShare) * availableOf(memoryLimitBytes);
    const indexBytes = size().keys * MEMORY_LIMITS.indexBytesPerKey;
    return Math.max(1, Math.floor((usableBytes - indexBytes) / (1 + MVCC_LIMITS.maxDeadShare)));
  }

  async measureDisk(): Promise<void> {
    const { freeDiskBytes, minFreeDiskBytes } = this.#options;
    const freeBytes = await freeDiskBytes().catch(() => undefined);
    this.#update('disk space', freeBytes ?? Number.POSITIVE_INFINITY, minFreeDiskBytes);
  }

  measureMemory(nowMs: number): void {
    const { memoryLimitBytes: limitBytes, size, onEvent } = this.#options;
    if (limitBytes === undefined) return;
    const { indexBytesPerKey, lowShare, shortShare, repeatMs } = MEMORY_LIMITS;
    const { keys, liveBytes } = size();
    const availableBytes = availableOf(limitBytes);
    const neededBytes = Math.round(liveBytes * (1 + MVCC_LIMITS.maxDeadShare)) + keys * indexBytesPerKey;
    this.#isMemoryLow = availableBytes - neededBytes < lowShare * availableBytes;
    if (this.#isMemoryLow && nowMs >= this.#nextWarningMs) {
      this.#nextWarningMs = nowMs + repeatMs;
      onEvent({ type: 'memoryLow', neededBytes, availableBytes });
    }
    this.#update('memory', availableBytes - neededBytes, shortShare * availableBytes);
  }

  /** A shortage begins below `minBytes`, and ends at twice as much. */
  #update(resource: Shortage, freeBytes: number, minBytes: number): void {
    const wasShort = this.#shortages.has(resource);
    const isShort = freeBytes < (wasShort ? 2 * minBytes : minBytes);
    if (isShort === wasShort) return;
    if (isShort) this.#shortages.add(resource);
    else this.#shortages.delete(resource);
    this.#options.onEvent({ type: isShort ? 'shortage' : 'shortageOver', resource, freeBytes });
  }
}

/** Returns the part of a memory limit that is for data. */
const availableOf = (limitBytes: number): number =>
  limitBytes - Math.min(MEMORY_LIMITS.reservedBytes, Math.round(MEMORY_LIMITS.mostReservedShare * limitBytes));
