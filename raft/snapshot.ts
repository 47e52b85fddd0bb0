import type { Index, MemberId, Term } from '../base/brand.ts';
import { MAX_SNAPSHOT_CHUNKS_IN_FLIGHT, MAX_SNAPSHOT_PATIENCE } from './limits.ts';
import type { Message, SnapshotMeta } from './types.ts';

export interface SnapshotChunk {
  readonly meta: SnapshotMeta;
  /** Bytes of the snapshot before this chunk. */
  readonly offset: number;
  readonly data: Uint8Array;
  readonly done: boolean;
  readonly compressed?: Uint8Array;
}

/** A leader's request to read part of a snapshot. */
export interface SnapshotRead {
  readonly meta: SnapshotMeta | undefined;
  readonly offset: number;
  readonly maxBytes: number;
}

/**
 * Sends a snapshot to one follower. Invariant: acked <= sent <= asked, and the window between `acked` and `asked` is
 * bounded. A timeout or a rejection rewinds to the follower's offset. If the snapshot becomes unusable, the transfer
 * restarts with the newest one.
 */
export class SnapshotSender {
  readonly #chunkBytes: number;
  readonly #timeoutTicks: number;
  #meta: SnapshotMeta | undefined;
  #acked = 0;
  #sent = 0;
  #asked = 0;
  #lastSent = false;
  #rewoundTo = -1;
  #pauseTicks = 0;
  #idleTicks = 0;
  /** The multiple of the timeout that applies. It grows, because repeated chunks would fill a slow link. */
  #patience = 1;

  /** After `timeoutTicks` without a response, the chunks in flight are considered lost. */
  constructor(options: { readonly chunkBytes: number; readonly timeoutTicks: number }) {
    this.#chunkBytes = options.chunkBytes;
    this.#timeoutTicks = options.timeoutTicks;
  }

  /** The snapshot being sent, once its first chunk has been read. */
  get meta(): SnapshotMeta | undefined {
    return this.#meta;
  }

