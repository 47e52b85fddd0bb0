import { broken } from '../base/assert.ts';
import type { Index, MemberId, Term } from '../base/brand.ts';
import { NO_MEMBER } from '../base/brand.ts';
import { campaign, onOwnVotePersisted } from './candidate.ts';
import { decodeConfChange, encodeConfChange } from './conf-change.ts';
import { Core } from './core.ts';
import { step } from './dispatch.ts';
import { adoptSnapshot, onSnapshotChecked } from './follower.ts';
import {
  appendProposals,
  onConfigurationChanged,
  onOwnPersisted,
  prepareReady,
  startTransfer,
  stepDown,
  tickLeader,
} from './leader.ts';
import { onMemberGone, tickElection } from './leader-loss.ts';
import { assertOptions, MAX_APPLYING_BYTES, MAX_COMMITTED_BYTES_PER_READY } from './limits.ts';
import { changeConfiguration, confStateOf } from './membership.ts';
import { holdsBackReads, hurryReads, raceForReads } from './reading.ts';
import { compactLog, logNeeds, releaseLog, sendSnapshotChunk, takeEntries } from './replication.ts';
import type { SnapshotChunk } from './snapshot.ts';
import type {
  ConfChange,
  ConfState,
  Entry,
  HardState,
  LogNeed,
  Message,
  ProposeResult,
  RaftNode,
  RaftOptions,
  RaftState,
  RaftStatus,
  Ready,
  Role,
  SnapshotMeta,
  SoftState,
} from './types.ts';

/** Creates a Raft node from the persisted state. It starts as a follower. */
export function createRaft(options: RaftOptions, state: RaftState): RaftNode {
  assertOptions(options);
  return new Node(new Core(options, state), state);
}

const NOTHING: readonly Entry[] = [];

class Node implements RaftNode {
  readonly #core: Core;
  #sequence = 0;
  #hardState: HardState;
  #softState: SoftState;
  #hasNews = true;
  /** The Ready that carries this member's vote for itself. The vote counts once that Ready is persisted. */
  #ballot: { readonly sequence: number; readonly term: Term } | undefined;

  constructor(core: Core, state: RaftState) {
    this.#core = core;
    this.#hardState = core.hardState();
    this.#softState = softStateOf(core);
    if (state.conf === undefined) this.#replayConfiguration(state);
  }

  get role(): Role {
    return this.#core.role;
  }

  get term(): Term {
    return this.#core.term;
  }

  get firstIndex(): Index {
    return this.#core.log.firstIndex;
  }

  get lastIndex(): Index {
    return this.#core.log.lastIndex;
  }

  get commit(): Index {
    return this.#core.log.commit;
  }

  logBytesAfter(index: Index): number {
    const { log } = this.#core;
    return log.bytesBetween(Math.min(Math.max(index, log.snapshotIndex), log.lastIndex) as Index, log.lastIndex);
  }

  get holdsBackReads(): boolean {
    const core = this.#core;
    return core.leadership !== undefined && holdsBackReads(core, core.leadership);
  }

  get isInstalling(): boolean {
    return this.#core.log.isInstalling;
  }

  get hasNews(): boolean {
    return this.#hasNews;
  }

