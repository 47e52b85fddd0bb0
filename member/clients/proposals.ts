import type { Index, MemberId, Term } from '../../base/brand.ts';
import { NO_MEMBER } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import { type CommandOptions, encodeLogCommand } from '../../proto/command.ts';
import { type CommandBody, costOf } from '../../proto/command-rules.ts';
import type { Applied } from '../../storage/machine/machine.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { NotSentError } from '../peers/calls.ts';
import type { Deadline } from './deadline.ts';
import { Expiry } from './expiry.ts';
import { Pending, PendingCommands, type ProposalData } from './pending.ts';

/** The log position at which a leader appended a proposal. */
export interface Position {
  readonly index: Index;
  readonly term: Term;
}

export interface ProposalsOptions {
  readonly clock: Clock;
  readonly maxPending: number;
  /** Maximum committed but unapplied entries. Above it, proposals fail. */
  readonly maxApplyGap: number;
  /** Maximum size of an encoded command. */
  readonly maxRequestBytes: number;
  /** The quota that this member's commands carry; 0 means unlimited. */
  readonly quotaBytes: number;
  /** The first command id. Different members, and different runs of one member, must not share any. */
  readonly firstId: bigint;
  readonly clusterFormat: () => number;
  readonly leader: () => { readonly id: MemberId; readonly electedMs: number };
  /** Returns the term in which `leader` leads. */
  readonly term: () => Term;
  readonly isSelf: (member: MemberId) => boolean;
  readonly connectedSinceMs: (member: MemberId) => number | undefined;
  /** Returns the number of committed entries waiting to be applied. */
  readonly applyGap: () => number;
  /** Appends on the leader. Returns undefined if the proposal was dropped. */
  readonly append: (proposal: ProposalData) => Position | undefined;
  /**
   * Forwards proposals to the leader. An undefined position means that the proposal was definitely dropped.
   * Errors: NotSentError if the leader definitely received none.
   */
  readonly forward: (
    leader: MemberId,
    proposals: readonly ProposalData[],
    options: { readonly term: Term; readonly timeoutMs: number },
  ) => Promise<readonly (Position | undefined)[]>;
  /** Called when client commands are forwarded to the leader. */
  readonly onAsking: () => void;
  /** Schedules `run` after the inputs that are already available have been processed. */
  readonly soon: (run: () => void) => void;
}

/** Options for proposing a command. */
export interface ProposeOptions extends CommandOptions {
  /** Builds the data of a conf entry, with the command as its context. */
  readonly wrap?: (command: Uint8Array) => Uint8Array;
}

/**
 * Tracks the commands of this member's clients until they are applied. A command is proposed again only if it
 * definitely cannot commit: it was never sent, the leader rejected it, another entry was committed at its index, or an
 * entry of a later term was committed first. A command is therefore applied at most once, and a leader change costs
 * clients a delay rather than an error.
 */
export class Proposals {
  readonly #options: ProposalsOptions;
  readonly #pending: PendingCommands;
  readonly #expiry: Expiry<Pending>;
  #cancelRetry: (() => void) | undefined;
  /** Commands to be forwarded to the leader in the next batch. */
  #outgoing: Pending[] = [];
  #failedCount = 0;
  #appliedTerm = 0 as Term;
  /** Keeps the hidden class alive; see contributing/decisions/hidden-classes.md. */
  latest: Pending | undefined;

