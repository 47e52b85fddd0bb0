import type { MemoryBudget } from '../../io/memory-budget.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { indexBytesOf } from '../../storage/machine/memory-size.ts';
import { MEMBER_LIMITS, MEMORY_LIMITS } from '../limits.ts';
import { secondIndexBytes } from '../memory-shares.ts';
import type { MemberEvent, MemoryCause, Shortage } from '../observer.ts';

export interface ShortageWatchOptions {
  readonly minFreeDiskBytes: number;
  /** Returns the free disk space, or undefined if the system does not report it. */
  readonly freeDiskBytes: () => Promise<number | undefined>;
  readonly budget: MemoryBudget;
  readonly machine: () => Pick<Machine, 'size' | 'memory'>;
  /** Returns the memory that the member holds besides its machine. */
  readonly otherBytes: () => number;
  readonly onEvent: (event: MemberEvent) => void;
}

const ADVICE = {
  keys: 'delete keys and then compact, or raise the memory limit',
  history: 'compact the history (etcdctl compact REVISION), and set or shorten --auto-compaction-retention',
  leases: 'revoke leases, or restart with a higher memory limit',
  auth: 'delete users, roles or permissions, or restart with a higher memory limit',
  connections: 'close connections and watchers, or raise the memory limit',
} as const satisfies Record<MemoryCause, string>;

/** Measures whether this member is running out of disk space or memory. `SpaceGuard` decides what follows. */
export class ShortageWatch {
  readonly #options: ShortageWatchOptions;
  readonly #short = new Set<Shortage>();
  #isMemoryLow = false;
  #nextWarningMs = 0;
  #freeMemoryBytes = 0;
  /** The bytes of entries after which the disk is measured again. */
  #diskAllowanceBytes = Number.POSITIVE_INFINITY;

  constructor(options: ShortageWatchOptions) {
    this.#options = options;
  }

  /** The result of the last measurement. */
  get shortage(): Shortage | undefined {
    const [first] = this.#short;
    return first;
  }

  get isMemoryLow(): boolean {
    return this.#isMemoryLow;
  }

  /** Whether so much memory is free that writes cannot fill it between two ticks. */
  get isMemoryAmple(): boolean {
    return this.#freeMemoryBytes > MEMORY_LIMITS.ampleBytes && !this.#isMemoryLow;
  }

  get isMemoryShort(): boolean {
    return this.#short.has('memory');
  }

  /** The live data at which memory becomes short, if further keys are like the present ones. Infinite without a limit. */
  get dataLimitBytes(): number {
    const { budget, machine } = this.#options;
    const { liveBytes } = machine().size();
    const memory = machine().memory();
    const keyBytes = memory.keys + secondIndexBytes(memory, liveBytes);
    const limitBytes = liveBytes === 0 ? Number.POSITIVE_INFINITY : (liveBytes * budget.plan.stateBytes) / keyBytes;
    return Math.max(1, Math.floor(limitBytes));
  }

  async measureDisk(): Promise<void> {
    const { freeDiskBytes, minFreeDiskBytes } = this.#options;
    const freeBytes = (await freeDiskBytes().catch(() => undefined)) ?? Number.POSITIVE_INFINITY;
    this.#diskAllowanceBytes = Math.max(0, freeBytes - minFreeDiskBytes) / MEMBER_LIMITS.diskBytesPerEntryByte;
    this.#update('disk space', { freeBytes, minBytes: minFreeDiskBytes });
  }

  /** Counts the bytes of an applied entry, and reports whether they may have caused a shortage of disk space. */
  wrote(entryBytes: number): boolean {
    this.#diskAllowanceBytes -= entryBytes;
    return this.#diskAllowanceBytes < 0 && !this.#short.has('disk space');
  }

  /** Reports the member's memory to the budget, and checks it. It takes constant time. */
  measureMemory(nowMs: number): void {
    const { budget, machine, otherBytes } = this.#options;
    const { limitBytes, stateBytes, callBytes } = budget.plan;
    this.#freeMemoryBytes = limitBytes;
    if (!Number.isFinite(limitBytes)) return;
    const memory = machine().memory();
    const { history, leases, auth } = memory;
    budget.setMemberBytes(indexBytesOf(memory) + memory.values + memory.spare + otherBytes());
    // Connections may use half of the memory that is reserved for calls. Unlike calls, they do not release it soon, so
    // anything above that half counts as state, and leaves less for keys.
    const connections = Math.max(0, budget.used.connections - Math.round(callBytes / 2));
    const keys = memory.keys + secondIndexBytes(memory, machine().size().liveBytes);
    // Leases and users are on the heap, whose limit does not follow a raised memory limit.
    const heapPart = (MEMORY_LIMITS.leaseHeapShare * (leases + auth)) / budget.heapBytes;
    this.#checkMemory(nowMs, {
      neededBytes: Math.max(keys + history + leases + auth + connections, Math.round(heapPart * stateBytes)),
      availableBytes: Math.round(stateBytes / (1 - MEMORY_LIMITS.shortShare)),
      cause: causeOf({ keys, history, leases, auth, connections }),
    });
  }

  /** Warns if memory is low, and begins or ends its shortage. */
  #checkMemory(
    nowMs: number,
    use: { readonly neededBytes: number; readonly availableBytes: number; readonly cause: MemoryCause },
  ): void {
    const { lowShare, shortShare, repeatMs } = MEMORY_LIMITS;
    const { neededBytes, availableBytes, cause } = use;
    const freeBytes = availableBytes - neededBytes;
    this.#freeMemoryBytes = freeBytes;
    this.#isMemoryLow = freeBytes < lowShare * availableBytes;
    if (this.#isMemoryLow && nowMs >= this.#nextWarningMs) {
      this.#nextWarningMs = nowMs + repeatMs;
      this.#options.onEvent({ type: 'memoryLow', ...use, advice: ADVICE[cause] });
    }
    this.#update('memory', { freeBytes, minBytes: shortShare * availableBytes }, cause);
  }

  /**
   * Begins or ends the shortage of a resource, and reports the change. It begins when less than `minBytes` is free, and
   * ends when twice as much is.
   */
  #update(
    resource: Shortage,
    { freeBytes, minBytes }: { readonly freeBytes: number; readonly minBytes: number },
    cause?: MemoryCause,
  ): void {
    const wasShort = this.#short.has(resource);
    const isShort = freeBytes < (wasShort ? 2 * minBytes : minBytes);
    if (isShort === wasShort) return;
    if (isShort) {
      this.#short.add(resource);
      this.#options.onEvent({ type: 'shortage', resource, freeBytes, ...(cause && { cause, advice: ADVICE[cause] }) });
      return;
    }
    this.#short.delete(resource);
    this.#options.onEvent({ type: 'shortageOver', resource, freeBytes });
  }
}

/** Returns the largest part besides the live keys, which users want to keep, unless it is too small to matter. */
function causeOf(parts: Record<MemoryCause, number>): MemoryCause {
  let cause: keyof typeof parts = 'history';
  for (const other of ['leases', 'auth', 'connections'] as const) if (parts[other] > parts[cause]) cause = other;
  return parts[cause] > MEMORY_LIMITS.shortShare * parts.keys ? cause : 'keys';
}
