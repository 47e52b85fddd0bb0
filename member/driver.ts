import type { Index, MemberId } from '../base/brand.ts';
import { NO_MEMBER } from '../base/brand.ts';
import type { Clock } from '../io/interfaces.ts';
import { decodeConfChange } from '../raft/conf-change.ts';
import type { Entry, Message, RaftNode, Ready, SnapshotMeta, SoftState } from '../raft/types.ts';
import type { Wal } from '../storage/wal/wal.ts';
import type { ProposalData } from './clients/pending.ts';
import type { Position } from './clients/proposals.ts';
import { MEMBER_LIMITS } from './limits.ts';
import { CommitNotices } from './log/commit-notices.ts';

export interface DriverOptions {
  readonly raft: RaftNode;
  readonly wal: Wal;
  readonly clock: Clock;
  readonly tickMs: number;
  /** Schedules `run` after the inputs that are already available have been processed. */
  readonly soon: (run: () => void) => void;
  readonly send: (messages: readonly Message[]) => void;
  /** Applies committed entries in order. `when` is `soon` if a log write should be started first. */
  readonly apply: (entries: readonly Entry[], when: 'now' | 'soon') => void;
  /** Called when a linearizable read may be served once `index` is applied. */
  readonly onRead: (context: bigint, index: Index) => void;
  readonly onReadDropped: (context: bigint) => void;
  readonly onRole: (state: SoftState) => void;
  /** Called when entries from `first` on are being written, possibly replacing others. */
  readonly onAppending: (first: Index) => void;
  /** Called when the log is durable up to `index`. */
  readonly onPersisted: (index: Index) => void;
  readonly onTick: () => void;
  /** Stores snapshot chunks. If they complete a snapshot, resolves with the result of verifying it. */
  readonly keepChunks: (chunks: Ready['snapshotChunks']) => Promise<CheckedSnapshot | undefined>;
  /** Durably replaces the machine and backend with the received snapshot. */
  readonly install: (meta: SnapshotMeta) => Promise<void>;
  readonly readChunk: (
    wanted: Ready['snapshotReads'][number],
  ) => Promise<Parameters<RaftNode['provideSnapshotChunk']>[1]>;
  readonly readEntries: (wanted: Ready['logReads'][number]) => Promise<readonly Entry[] | undefined>;
  /** Reports whether the committed entries that wait to be applied have used up their memory. */
  readonly isBacklogged: () => boolean;
  /** Called when the log or a snapshot cannot be written. The member must stop. */
  readonly onFailure: (error: unknown) => void;
}

/** A fully received snapshot and the result of verifying it. */
export interface CheckedSnapshot {
  readonly meta: SnapshotMeta;
  readonly isWhole: boolean;
}

/**
 * The main loop of a member. It feeds inputs to Raft and processes every Ready in the required order: messages that do
 * not depend on the log are sent while it is written, and the others once it is durable.
 */
export class Driver {
  readonly #options: DriverOptions;
  readonly #raft: RaftNode;
  readonly #notices: CommitNotices;
  /** Until this is set, Raft neither receives nor sends messages. */
  #isStarted = false;
  #scheduled = false;
  /** Whether the next Ready must be taken without waiting for a write in progress. */
  #isUrgent = false;
  /** When the Ready that is being written was taken. */
  #writingSinceMs = 0;
  #cancelGathering: (() => void) | undefined;
  /** Set while a read round waits for only some voters. */
  #cancelHurrying: (() => void) | undefined;
  #stopped = false;
  #installing = false;
  #unpersisted = 0;
  /** Readys that are being written, oldest first. */
  readonly #writing: WritingReady[] = [];
  /**
   * The chain of entries that must wait for a durable commit index before being applied; undefined if there are none.
   */
  #applyTail: Promise<void> | undefined;
  #cancelTick: () => void = () => undefined;
  /** The newest acknowledgement of entries, while it is held back. */
  #heldResponse: Message | undefined;
  #role: SoftState;
  #electedMs: number;

  constructor(options: DriverOptions) {
    this.#options = options;
    this.#raft = options.raft;
    this.#notices = new CommitNotices({ clock: options.clock, send: options.send });
    const { role, leader, term } = options.raft.status();
    this.#role = { role, leader, term };
    this.#electedMs = options.clock.nowMs();
  }

