import type { Index, MemberId } from '../../base/brand.ts';
import { messageOf } from '../../base/error-message.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { Entry, LogNeed, RaftNode, Ready } from '../../raft/types.ts';
import type { Wal } from '../../storage/wal/wal.ts';
import { pause } from '../clients/deadline.ts';
import type { MemberLimits } from '../config.ts';
import { FOLLOWER_LOG_LIMITS, MEMBER_LIMITS } from '../limits.ts';
import type { MemberEvent } from '../observer.ts';

export interface FollowerLogOptions {
  readonly clock: Clock;
  readonly raft: Pick<RaftNode, 'logNeeds' | 'release' | 'firstIndex' | 'termOf'>;
  readonly wal: Pick<Wal, 'read' | 'bytesBetween' | 'releaseTo'>;
  readonly limits: Pick<MemberLimits, 'followerLogBytes' | 'minFreeDiskBytes'>;
  readonly tickMs: number;
  /** Returns the size of the store's data. */
  readonly storeBytes: () => number;
  /** Returns the free space on the log's disk. */
  readonly freeBytes: () => Promise<number>;
  /** Reports whether a member is fenced. It then copies a peer's state, and needs the log that follows it. */
  readonly isFenced: (member: MemberId) => boolean;
  /** Asks a member for its applied index. */
  readonly appliedBy: (member: MemberId) => Promise<number>;
  readonly onEvent: (event: MemberEvent) => void;
  readonly onFailure: (error: unknown) => void;
}

/**
 * Keeps the compacted log on disk while a follower needs it, reads it for that follower, and deletes the rest. The
 * leader's memory therefore does not limit how long a transfer may take.
 */
export class FollowerLog {
  readonly #options: FollowerLogOptions;
  /** The index that each follower has last reported as applied. */
  readonly #applied = new Map<MemberId, number>();
  /** The followers that have yet to answer for it. */
  readonly #asked = new Set<MemberId>();
  #releasedTo = 0;
  #checking: Promise<void> | undefined;
  #deleting: Promise<void> = Promise.resolve();
  #stopped = false;

  constructor(options: FollowerLogOptions) {
    this.#options = options;
  }

  /** Releases what no follower needs or may keep. Called after each write to the backend, and at each tick. */
  check(): void {
    if (this.#stopped || this.#releasedTo >= this.#options.raft.firstIndex - 1) return;
    this.#checking ??= this.#check().finally(() => {
      this.#checking = undefined;
    });
  }

  /** Answers one of Raft's `logReads`. */
  async read({ to, from }: Ready['logReads'][number]): Promise<readonly Entry[] | undefined> {
    const { wal, raft, onEvent } = this.#options;
    if (!(await this.#hasCapacity(to, from))) return [];
    try {
      return await wal.read(from);
    } catch (error) {
      const isNeeded = !this.#stopped && raft.termOf((from - 1) as Index) !== undefined;
      if (isNeeded) onEvent({ type: 'catchUpAbandoned', peer: to, reason: messageOf(error) });
      return undefined;
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#checking;
    await this.#deleting;
  }

  /**
   * Reports whether the follower has applied enough to receive more, and pauses if not. A follower of 0.7.0
   * acknowledges entries however many of them wait in its memory.
   */
  async #hasCapacity(member: MemberId, from: Index): Promise<boolean> {
    const { wal, clock, appliedBy } = this.#options;
    const { unappliedBytes, unappliedPauseMs } = FOLLOWER_LOG_LIMITS;
    const waitingBytes = wal.bytesBetween(this.#applied.get(member) ?? 0, from - 1);
    // The question queues behind the entries in flight, so it is asked early enough to keep the link busy.
    if (waitingBytes > unappliedBytes / 4 && !this.#asked.has(member)) {
      this.#asked.add(member);
      void appliedBy(member)
        .then((index) => void this.#applied.set(member, index))
        .catch(() => undefined) // asked again with the next read
        .finally(() => this.#asked.delete(member));
    }
    if (waitingBytes <= unappliedBytes) return true;
    await pause(clock, unappliedPauseMs);
    return false;
  }

  async #check(): Promise<void> {
    const { raft, wal, freeBytes, onEvent, onFailure } = this.#options;
    const free = await freeBytes();
    if (this.#stopped) return;
    const compacted = (raft.firstIndex - 1) as Index;
    let upTo = compacted;
    const lost: { readonly need: LogNeed; readonly reason: string }[] = [];
    for (const need of raft.logNeeds()) {
      const reason = this.#whyNotKept(need, { keptBytes: wal.bytesBetween(need.after, compacted), freeBytes: free });
      if (reason === undefined) upTo = Math.min(upTo, need.after) as Index;
      else lost.push({ need, reason });
    }
    for (const { need, reason } of lost)
      if (need.after < upTo) onEvent({ type: 'catchUpAbandoned', peer: need.member, reason });
    if (upTo === compacted) this.#applied.clear();
    raft.release(upTo);
    if (upTo <= this.#releasedTo) return;
    this.#releasedTo = upTo;
    this.#deleting = wal.releaseTo(upTo).catch(onFailure);
  }

  /** Returns the reason to give up the log that a follower needs, if any. */
  #whyNotKept(need: LogNeed, disk: { readonly keptBytes: number; readonly freeBytes: number }): string | undefined {
    const { limits, tickMs, storeBytes, isFenced } = this.#options;
    const { transferSilenceMs, longestSilenceMs, leastTransferBytes, transferFactor } = FOLLOWER_LOG_LIMITS;
    const { keptBytes, freeBytes } = disk;
    const silentMs = need.silentTicks * tickMs;
    if (silentMs >= (need.phase === 'snapshot' ? transferSilenceMs : longestSilenceMs))
      return `it has not responded for ${Math.round(silentMs / 1000)} s`;
    if (freeBytes < 2 * limits.minFreeDiskBytes && keptBytes > MEMBER_LIMITS.compactLeastBytes)
      return `the log that it needs takes ${mib(keptBytes)}, and the leader's disk has only ${mib(freeBytes)} free. Enlarge that disk, or reduce the writes`;
    if (silentMs >= transferSilenceMs || (need.phase === 'log' && !isFenced(need.member))) {
      const isSmall = keptBytes <= Math.min(storeBytes(), limits.followerLogBytes);
      return isSmall ? undefined : `it lacks ${mib(keptBytes)} of the log, and gets a snapshot instead`;
    }
    // Over a link that is faster than the writes, the log grows by less than the size of the snapshot.
    if (keptBytes <= leastTransferBytes + transferFactor * Math.max(storeBytes(), need.snapshotBytes)) return undefined;
    return `it has fallen behind by ${mib(keptBytes)} of the log: its link or its disk is slower than the writes`;
  }
}

function mib(bytes: number): string {
  return `${Math.ceil(bytes / 2 ** 20)} MiB`;
}