  constructor(options: ProposalsOptions) {
    this.#options = options;
    this.#pending = new PendingCommands(options.firstId);
    this.#expiry = new Expiry({
      clock: options.clock,
      waits: () => this.#pending.values(),
      expire: (pending) => this.#fail(pending, this.#late(pending)),
    });
  }

  get stats(): { readonly pending: number; readonly failed: number } {
    return { pending: this.#pending.size, failed: this.#failedCount };
  }

  /** When the oldest pending command began. */
  get waitingSinceMs(): number | undefined {
    return this.#pending.size === 0 ? undefined : this.#pending.values().next().value?.startMs;
  }

  /**
   * Proposes a command and resolves with its result.
   * Errors: REQUEST_TOO_LARGE, TOO_MANY_REQUESTS, TIMEOUT*, STOPPED, those of the deadline.
   */
  propose(body: CommandBody, deadline: Deadline, options: ProposeOptions = NO_OPTIONS): Promise<Applied> {
    return new Promise((resolve, reject) => {
      const id = this.#pending.nextId();
      const proposal = this.#encode(id, body, options);
      const startMs = this.#options.clock.nowMs();
      const isAsked = body.case !== 'stateHashVote';
      const pending = new Pending({ id, proposal, isAsked, startMs, deadline }, { resolve, reject }, this.#canceled);
      this.latest = pending;
      this.#pending.add(pending);
      this.#expiry.began(pending);
      if (deadline.signal?.aborted) pending.canceled();
      else deadline.signal?.addEventListener('abort', pending.canceled, ONCE);
      this.#offer(pending);
    });
  }

  /** Called when an entry is applied. Resolves its caller, and retries commands that the entry displaced. */
  applied(applied: Applied, term: Term): void {
    const answered = this.#pending.get(applied.commandId);
    if (answered !== undefined) {
      this.#over(answered);
      answered.resolve(applied);
    }
    this.#pending.takePlaced(applied.index, this.#overtaken);
    if (term > this.#appliedTerm) this.#retryEarlierTerms(term);
  }

  /** Reports whether a caller waits for the command. */
  isPending(commandId: bigint): boolean {
    return this.#pending.get(commandId) !== undefined;
  }

  /**
   * Proposes again the pending commands of terms before `term`. Terms never decrease along a log, so such a command
   * that is not applied by now never will be.
   */
  #retryEarlierTerms(term: Term): void {
    this.#appliedTerm = term;
    const isLost = (pending: Pending): boolean => pending.isBoundToTerm && pending.term < term;
    const lost = [...this.#pending.values()].filter(isLost);
    if (lost.length === 0) return;
    this.#pending.forgetPlaced(isLost);
    for (const pending of lost) this.#retry(pending);
    this.leaderChanged();
  }

  /**
   * Called when a snapshot skips the entries up to `index`. Commands that may be among them have an unknown outcome
   * and time out.
   */
  skipped(index: Index): void {
    this.#pending.forgetPlaced((pending) => pending.index <= index);
    for (const pending of this.#pending.values())
      if (pending.state !== 'placed' || pending.index <= index) pending.isBoundToTerm = false;
  }

  /** Called when a new leader is known. Retries the waiting commands. */
  leaderChanged(): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    for (const pending of this.#pending.values()) if (pending.state === 'waiting') this.#offer(pending);
  }

  failAll(error: StoreError): void {
    this.#cancelRetry?.();
    for (const pending of [...this.#pending.values()]) this.#fail(pending, error);
    this.#expiry.stop();
    this.#pending.clear();
  }

  readonly #canceled = (pending: Pending): void => this.#fail(pending, new StoreError('REQUEST_CANCELED'));

  /** Called when a command's index is applied. If the command is still pending, another entry displaced it. */
  readonly #overtaken = (placed: Pending): void => {
    if (this.#pending.has(placed)) this.#retry(placed);
  };

  /** Errors: UNIMPLEMENTED, REQUEST_TOO_LARGE, TOO_MANY_REQUESTS. */
  #encode(id: bigint, body: CommandBody, options: ProposeOptions): ProposalData {
    const { identity, wrap, quotaBytes = this.#options.quotaBytes } = options;
    const { maxPending, applyGap, maxApplyGap, maxRequestBytes, clusterFormat } = this.#options;
    const command = encodeLogCommand(id, body, {
      identity,
      clusterFormat: clusterFormat(),
      quotaBytes: costOf(body) > 0 ? quotaBytes : 0,
    });
    // A copied revision lists every key that one small request has deleted.
    if (command.length > (body.case === 'takeover' ? MEMBER_LIMITS.greatestRequestBytes : maxRequestBytes))
      throw new StoreError('REQUEST_TOO_LARGE');
    if (this.#pending.size >= maxPending || applyGap() > maxApplyGap) throw new StoreError('TOO_MANY_REQUESTS');
    return wrap === undefined ? { type: 'normal', data: command } : { type: 'conf', data: wrap(command) };
  }

  /** Stops tracking a command. If it was already sent, it may still be applied. */
  #over(pending: Pending): void {
    this.#pending.delete(pending);
    pending.deadline.signal?.removeEventListener('abort', pending.canceled);
  }

  #fail(pending: Pending, error: StoreError): void {
    this.#over(pending);
    this.#failedCount++;
    pending.reject(error);
  }

  #offer(pending: Pending): void {
    const { leader, isSelf, append } = this.#options;
    const to = leader().id;
    if (to === NO_MEMBER) this.#retry(pending);
    else if (isSelf(to)) {
      pending.isBoundToTerm = true;
      this.#place(pending, append(pending.proposal));
    } else this.#forwardSoon(pending);
  }

  /** Queues a command for the leader. The commands of one turn share one request and one response. */
  #forwardSoon(pending: Pending): void {
    pending.state = 'asking';
    this.#outgoing.push(pending);
    if (this.#outgoing.length === 1) this.#options.soon(() => this.#forwardAll());
  }

  #forwardAll(): void {
    const { leader, isSelf } = this.#options;
    const outgoing = this.#outgoing.filter((pending) => this.#pending.has(pending));
    this.#outgoing = [];
    const to = leader().id;
    // The leader may have changed since they were queued.
    if (to === NO_MEMBER || isSelf(to)) for (const pending of outgoing) this.#offer(pending);
    else for (const batch of batchesOf(outgoing)) this.#forward(batch, to);
  }

  #forward(batch: readonly Pending[], to: MemberId): void {
    const { clock, forward, onAsking } = this.#options;
    if (batch.some(({ isAsked }) => isAsked)) onAsking();
    const term = this.#options.term();
    let deadlineMs = 0;
    for (const pending of batch) {
      deadlineMs = Math.max(deadlineMs, pending.deadlineMs);
      pending.term = term;
      pending.isBoundToTerm = true;
    }
    const proposals = batch.map(({ proposal }) => proposal);
    // A command that was retried in a later term meanwhile no longer depends on this response.
    forward(to, proposals, { term, timeoutMs: deadlineMs - clock.nowMs() }).then(
      (positions) => {
        for (const [i, pending] of batch.entries()) if (pending.term === term) this.#place(pending, positions[i]);
      },
      (error: unknown) => {
        // After any other error the leader may have them, so wait for their outcome, a later term or the deadline.
        if (error instanceof NotSentError) for (const pending of batch) if (pending.term === term) this.#retry(pending);
      },
    );
  }

  #place(pending: Pending, position: Position | undefined): void {
    if (position === undefined) {
      this.#retry(pending);
      return;
    }
    if (!this.#pending.has(pending)) return;
    pending.state = 'placed';
    pending.term = position.term;
    this.#pending.place(pending, position.index);
  }

  #retry(pending: Pending): void {
    if (!this.#pending.has(pending)) return;
    pending.state = 'waiting';
    pending.term = 0 as Term;
    pending.isBoundToTerm = false;
    this.#cancelRetry ??= this.#options.clock.after(MEMBER_LIMITS.proposeRetryMs, () => {
      this.#cancelRetry = undefined;
      this.leaderChanged();
    });
  }

  /**
   * Returns the error for a command that timed out. Source: etcd server/etcdserver/v3_server.go, parseProposeCtxErr.
   */
  #late({ startMs, deadline }: Pending): StoreError {
    if (deadline.code !== 'TIMEOUT') return new StoreError(deadline.code);
    const { leader, isSelf, connectedSinceMs } = this.#options;
    const { id, electedMs } = leader();
    if (id === NO_MEMBER) return new StoreError('TIMEOUT');
    if (electedMs > startMs) return new StoreError('TIMEOUT_LEADER_FAILURE');
    if (!isSelf(id) && (connectedSinceMs(id) ?? Number.POSITIVE_INFINITY) > startMs)
      return new StoreError('TIMEOUT_CONNECTION_LOST');
    return new StoreError('TIMEOUT');
  }
}

const NO_OPTIONS: ProposeOptions = {};
const ONCE = { once: true } as const;

/** Splits proposals into messages far below the frame limit. A single proposal may exceed the batch size. */
function batchesOf(outgoing: readonly Pending[]): readonly (readonly Pending[])[] {
  const batches: Pending[][] = [];
  let sizeBytes = Number.POSITIVE_INFINITY;
  for (const pending of outgoing) {
    const { length } = pending.proposal.data;
    if (sizeBytes + length > MEMBER_LIMITS.forwardBytes) {
      batches.push([]);
      sizeBytes = 0;
    }
    batches.at(-1)?.push(pending);
    sizeBytes += length;
  }
  return batches;
}