  /** The last known leader, and when this member learned of it. */
  get leader(): { readonly id: MemberId; readonly electedMs: number } {
    return { id: this.#role.leader, electedMs: this.#electedMs };
  }

  get role(): SoftState {
    return this.#role;
  }

  get isLeader(): boolean {
    return this.#role.role === 'leader';
  }

  /** Whether this member takes part in consensus. */
  get isStarted(): boolean {
    return this.#isStarted;
  }

  start(): void {
    this.#isStarted = true;
    this.#tickLater();
    this.schedule();
  }

  /** Stops the loop and resolves when the writes in progress have finished. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#cancelTick();
    this.#cancelGathering?.();
    this.#cancelHurrying?.();
    this.#notices.stop();
    await Promise.all(this.#writing.map(({ settled }) => settled));
  }

  step(message: Message): void {
    if (this.#stopped || !this.#isStarted) return;
    this.#raft.step(message);
    // Appends and their responses may be batched. Elections and reads must not wait for the disk.
    this.schedule(message.type === 'append' || message.type === 'append-response' ? 'usual' : 'urgent');
  }

  /**
   * Appends a proposal as the leader, on behalf of a client of `from`. Returns undefined if it was dropped, in which
   * case it will never be in any log.
   */
  append(proposal: ProposalData, from?: MemberId): Position | undefined {
    if (this.#stopped) return undefined;
    const { role, lastIndex, term } = this.#raft;
    // Use Raft's role, because `this.role` lags until the next Ready. A follower would forward the proposal.
    if (role !== 'leader' || this.#propose(proposal) !== 'accepted') return undefined;
    this.schedule();
    const index = (lastIndex + 1) as Index;
    if (from !== undefined) this.#notices.awaits(from, index);
    return { index, term };
  }

  /** Steps down and asks the most up-to-date follower to take over. Works even while a log write is stuck. */
  stepDown(avoided?: readonly MemberId[]): void {
    if (this.#stopped || this.#installing) return;
    this.#raft.stepDown(avoided);
    this.#takeOne();
  }

  readIndex(context: bigint): void {
    if (this.#stopped) return;
    if (!this.#isStarted) {
      this.#options.onReadDropped(context);
      return;
    }
    this.#raft.readIndex(context);
    this.schedule('urgent');
  }

  /** Called when the entries up to `index` are applied. */
  applied(index: Index): void {
    if (this.#stopped) return;
    this.#raft.applied(index);
    if (this.#heldResponse !== undefined) this.#respond([]);
    this.#scheduleIfNeeded();
  }

  /** Schedules a turn that processes Raft's pending work. */
  schedule(urgency: 'urgent' | 'usual' = 'usual'): void {
    if (urgency === 'urgent') this.#isUrgent = true;
    if (this.#scheduled || this.#stopped || !this.#isStarted) return;
    this.#scheduled = true;
    this.#options.soon(this.#takeTurn);
  }

  /**
   * Schedules a turn only if Raft may have work. An empty turn after every step would dominate the cost of a small
   * write.
   */
  #scheduleIfNeeded(): void {
    if (this.#raft.hasNews) this.schedule();
  }

  readonly #takeTurn = (): void => {
    this.#scheduled = false;
    if (!this.#isUrgent && this.#mayGather()) this.#turnLater();
    else this.#turn();
  };

  /** Reports whether to batch: a write that has just begun will finish soon, and new entries can share the next one. */
  #mayGather(): boolean {
    return this.#unpersisted > 0 && this.#options.clock.nowMs() - this.#writingSinceMs < MEMBER_LIMITS.gatherMs;
  }

  #turnLater(): void {
    this.#cancelGathering ??= this.#options.clock.after(MEMBER_LIMITS.gatherMs, () => {
      this.#cancelGathering = undefined;
      this.#turn();
    });
  }

  #propose({ type, data }: ProposalData): ReturnType<RaftNode['propose']> {
    if (type === 'normal') return this.#raft.propose(data);
    const change = decodeConfChange(data);
    return change === undefined ? 'dropped' : this.#raft.proposeConfChange(change);
  }

  #tickLater(): void {
    this.#cancelTick = this.#options.clock.after(this.#options.tickMs, () => {
      if (this.#stopped) return;
      this.#tickLater();
      this.#raft.tick();
      this.#options.onTick();
      this.schedule();
    });
  }

  #turn(): void {
    this.#cancelGathering?.();
    this.#cancelGathering = undefined;
    this.#isUrgent = false;
    while (!this.#stopped && !this.#installing && this.#unpersisted < MEMBER_LIMITS.maxUnpersistedReadys) {
      if (!this.#takeOne()) break;
    }
    if (this.#cancelHurrying === undefined && this.#raft.holdsBackReads) this.#hurryReadsLater();
  }

  #hurryReadsLater(): void {
    this.#cancelHurrying = this.#options.clock.after(MEMBER_LIMITS.hurryReadsMs, () => {
      this.#cancelHurrying = undefined;
      if (this.#stopped) return;
      this.#raft.hurryReads();
      this.schedule('urgent');
    });
  }

