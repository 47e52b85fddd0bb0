import type { MemoryBudget } from '../../io/memory-budget.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { indexBytesOf } from '../../storage/machine/memory-size.ts';
import { MEMBER_LIMITS, MEMORY_LIMITS } from '../limits.ts';
import { secondIndexBytes } from '../memory-shares.ts';
import type { MemberEvent, MemoryCause, Shortage } from '../observer.ts';
import type { OlderMembers } from './older-members.ts';

export interface ShortageWatchOptions {
  readonly minFreeDiskBytes: number;
  /** Returns the free disk space, or undefined if the system does not report it. */
  readonly freeDiskBytes: () => Promise<number | undefined>;
  readonly budget: MemoryBudget;
  readonly machine: () => Pick<Machine, 'size' | 'memory'>;
  /** Returns the memory that the member holds besides its machine. */
  readonly otherBytes: () => number;
  readonly versions: Pick<OlderMembers, 'use' | 'dataLimitBytes'>;
  readonly onEvent: (event: MemberEvent) => void;
}

/** The disk, the memory of the state, or the memory that a member of 0.6.0 would need. */
type Meter = 'disk' | 'state' | 'upgrade';

const ADVICE = {
  keys: 'delete keys and then compact, or raise the memory limit',
  history: 'compact the history (etcdctl compact REVISION), and set or shorten --auto-compaction-retention',
  leases: 'revoke leases, or raise the memory limit',
  auth: 'delete users, roles or permissions, or raise the memory limit',
  connections: 'close connections and watchers, or raise the memory limit',
  upgrade: 'upgrade, start or remove the members that may run 0.6.0 or earlier, which keep all values in memory',
} as const satisfies Record<MemoryCause, string>;

/** Measures whether this member is running out of disk space or memory. `SpaceGuard` decides what follows. */
export class ShortageWatch {
  readonly #options: ShortageWatchOptions;
  readonly #short = new Set<Meter>();
  #isMemoryLow = false;
  #nextWarningMs = 0;
  #leastFreeBytes = 0;
  /** The bytes of entries after which the disk is measured again. */
  #diskAllowanceBytes = Number.POSITIVE_INFINITY;

  constructor(options: ShortageWatchOptions) {
    this.#options = options;
  }

  /** The result of the last measurement. */
  get shortage(): Shortage | undefined {
    const [first] = this.#short;
    return first && resourceOf(first);
  }

  get isMemoryLow(): boolean {
    return this.#isMemoryLow;
  }

  /** Whether so much memory is free that writes cannot fill it between two ticks. */
  get isMemoryAmple(): boolean {
    return this.#leastFreeBytes > MEMORY_LIMITS.ampleBytes && !this.#isMemoryLow;
  }

  get isMemoryShort(): boolean {
    return this.#short.size > (this.#short.has('disk') ? 1 : 0);
  }

  /** The live data at which memory becomes short, if further keys are like the present ones. Infinite without a limit. */
  get dataLimitBytes(): number {
    const { budget, machine, versions } = this.#options;
    const { liveBytes } = machine().size();
    const memory = machine().memory();
    const keyBytes = memory.keys + secondIndexBytes(memory, liveBytes);
    const ownBytes = liveBytes === 0 ? Number.POSITIVE_INFINITY : (liveBytes * budget.plan.stateBytes) / keyBytes;
    return Math.max(1, Math.floor(Math.min(ownBytes, versions.dataLimitBytes)));
  }

  async measureDisk(): Promise<void> {
    const { freeDiskBytes, minFreeDiskBytes } = this.#options;
    const freeBytes = (await freeDiskBytes().catch(() => undefined)) ?? Number.POSITIVE_INFINITY;
    this.#diskAllowanceBytes = Math.max(0, freeBytes - minFreeDiskBytes) / MEMBER_LIMITS.diskBytesPerEntryByte;
    this.#update('disk', { freeBytes, minBytes: minFreeDiskBytes });
  }

