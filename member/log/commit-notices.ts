import type { Index, MemberId } from '../../base/brand.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { Message } from '../../raft/types.ts';
import { MEMBER_LIMITS } from '../limits.ts';

type Append = Extract<Message, { type: 'append' }>;

export interface CommitNoticesOptions {
  readonly clock: Clock;
  readonly send: (messages: readonly Message[]) => void;
}

/**
 * Delays appends that carry only a commit index, because under load the next entries soon carry it too. A write then
 * costs one round of messages instead of two. A follower with a client waiting for the commit (it proposed the entry or
 * has a read) is notified immediately, and the others after `commitNoticeMs`. Once entries have replaced a notice, more
 * are likely to follow, so the delay is `busyCommitNoticeMs` until a notice has waited for that long in vain.
 */
export class CommitNotices {
  readonly #options: CommitNoticesOptions;
  readonly #held = new Map<MemberId, Held>();
  /** For each follower, the range of indexes that its clients are waiting for and that it has not seen committed. */
  readonly #awaited = new Map<MemberId, { readonly first: number; readonly last: number }>();
  #cancelTimer: (() => void) | undefined;
  #delayMs: number = MEMBER_LIMITS.commitNoticeMs;

  constructor(options: CommitNoticesOptions) {
    this.#options = options;
  }

  /** Records that a client at `member` is waiting for `index` to commit. */
  awaits(member: MemberId, index: Index): void {
    this.#awaited.set(member, { first: this.#awaited.get(member)?.first ?? index, last: index });
  }

  /** Sends Raft's messages in order, possibly delaying commit notices. */
  send(messages: readonly Message[]): void {
    if (messages.length === 0) return;
    this.#options.send(messages.some(concerns) ? this.#sorted(messages) : messages);
  }

  stop(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#held.clear();
    this.#awaited.clear();
  }

  #sorted(messages: readonly Message[]): readonly Message[] {
    const sent: Message[] = [];
    for (const message of messages) {
      const { to } = message;
      if (message.type === 'append') {
        const before = this.#held.get(to);
        this.#held.delete(to); // this append's commit index is at least as high
        if (before !== undefined && message.entries.length > 0) this.#delayMs = MEMBER_LIMITS.busyCommitNoticeMs;
        if (message.quiet && !this.#isAwaited(message)) this.#hold(message, before);
        else {
          sent.push(message);
          this.#markNotified(message);
        }
        continue;
      }
      const held = message.type === 'read-index-response' ? this.#held.get(to) : undefined;
      if (held !== undefined) {
        this.#held.delete(to);
        sent.push(held.message);
      }
      sent.push(message);
    }
    return sent;
  }

  #isAwaited({ to, commit }: Append): boolean {
    return (this.#awaited.get(to)?.first ?? Number.POSITIVE_INFINITY) <= commit;
  }

  #markNotified({ to, commit }: Append): void {
    const awaited = this.#awaited.get(to);
    if (awaited === undefined || awaited.first > commit) return;
    if (awaited.last <= commit) this.#awaited.delete(to);
    else this.#awaited.set(to, { first: commit + 1, last: awaited.last });
  }

  #hold(message: Append, before: Held | undefined): void {
    const dueMs = before?.dueMs ?? this.#options.clock.nowMs() + this.#delayMs;
    this.#held.set(message.to, { message, dueMs });
    this.#cancelTimer ??= this.#options.clock.after(this.#delayMs, () => this.#sendDue());
  }

  /**
   * Sends the notices that are due. The timer may have been set for a notice that entries have since replaced, so a
   * newer one keeps waiting unless it is due within the timer's resolution.
   */
  #sendDue(): void {
    this.#cancelTimer = undefined;
    const nowMs = this.#options.clock.nowMs();
    const due: Append[] = [];
    let nextDueMs = Number.POSITIVE_INFINITY;
    for (const [to, { message, dueMs }] of this.#held) {
      if (dueMs > nowMs + MEMBER_LIMITS.commitNoticeMs / 2) nextDueMs = Math.min(nextDueMs, dueMs);
      else {
        this.#held.delete(to);
        due.push(message);
      }
    }
    if (this.#held.size > 0) this.#cancelTimer = this.#options.clock.after(nextDueMs - nowMs, () => this.#sendDue());
    if (due.length === 0) return;
    this.#delayMs = MEMBER_LIMITS.commitNoticeMs;
    this.#options.send(due);
  }
}

/** A delayed notice. It keeps the due time of the first notice that it replaced. */
interface Held {
  readonly message: Append;
  readonly dueMs: number;
}

function concerns({ type }: Message): boolean {
  return type === 'append' || type === 'read-index-response';
}