  #takeOne(): boolean {
    const ready = this.#raft.hasNews ? this.#raft.ready() : undefined;
    if (ready !== undefined) this.#handle(ready);
    return ready !== undefined;
  }

  #handle(ready: Ready): void {
    const { onRead, onReadDropped } = this.#options;
    if (ready.softState !== undefined) this.#onRole(ready.softState);
    this.#notices.send(ready.messages);
    if (this.#unpersisted++ === 0) this.#writingSinceMs = this.#options.clock.nowMs();
    if (ready.snapshot !== undefined) this.#persistSnapshot(ready, ready.snapshot);
    else if (this.#unpersisted === 1 && !isForDisk(ready)) this.#onPersisted(ready, undefined);
    else this.#persist(ready);
    if (ready.committed.length > 0) this.#apply(ready.committed, ready.entries.length > 0 ? 'soon' : 'now');
    for (const { context, index } of ready.reads) onRead(context, index);
    for (const context of ready.readsDropped) onReadDropped(context);
    for (const wanted of ready.snapshotReads) void this.#provide(wanted);
    for (const wanted of ready.logReads) void this.#provideEntries(wanted);
  }

  /**
   * Applies committed entries. A membership change waits until its commit is durable in the local log. Otherwise a
   * member that the change leaves alone could lose power, restart, and request votes from members that are gone for
   * good.
   */
  #apply(entries: readonly Entry[], when: 'now' | 'soon'): void {
    const { wal, apply, onFailure } = this.#options;
    if (this.#applyTail === undefined && !entries.some(({ type }) => type === 'conf')) {
      apply(entries, when);
      return;
    }
    // This sync is queued after the hard state of the Ready that carried the commit.
    const synced = wal.append({ hardState: undefined, entries: [], snapshot: undefined }, { sync: true });
    const turn: Promise<void> = Promise.all([synced, this.#applyTail]).then(
      () => {
        if (this.#applyTail === turn) this.#applyTail = undefined;
        if (!this.#stopped) apply(entries, 'now');
      },
      (error: unknown) => {
        this.#stopped = true;
        onFailure(error);
      },
    );
    this.#applyTail = turn;
  }

  #onRole(state: SoftState): void {
    if (state.leader !== this.#role.leader && state.leader !== NO_MEMBER) this.#electedMs = this.#options.clock.nowMs();
    this.#role = state;
    this.#options.onRole(state);
  }

  /** Starts writing immediately, so that Readys reach the log in order. They are also reported in order. */
  #persist(ready: Ready): void {
    const { wal, keepChunks } = this.#options;
    const chunks = ready.snapshotChunks.length === 0 ? undefined : keepChunks(ready.snapshotChunks);
    const first = ready.entries[0];
    if (first !== undefined) this.#options.onAppending(first.index);
    const isWritten = ready.hardState !== undefined || ready.entries.length > 0;
    const append = isWritten
      ? wal.append(
          { hardState: ready.hardState, entries: ready.entries, snapshot: undefined },
          { sync: ready.mustSync },
        )
      : undefined;
    const writing = writingOf(ready);
    const written =
      chunks &&
      Promise.all([chunks, append]).then(([checked]) => {
        writing.checked = checked;
      });
    writing.settled = this.#follow(writing, written ?? append);
  }

  /**
   * Installs a snapshot. It must be durable before its marker, and the marker must precede any later entry in the log.
   */
  #persistSnapshot(ready: Ready, snapshot: SnapshotMeta): void {
    this.#installing = true;
    const writing = writingOf(ready);
    const first = new Promise<void>((resolve) => {
      writing.onFirst = resolve;
    });
    void this.#follow(writing, this.#install(ready, snapshot, first));
  }

  async #install(ready: Ready, snapshot: SnapshotMeta, first: Promise<void>): Promise<void> {
    const { wal, keepChunks, install } = this.#options;
    await first;
    await this.#applyTail;
    await keepChunks(ready.snapshotChunks);
    await install(snapshot);
    await wal.append({ hardState: ready.hardState, entries: ready.entries, snapshot }, { sync: true });
    this.#installing = false;
    if (!this.#stopped) this.#raft.applied(snapshot.index);
  }

  /**
   * Tracks a Ready and reports it once it and all earlier ones are written. Resolves when the write succeeds or fails.
   */
  #follow(writing: WritingReady, work: Promise<void> | undefined): Promise<void> | undefined {
    this.#writing.push(writing);
    if (this.#writing[0] === writing) writing.onFirst?.();
    if (work === undefined) {
      writing.isDone = true;
      this.#reportDone();
      return undefined;
    }
    return work.then(
      () => {
        writing.isDone = true;
        this.#reportDone();
      },
      (error: unknown) => {
        const isFirst = !this.#stopped;
        this.#stopped = true;
        writing.isDone = true;
        this.#reportDone();
        if (isFirst) this.#options.onFailure(error);
      },
    );
  }

  /** Reports finished Readys in order, regardless of completion order. After a stop, no callbacks are made. */
  #reportDone(): void {
    while (this.#writing[0]?.isDone === true) {
      const { ready, checked } = this.#writing.shift() as WritingReady;
      this.#onPersisted(ready, checked);
      this.#writing[0]?.onFirst?.();
    }
  }

  #onPersisted(ready: Ready, checked: CheckedSnapshot | undefined): void {
    this.#unpersisted--;
    if (this.#stopped) return;
    const last = ready.entries.at(-1)?.index ?? ready.snapshot?.index;
    if (last !== undefined) this.#options.onPersisted(last);
    this.#raft.persisted(ready.sequence);
    if (checked !== undefined) this.#raft.snapshotChecked(checked.meta, checked);
    this.#respond(ready.messagesAfterPersist);
    this.#scheduleIfNeeded();
  }

  /**
   * Sends the messages that had to wait for the disk. A member that cannot apply entries as fast as they arrive delays
   * its acknowledgements, so that the leader's flow control bounds the log in its memory.
   */
  #respond(messages: readonly Message[]): void {
    const { send, isBacklogged } = this.#options;
    const held = this.#heldResponse;
    if (isBacklogged()) {
      this.#heldResponse = messages.findLast(({ type }) => type === 'append-response') ?? held;
      send(messages.filter(({ type }) => type !== 'append-response'));
      return;
    }
    this.#heldResponse = undefined;
    send(held === undefined ? messages : [held, ...messages]);
  }

  async #provideEntries(wanted: Ready['logReads'][number]): Promise<void> {
    const entries = await this.#options.readEntries(wanted);
    if (this.#stopped) return;
    this.#raft.provideEntries(wanted, entries);
    this.schedule();
  }

  async #provide(wanted: Ready['snapshotReads'][number]): Promise<void> {
    const chunk = await this.#options.readChunk(wanted).catch(() => undefined);
    if (this.#stopped) return;
    this.#raft.provideSnapshotChunk(wanted.to, chunk);
    this.schedule();
  }
}

/** A Ready that is being written. */
interface WritingReady {
  readonly ready: Ready;
  isDone: boolean;
  checked: CheckedSnapshot | undefined;
  /** Settles when the Ready is written. Undefined for a snapshot installation, which `stop` does not wait for. */
  settled: Promise<void> | undefined;
  /** Called when all earlier Readys have been reported. */
  onFirst: (() => void) | undefined;
}

function writingOf(ready: Ready): WritingReady {
  return { ready, isDone: false, checked: undefined, settled: undefined, onFirst: undefined };
}

/**
 * Reports whether a Ready has anything to persist. Most Readys of an idle member are heartbeats, which wait only for
 * earlier Readys.
 */
function isForDisk({ hardState, entries, snapshotChunks }: Ready): boolean {
  return hardState !== undefined || entries.length > 0 || snapshotChunks.length > 0;
}
