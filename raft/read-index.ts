import type { Index, MemberId } from '../base/brand.ts';
import { MAX_READ_ROUNDS_IN_FLIGHT, MAX_WAITING_READS } from './limits.ts';

/**
 * A read that member `from` requested under `context`. `isInTerm` is set if a follower sent it in the leader's term.
 */
export interface PendingRead {
  readonly from: MemberId;
  readonly context: bigint;
  readonly isInTerm: boolean;
}

interface Round {
  readonly context: number;
  readonly index: Index;
  readonly reads: readonly PendingRead[];
}

/**
 * Tracks linearizable reads that need no log entry (Raft thesis §6.4). Reads accumulate until a round starts. A round
 * records the commit index and confirms leadership with a quorum, using heartbeats that carry a unique context. If a
 * context were reused, a response to an old round could confirm a new one after another leader had been elected.
 */
export class ReadRounds {
  #waiting: PendingRead[] = [];
  #rounds: Round[] = [];
  #lastContext = 0;

  /** Queues a read. Returns false if too many are waiting. */
  add(read: PendingRead): boolean {
    if (this.#waiting.length >= MAX_WAITING_READS) return false;
    this.#waiting.push(read);
    return true;
  }

  /** The newest round in flight, or 0. Heartbeats repeat it, and confirming it also confirms all older rounds. */
  get newestContext(): number {
    return this.#rounds.at(-1)?.context ?? 0;
  }

  /** The oldest round in flight, or 0. */
  get oldestContext(): number {
    return this.#rounds[0]?.context ?? 0;
  }

  /** Removes and returns the waiting reads that need no round. */
  take(needsNone: (read: PendingRead) => boolean): readonly PendingRead[] {
    if (this.#waiting.length === 0) return this.#waiting;
    const taken = this.#waiting.filter(needsNone);
    if (taken.length > 0) this.#waiting = this.#waiting.filter((read) => !needsNone(read));
    return taken;
  }

  /** Starts a round for all waiting reads at `commit`. Returns false if none wait or too many rounds are in flight. */
  start(commit: Index): boolean {
    if (this.#waiting.length === 0 || this.#rounds.length >= MAX_READ_ROUNDS_IN_FLIGHT) return false;
    this.#rounds.push({ context: ++this.#lastContext, index: commit, reads: this.#waiting });
    this.#waiting = [];
    return true;
  }

  /** Removes and returns the rounds up to `context`, which a quorum has confirmed. */
  confirm(context: number): readonly Round[] {
    const confirmed = this.#rounds.filter((round) => round.context <= context);
    if (confirmed.length > 0) this.#rounds = this.#rounds.slice(confirmed.length);
    return confirmed;
  }

  /** Removes and returns all reads. Called when the leader steps down. */
  drain(): readonly PendingRead[] {
    const reads = [...this.#rounds.flatMap((round) => round.reads), ...this.#waiting];
    this.#rounds = [];
    this.#waiting = [];
    return reads;
  }
}

/** The reads that a follower has forwarded to the leader. A read expires after one election timeout. */
export class ForwardedReads {
  readonly #timeoutTicks: number;
  #now = 0;
  /** The expiry tick of each context, oldest first. */
  readonly #deadlines = new Map<bigint, number>();

  constructor(timeoutTicks: number) {
    this.#timeoutTicks = timeoutTicks;
  }

  /** Registers a read. Returns false if too many are waiting. */
  add(context: bigint): boolean {
    if (this.#deadlines.size >= MAX_WAITING_READS) return false;
    this.#deadlines.set(context, this.#now + this.#timeoutTicks);
    return true;
  }

  /** Removes a read and reports whether it was waiting. */
  settle(context: bigint): boolean {
    return this.#deadlines.delete(context);
  }

  /** Advances time by one tick and returns the expired reads. */
  tick(): readonly bigint[] {
    this.#now++;
    const expired: bigint[] = [];
    for (const [context, deadline] of this.#deadlines) {
      if (deadline > this.#now) break;
      expired.push(context);
    }
    for (const context of expired) this.#deadlines.delete(context);
    return expired;
  }

  drain(): readonly bigint[] {
    const contexts = [...this.#deadlines.keys()];
    this.#deadlines.clear();
    return contexts;
  }
}
