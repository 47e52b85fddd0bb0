import type { Index } from '../../base/brand.ts';
import type { RaftNode } from '../../raft/types.ts';
import type { Wal } from '../../storage/wal/wal.ts';
import type { Replica } from '../apply/replica.ts';
import type { MemberLimits } from '../config.ts';
import { MEMBER_LIMITS } from '../limits.ts';

export interface LogCompactorOptions {
  readonly raft: RaftNode;
  readonly wal: Wal;
  readonly replica: Replica;
  readonly limits: MemberLimits;
  /** Returns the part of the memory limit for the log between two compactions. */
  readonly logBytes: () => number;
  readonly onCompacted: (index: Index) => void;
  readonly onFailure: (error: unknown) => void;
}

/**
 * Compacts the log once the backend has synced the effects of its oldest entries. Some entries stay in memory for
 * slightly lagging followers. `FollowerLog` decides how long the others stay on disk.
 */
export class LogCompactor {
  readonly #options: LogCompactorOptions;
  #compactedTo: Index;
  #bytesSince = 0;
  #busy: Promise<void> | undefined;
  #stopped = false;

  constructor(options: LogCompactorOptions) {
    this.#options = options;
    this.#compactedTo = options.replica.writer.writtenIndex;
  }

  /** Records that an entry was applied. */
  applied(entryBytes: number): void {
    this.#bytesSince += entryBytes;
  }

  /** Records that a snapshot replaced the log up to `index`. */
  installed(index: Index): void {
    this.#compactedTo = index;
    this.#bytesSince = 0;
  }

  /** Compacts if enough has been written since the last time. */
  check(): void {
    const { replica, limits } = this.#options;
    const entries = replica.writer.writtenIndex - this.#compactedTo;
    if (this.#busy !== undefined || this.#stopped) return;
    if (entries < limits.compactEveryEntries && (this.#bytesSince < this.#mostBytes || entries === 0)) return;
    this.#busy = this.#compact().finally(() => {
      this.#busy = undefined;
    });
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#busy;
  }

  /** The number of bytes after which the log is compacted. */
  get #mostBytes(): number {
    const { compactEveryBytes } = this.#options.limits;
    const { compactEveryShare, compactLeastBytes } = MEMBER_LIMITS;
    const { liveBytes } = this.#options.replica.machine.size();
    return Math.min(
      compactEveryBytes,
      this.#options.logBytes(),
      Math.max(compactLeastBytes, liveBytes * compactEveryShare),
    );
  }

  async #compact(): Promise<void> {
    const { raft, wal, replica, onCompacted, onFailure } = this.#options;
    try {
      const written = replica.writer.writtenIndex;
      const kept = this.#catchUpEntries(written - this.#compactedTo);
      this.#compactedTo = written;
      this.#bytesSince = 0;
      await replica.writer.sync();
      const index = (written - kept) as Index;
      const term = index >= raft.firstIndex ? raft.termOf(index) : undefined;
      if (term === undefined || this.#stopped) return;
      const snapshot = { index, term, conf: replica.machine.conf() };
      await wal.append({ hardState: undefined, entries: [], snapshot }, { sync: true });
      if (this.#stopped) return;
      raft.compact(index);
      onCompacted(index);
    } catch (error) {
      if (!this.#stopped) onFailure(error);
    }
  }

  /**
   * Returns the number of entries to retain. `newEntries`, the count since the last compaction, gives their average
   * size.
   */
  #catchUpEntries(newEntries: number): number {
    const { catchUpEntries } = this.#options.limits;
    const entryBytes = this.#bytesSince / Math.max(1, newEntries);
    return Math.min(
      catchUpEntries,
      Math.floor((this.#mostBytes * MEMBER_LIMITS.catchUpShare) / Math.max(1, entryBytes)),
    );
  }
}