  /** Returns the reads that fit in the window. Each is returned once. */
  takeReads(): readonly SnapshotRead[] {
    const reads: SnapshotRead[] = [];
    if (this.#pauseTicks > 0) return reads;
    const windowEnd = this.#acked + MAX_SNAPSHOT_CHUNKS_IN_FLIGHT * this.#chunkBytes;
    while (!this.#lastSent && this.#asked < windowEnd) {
      if (this.#meta === undefined && this.#asked > 0) break; // the first chunk identifies the snapshot
      reads.push({ meta: this.#meta, offset: this.#asked, maxBytes: this.#chunkBytes });
      this.#asked += this.#chunkBytes;
    }
    return reads;
  }

  /** Accepts a chunk that was read. Returns false if it is not the next to send, as happens after a rewind. */
  provide(chunk: SnapshotChunk): boolean {
    if (this.#lastSent || chunk.offset !== this.#sent) return false;
    if (this.#meta !== undefined && !sameSnapshot(this.#meta, chunk.meta)) return false;
    this.#meta = chunk.meta;
    this.#sent += chunk.data.length;
    // After a short read, the outstanding reads have the wrong offsets and must be requested again.
    if (chunk.done || chunk.data.length !== this.#chunkBytes) this.#asked = this.#sent;
    this.#lastSent = chunk.done;
    return true;
  }

  /** Called when the snapshot cannot be read. Restarts with the newest snapshot after a pause. */
  unavailable(): void {
    this.#restart();
    this.#pauseTicks = this.#timeoutTicks;
  }

  /**
   * Called when the log was compacted past this snapshot. Restarts with the newest, without a pause if sending had
   * begun.
   */
  outdated(): void {
    const hadBegun = this.#meta !== undefined;
    this.#restart();
    if (!hadBegun) this.#pauseTicks = this.#timeoutTicks;
  }

  /** Records that the follower has all bytes before `nextOffset`. */
  acknowledge(nextOffset: number): void {
    this.#idleTicks = 0; // also for a duplicate, behind which later chunks may be waiting
    if (nextOffset <= this.#acked) return;
    this.#acked = nextOffset;
    if (nextOffset > this.#sent) this.#sent = nextOffset; // the follower has more than a rewind assumed
    if (nextOffset > this.#asked) this.#asked = nextOffset;
    this.#rewoundTo = -1;
  }

  /**
   * Handles a rejection by rewinding to `nextOffset`. Offset 0 after the last chunk means that the snapshot failed
   * verification, so the transfer restarts with the newest snapshot.
   */
  refuse(nextOffset: number): void {
    if (nextOffset === 0 && this.#lastSent) {
      this.#restart();
      this.#pauseTicks = this.#timeoutTicks; // repeated failures must not saturate the network
      return;
    }
    // Every chunk after a lost one is rejected. Rewind only for the first rejection.
    if (nextOffset === this.#rewoundTo || nextOffset > this.#sent) return;
    this.#rewindTo(nextOffset);
    this.#rewoundTo = nextOffset;
  }

  tick(): void {
    if (this.#pauseTicks > 0) {
      this.#pauseTicks--;
      return;
    }
    // Time spent waiting for the driver to read the snapshot is not idle time. A follower that has all chunks does not
    // respond until it has installed them, however long that takes.
    const isBeingRead = this.#asked > this.#sent;
    if (isBeingRead || ++this.#idleTicks < this.#patience * this.#timeoutTicks) return;
    this.#patience = Math.min(2 * this.#patience, MAX_SNAPSHOT_PATIENCE);
    this.#rewindTo(this.#acked);
  }

  #rewindTo(offset: number): void {
    this.#acked = this.#sent = this.#asked = offset;
    this.#lastSent = false;
    this.#idleTicks = 0;
    this.#rewoundTo = -1;
  }

  #restart(): void {
    this.#meta = undefined;
    this.#rewindTo(0);
  }
}

/** The result of receiving a chunk. */
export interface ReceivedChunk {
  /** The chunk to append to the incoming snapshot; undefined for a duplicate or a gap. */
  readonly chunk: SnapshotChunk | undefined;
  readonly nextOffset: number;
  /** Whether an earlier chunk is missing, so that the leader must resend from `nextOffset`. */
  readonly rejected: boolean;
}

/**
 * Receives the snapshot that one leader sends in one term. Another leader's snapshot at the same index may have
 * different bytes, so a leader change restarts the transfer, while the same leader may resume it. A running member must
 * therefore always return the same bytes for snapshotReads of the same index and term.
 */
export class SnapshotReceiver {
  #from: MemberId;
  #term: Term;
  #meta: SnapshotMeta;
  #nextOffset = 0;
  #isComplete = false;

  constructor(message: Extract<Message, { type: 'snapshot-chunk' }>) {
    this.#from = message.from;
    this.#term = message.term;
    this.#meta = message.meta;
  }

  get from(): MemberId {
    return this.#from;
  }

  get meta(): SnapshotMeta {
    return this.#meta;
  }

  /** Whether all chunks have arrived. Duplicates are ignored while the driver verifies the snapshot. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Reports whether this receiver is for the given leader, term and snapshot. */
  isOf(leader: MemberId, term: Term, meta: { readonly index: Index; readonly term: Term }): boolean {
    return leader === this.#from && term === this.#term && sameSnapshot(meta, this.#meta);
  }

  /** Reports whether `message` belongs to this transfer. */
  continues(message: Extract<Message, { type: 'snapshot-chunk' }>): boolean {
    return message.from === this.#from && message.term === this.#term && sameSnapshot(message.meta, this.#meta);
  }

  receive({ meta, offset, data, done }: SnapshotChunk): ReceivedChunk {
    if (offset !== this.#nextOffset) {
      const gap = offset > this.#nextOffset;
      return { chunk: undefined, nextOffset: this.#nextOffset, rejected: gap };
    }
    this.#nextOffset += data.length;
    this.#isComplete = done;
    const chunk: SnapshotChunk = { meta, offset, data, done };
    return { chunk, nextOffset: this.#nextOffset, rejected: false };
  }
}

function sameSnapshot(
  a: { readonly index: Index; readonly term: Term },
  b: { readonly index: Index; readonly term: Term },
): boolean {
  return a.index === b.index && a.term === b.term;
}