  /** Counts the bytes of an applied entry, and reports whether they may have caused a shortage of disk space. */
  wrote(entryBytes: number): boolean {
    this.#diskAllowanceBytes -= entryBytes;
    return this.#diskAllowanceBytes < 0 && !this.#short.has('disk');
  }

  /** Reports the member's memory to the budget, and checks it. It takes constant time. */
  measureMemory(nowMs: number): void {
    const { budget, machine, otherBytes, versions } = this.#options;
    const { limitBytes, stateBytes, callBytes } = budget.plan;
    this.#leastFreeBytes = limitBytes;
    if (!Number.isFinite(limitBytes)) return;
    const memory = machine().memory();
    const { history, leases, auth } = memory;
    budget.setMemberBytes(indexBytesOf(memory) + memory.values + memory.spare + otherBytes());
    // Connections may use half of the memory that is reserved for calls. Unlike calls, they do not release it soon, so
    // anything above that half counts as state, and leaves less for keys.
    const connections = Math.max(0, budget.used.connections - Math.round(callBytes / 2));
    const keys = memory.keys + secondIndexBytes(memory, machine().size().liveBytes);
    const isStateLow = this.#check('state', nowMs, {
      neededBytes: keys + history + leases + auth + connections,
      availableBytes: Math.round(stateBytes / (1 - MEMORY_LIMITS.shortShare)),
      cause: causeOf({ keys, history, leases, auth, connections }),
    });
    this.#isMemoryLow = this.#check('upgrade', nowMs, { ...versions.use, cause: 'upgrade' }) || isStateLow;
  }

  /** Warns if the memory of a meter is low, and reports whether it is. */
  #check(
    meter: Meter,
    nowMs: number,
    use: { readonly neededBytes: number; readonly availableBytes: number; readonly cause: MemoryCause },
  ): boolean {
    const { lowShare, shortShare, repeatMs } = MEMORY_LIMITS;
    const { neededBytes, availableBytes, cause } = use;
    const freeBytes = availableBytes - neededBytes;
    this.#leastFreeBytes = Math.min(this.#leastFreeBytes, freeBytes);
    const isLow = freeBytes < lowShare * availableBytes;
    if (isLow && nowMs >= this.#nextWarningMs) {
      this.#nextWarningMs = nowMs + repeatMs;
      this.#options.onEvent({ type: 'memoryLow', ...use, advice: ADVICE[cause] });
    }
    this.#update(meter, { freeBytes, minBytes: shortShare * availableBytes }, cause);
    return isLow;
  }

  /**
   * Begins or ends the shortage of a meter, and reports the change. It begins when less than `minBytes` is free, and
   * ends when twice as much is.
   */
  #update(
    meter: Meter,
    { freeBytes, minBytes }: { readonly freeBytes: number; readonly minBytes: number },
    cause?: MemoryCause,
  ): void {
    const wasShort = this.#short.has(meter);
    const isShort = freeBytes < (wasShort ? 2 * minBytes : minBytes);
    if (isShort === wasShort) return;
    const resource = resourceOf(meter);
    if (isShort) {
      this.#short.add(meter);
      this.#options.onEvent({ type: 'shortage', resource, freeBytes, ...(cause && { cause, advice: ADVICE[cause] }) });
      return;
    }
    this.#short.delete(meter);
    if (meter === 'disk' || !this.isMemoryShort) this.#options.onEvent({ type: 'shortageOver', resource, freeBytes });
  }
}

const resourceOf = (meter: Meter): Shortage => (meter === 'disk' ? 'disk space' : 'memory');

/** Returns the largest part besides the live keys, which users want to keep, unless it is too small to matter. */
function causeOf(parts: Record<Exclude<MemoryCause, 'upgrade'>, number>): MemoryCause {
  let cause: keyof typeof parts = 'history';
  for (const other of ['leases', 'auth', 'connections'] as const) if (parts[other] > parts[cause]) cause = other;
  return parts[cause] > MEMORY_LIMITS.shortShare * parts.keys ? cause : 'keys';
}
