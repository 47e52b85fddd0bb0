import type { Random } from '../base/random.ts';
import type { Clock, Disk, Network, Passwords } from '../io/interfaces.ts';
import type { ProcessMemory } from '../io/memory-gauge.ts';
import type { BackendStore } from '../storage/backend/backend.ts';
import type { MemberObserver } from './observer.ts';

/** The I/O interfaces that a member needs. */
export interface MemberIo {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly network: Network;
  readonly backends: BackendStore;
  /** If unset, users with passwords cannot be created and clients cannot authenticate with a password. */
  readonly passwords?: Passwords;
  readonly observer?: MemberObserver;
  /** Returns the free bytes on the disk that holds `path`. If unset, a full disk is noticed only when a write fails. */
  readonly freeDiskBytes?: (path: string) => Promise<number | undefined>;
  /** The memory that this process may use. If unset, it is unlimited. */
  readonly memoryLimitBytes?: number;
  /** Returns the present limit. If unset, it does not change. */
  readonly readMemoryLimit?: () => number;
  /** If unset, the memory budget relies on its own counts. */
  readonly processMemory?: ProcessMemory;
  /**
   * Schedules `run` after the inputs that are already available have been processed, so that they share one Ready and
   * one log append. A real process uses `setImmediate`; the default is `queueMicrotask`.
   */
  readonly soon?: (run: () => void) => void;
  /** Hints that the member is idle and expects a message very soon, so that its thread may poll instead of sleeping. */
  readonly expectMessage?: () => void;
}

/** Returns the free space for a path, or Infinity if the system does not report it. */
export async function freeBytesAt(io: Pick<MemberIo, 'freeDiskBytes'>, path: string): Promise<number> {
  return (await io.freeDiskBytes?.(path).catch(() => undefined)) ?? Number.POSITIVE_INFINITY;
}