  /** Returns the core and sets `hasNews`. Used by every call that may produce output for the next Ready. */
  get #touched(): Core {
    this.#hasNews = true;
    return this.#core;
  }

  tick(): void {
    const core = this.#touched;
    core.outbox.readsDropped.push(...core.forwardedReads.tick());
    core.leaderTimeout.tick();
    if (core.leadership === undefined) tickElection(core);
    else tickLeader(core, core.leadership);
  }

  step(message: Message): void {
    step(this.#touched, message);
  }

  propose(data: Uint8Array): ProposeResult {
    return this.#proposeEntry({ type: 'normal', data });
  }

  proposeConfChange(change: ConfChange): ProposeResult {
    return this.#proposeEntry({ type: 'conf', data: encodeConfChange(change) });
  }

  applyConfChange(change: ConfChange): ConfState {
    const core = this.#touched;
    const result = changeConfiguration(core.configuration, change);
    // Every member skips an invalid change in the same way.
    if (result.type === 'changed') {
      core.configuration = result.configuration;
      if (core.leadership !== undefined) onConfigurationChanged(core, core.leadership);
    }
    return confStateOf(core.configuration);
  }

  readIndex(context: bigint): void {
    const core = this.#touched;
    if (core.role === 'leader') {
      if (!core.reads.add({ from: core.id, context, isInTerm: false })) core.outbox.readsDropped.push(context);
    } else if (core.leader !== NO_MEMBER && core.forwardedReads.add(context)) {
      core.send({ type: 'read-index', to: core.leader, context });
    } else {
      core.outbox.readsDropped.push(context);
    }
  }

  hurryReads(): void {
    const core = this.#touched;
    if (core.leadership !== undefined) hurryReads(core, core.leadership);
  }

  transferLeader(to: MemberId): void {
    const core = this.#touched;
    if (core.leadership !== undefined) startTransfer(core, core.leadership, to);
    else if (core.leader !== NO_MEMBER)
      core.outbox.messages.push({
        type: 'transfer-leader',
        from: core.id,
        to: core.leader,
        term: 0 as Term,
        transferee: to,
      });
  }

  campaign(): void {
    campaign(this.#touched, { transfer: false });
  }

  ready(): Ready | undefined {
    const core = this.#core;
    if (core.leadership !== undefined) prepareReady(core, core.leadership);
    const softState = this.#takeSoftState();
    const hardState = this.#changedHardState();
    const hasRoom = core.log.applyingBytes() < MAX_APPLYING_BYTES;
    const hasWork = core.log.hasEntriesForDisk() || (hasRoom && core.log.hasCommitted()) || !core.outbox.isEmpty();
    if (!hasWork && softState === undefined && hardState === undefined) {
      this.#hasNews = false;
      return undefined;
    }

    const sequence = ++this.#sequence;
    const entries = core.log.takeForDisk(sequence);
    const votes =
      hardState !== undefined && (hardState.term !== this.#hardState.term || hardState.vote !== this.#hardState.vote);
    if (votes && core.vote === core.id) this.#ballot = { sequence, term: core.term };
    this.#hardState = hardState ?? this.#hardState;
    const outgoing = core.outbox.take();
    const committed = hasRoom ? core.log.takeCommitted(MAX_COMMITTED_BYTES_PER_READY) : NOTHING;
    this.#hasNews = core.log.hasCommitted();
    // List the fields explicitly: this runs for every message, and a spread would double its cost.
    return {
      sequence,
      softState,
      hardState,
      entries,
      mustSync: entries.length > 0 || votes || outgoing.snapshotChunks.length > 0,
      committed,
      messages: outgoing.messages,
      messagesAfterPersist: outgoing.messagesAfterPersist,
      reads: outgoing.reads,
      readsDropped: outgoing.readsDropped,
      snapshotChunks: outgoing.snapshotChunks,
      snapshotReads: outgoing.snapshotReads,
      logReads: outgoing.logReads,
      snapshot: outgoing.snapshot,
    };
  }

  persisted(sequence: number): void {
    if (sequence > this.#sequence) broken(`Ready ${sequence} was never handed out`);
    const core = this.#core;
    const { commit } = core.log;
    core.log.persisted(sequence);
    if (this.#ballot !== undefined && this.#ballot.sequence <= sequence) {
      this.#hasNews = true;
      const { term } = this.#ballot;
      this.#ballot = undefined;
      onOwnVotePersisted(core, term);
    }
    if (core.leadership !== undefined) onOwnPersisted(core, core.leadership);
    if (core.log.commit !== commit || core.log.hasCommitted()) this.#hasNews = true;
  }

  applied(index: Index): void {
    const { log, configuration } = this.#core;
    log.appliedTo(index);
    // More entries can now be handed out, or the leader may be able to leave a joint configuration.
    if (log.hasCommitted() || configuration.autoLeave) this.#hasNews = true;
  }

  provideSnapshotChunk(to: MemberId, chunk: SnapshotChunk | undefined): void {
    const core = this.#touched;
    const sender = core.leadership?.progress.get(to)?.sender;
    if (sender !== undefined) sendSnapshotChunk(core, to, sender, chunk);
  }

  provideEntries(read: Ready['logReads'][number], entries: readonly Entry[] | undefined): void {
    takeEntries(this.#touched, read, entries);
  }

  snapshotChecked(meta: SnapshotMeta, options: { readonly isWhole: boolean }): void {
    onSnapshotChecked(this.#touched, meta, options.isWhole);
  }

  adoptSnapshot(meta: SnapshotMeta, term: Term): boolean {
    return adoptSnapshot(this.#touched, meta, term);
  }

  reportGone(member: MemberId): void {
    onMemberGone(this.#touched, member);
  }

  reportUnreachable(member: MemberId): void {
    const core = this.#touched;
    if (core.leadership === undefined) return;
    raceForReads(core, core.leadership);
    const progress = core.leadership.progress.get(member);
    // Messages in flight are probably lost, so stop pipelining and probe the follower's log.
    if (progress?.state === 'replicate') progress.becomeProbe();
  }

  compact(index: Index): void {
    compactLog(this.#touched, index);
  }

  logNeeds(): readonly LogNeed[] {
    const core = this.#core;
    return core.leadership === undefined ? [] : logNeeds(core, core.leadership);
  }

  release(index: Index): void {
    releaseLog(this.#touched, index);
  }

  stepDown(avoided?: readonly MemberId[]): void {
    const core = this.#touched;
    if (core.leadership !== undefined) stepDown(core, core.leadership, avoided);
    else if (core.role !== 'follower') core.becomeFollower(core.term, NO_MEMBER);
  }

  status(): RaftStatus {
    const { id, role, term, leader, log, configuration, leadership } = this.#core;
    return {
      id,
      role,
      term,
      leader,
      commit: log.commit,
      applied: log.applied,
      lastIndex: log.lastIndex,
      firstIndex: log.firstIndex,
      conf: confStateOf(configuration),
      transferee: leadership?.transferee ?? NO_MEMBER,
      progress: [...(leadership?.progress ?? [])].map(([member, { match, next, state, recentActive, learner }]) => ({
        member,
        match,
        next,
        state,
        recentActive: recentActive || member === id,
        learner,
      })),
    };
  }

  termOf(index: Index): Term | undefined {
    return this.#core.log.knownTermOf(index);
  }

  #proposeEntry(entry: { readonly type: Entry['type']; readonly data: Uint8Array }): ProposeResult {
    const core = this.#touched;
    if (core.leadership !== undefined) return appendProposals(core, core.leadership, [entry]) ? 'accepted' : 'dropped';
    if (core.leader === NO_MEMBER) return 'dropped';
    const { maxMessageBytes, maxUncommittedBytes } = core.options;
    const limits = { maxMessageBytes, maxTotalBytes: maxUncommittedBytes };
    return core.outbox.forward({ from: core.id, to: core.leader }, entry, limits) ? 'forwarded' : 'dropped';
  }

  #changedHardState(): HardState | undefined {
    const now = this.#core.hardState();
    const before = this.#hardState;
    return now.term === before.term && now.vote === before.vote && now.commit === before.commit ? undefined : now;
  }

  #takeSoftState(): SoftState | undefined {
    const now = softStateOf(this.#core);
    const before = this.#softState;
    if (now.role === before.role && now.leader === before.leader && now.term === before.term) return undefined;
    this.#softState = now;
    return now;
  }

  /** Rebuilds the configuration by replaying the applied membership changes on top of the snapshot's. */
  #replayConfiguration({ entries, applied }: RaftState): void {
    for (const { type, index, data } of entries) {
      if (type !== 'conf' || index > applied) continue;
      const change = decodeConfChange(data);
      if (change !== undefined) this.applyConfChange(change);
    }
  }
}

function softStateOf({ role, leader, term }: Core): SoftState {
  return { role, leader, term };
}
