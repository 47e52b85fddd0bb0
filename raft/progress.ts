import type { Index } from '../base/brand.ts';
import type { SnapshotSender } from './snapshot.ts';
import type { Entry } from './types.ts';

/** The appends in flight to one follower, oldest first, in a ring limited by message count and bytes. */
export class Inflights {
  readonly #maxMessages: number;
  readonly #maxBytes: number;
  readonly #lasts: Index[] = [];
  readonly #sizes: number[] = [];
  #head = 0;
  #count = 0;
  #bytes = 0;

  constructor(maxMessages: number, maxBytes: number) {
    this.#maxMessages = maxMessages;
    this.#maxBytes = maxBytes;
  }

  get count(): number {
    return this.#count;
  }

  get full(): boolean {
    return this.#count >= this.#maxMessages || this.#bytes >= this.#maxBytes;
  }

  /** Records a sent message whose last entry is `last`. */
  add(last: Index, bytes: number): void {
    // The ring grows on demand, so that idle followers cost nothing.
    const slot = (this.#head + this.#count) % this.#maxMessages;
    this.#lasts[slot] = last;
    this.#sizes[slot] = bytes;
    this.#count++;
    this.#bytes += bytes;
  }

  /** Frees the messages that are acknowledged up to `index`. */
  freeUpTo(index: Index): void {
    while (this.#count > 0 && (this.#lasts[this.#head] as Index) <= index) {
      this.#bytes -= this.#sizes[this.#head] as number;
      this.#head = (this.#head + 1) % this.#maxMessages;
      this.#count--;
    }
  }

  reset(): void {
    this.#head = this.#count = this.#bytes = 0;
  }
}

/**
 * A member's replication progress, as tracked by the leader. In `probe`, one append is sent at a time until the logs
 * are known to match. In `replicate`, appends are pipelined and `next` runs ahead of `match`. In `snapshot`, only
 * snapshot chunks are sent. Invariant: match < next.
 */
export class Progress {
  match = 0 as Index;
  next: Index;
  state: 'probe' | 'replicate' | 'snapshot' = 'probe';
  learner: boolean;
  /** Whether the member has responded since the last quorum check. */
  recentActive: boolean;
  /** Ticks since its last response. */
  silentTicks = 0;
  /** Whether a probe is in flight. Cleared by its response or, in case it was lost, by a heartbeat response. */
  probeSent = false;
  /** Whether an append must be sent, even an empty one, to detect lost messages. */
  nudged = false;
  /** The commit index that the last append carried. */
  sentCommit = 0 as Index;
  /** The newest read round that this member has confirmed. */
  readRound = 0;
  /** Whether the member was in the quorum that won the last read race, and so receives subsequent read rounds. */
  readsFirst = false;
  sender: SnapshotSender | undefined;
  /** Whether the member is catching up after a snapshot. More log is retained for it, to avoid a second snapshot. */
  followsSnapshot = false;
  /** The bytes of its last snapshot that the member has acknowledged. */
  snapshotBytes = 0;
  /** Whether entries that the member may need were released. Nothing is retained for it until it responds. */
  isLeftBehind = false;
  /** Compacted entries that the driver has read for the member, and that are not sent yet. */
  loaded: readonly Entry[] = [];
  /** Whether the driver is reading more of them. */
  isLoading = false;
  readonly inflights: Inflights;

  constructor(
    next: Index,
    options: {
      readonly learner: boolean;
      readonly recentActive: boolean;
      readonly maxInflightMessages: number;
      readonly maxInflightBytes: number;
    },
  ) {
    this.next = next;
    this.learner = options.learner;
    this.recentActive = options.recentActive;
    this.inflights = new Inflights(options.maxInflightMessages, options.maxInflightBytes);
  }

  /** Enters `probe` from the last known match. After a snapshot, its index counts as sent but not as matched. */
  becomeProbe(sentUpTo: Index = this.match): void {
    this.#enter('probe');
    this.next = (Math.max(this.match, sentUpTo) + 1) as Index;
    this.sentCommit = Math.min(this.sentCommit, this.next - 1) as Index;
  }

  becomeReplicate(): void {
    this.#enter('replicate');
    this.next = (this.match + 1) as Index;
  }

  becomeSnapshot(sender: SnapshotSender): void {
    this.#enter('snapshot');
    this.sender = sender;
    this.followsSnapshot = true;
  }

  /** Records that the member's log matches up to `index`. Returns false if that was already known. */
  advanceTo(index: Index): boolean {
    if (index <= this.match) return false;
    this.match = index;
    if (this.next <= index) this.next = (index + 1) as Index;
    return true;
  }

  /**
   * Handles the rejection of the append that followed index `refused`; the logs may match up to `hint`. Returns false
   * if the rejection is stale because later appends have superseded it.
   */
  backtrack(refused: Index, hint: Index): boolean {
    if (this.state === 'replicate') {
      if (refused <= this.match) return false;
      this.next = (this.match + 1) as Index;
      return true;
    }
    if (this.state === 'snapshot' || refused !== this.next - 1) return false;
    this.next = Math.max(Math.min(refused, hint + 1), this.match + 1) as Index;
    this.probeSent = false;
    return true;
  }

  #enter(state: 'probe' | 'replicate' | 'snapshot'): void {
    this.state = state;
    this.probeSent = false;
    this.nudged = false;
    this.sender = undefined;
    this.loaded = [];
    this.inflights.reset();
  }
}
