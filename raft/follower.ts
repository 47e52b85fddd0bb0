import type { Index, MemberId, Term } from '../base/brand.ts';
import { NO_MEMBER } from '../base/brand.ts';
import { campaign } from './candidate.ts';
import type { Core } from './core.ts';
import { configurationOf } from './membership.ts';
import { SnapshotReceiver } from './snapshot.ts';
import type { Message, SnapshotMeta } from './types.ts';

type Append = Extract<Message, { type: 'append' }>;
type Chunk = Extract<Message, { type: 'snapshot-chunk' }>;

/** Handles an append from the leader of the current term. */
export function onAppend(core: Core, message: Append): void {
  if (!isContiguous(message)) return;
  heardLeader(core, message.from);
  const { log } = core;
  // Committed entries are in every later leader's log, so an append that starts before the commit index matches.
  const prev = Math.max(message.prevIndex, log.commit) as Index;
  if (prev === message.prevIndex && log.termOf(prev) !== message.prevTerm) {
    refuse(core, message);
    return;
  }
  log.take(prev === message.prevIndex ? message.entries : message.entries.slice(prev - message.prevIndex));
  const last = Math.max(prev, message.prevIndex + message.entries.length) as Index;
  log.commitTo(Math.min(message.commit, last) as Index);
  if (!message.quiet || message.entries.length > 0) acknowledgeUpTo(core, message.from, last);
}

export function onHeartbeat(core: Core, message: Extract<Message, { type: 'heartbeat' }>): void {
  heardLeader(core, message.from);
  core.log.commitTo(message.commit);
  const { context, from: to } = message;
  core.send({ type: 'heartbeat-response', to, context });
}

export function onSnapshotChunk(core: Core, message: Chunk): void {
  heardLeader(core, message.from);
  const { log } = core;
  const { meta } = message;
  // If the log contains the snapshot's last entry, it contains all earlier ones, and the snapshot is not needed.
  if (log.termOf(meta.index) === meta.term) log.commitTo(meta.index);
  if (meta.index <= log.commit) {
    core.receiver = undefined;
    acknowledgeUpTo(core, message.from, log.commit);
  } else if (!log.isInstalling) {
    collect(core, message);
  }
}

/** Handles a vote or pre-vote request (Raft paper §5.2 and §5.4.1). */
export function onVoteRequest(core: Core, message: Extract<Message, { type: 'pre-vote' | 'vote' }>): void {
  const { from, term, type } = message;
  const isFree = core.vote === from || (core.vote === NO_MEMBER && core.leader === NO_MEMBER);
  const mayVote = isFree || (type === 'pre-vote' && term > core.term);
  const granted = mayVote && core.log.isUpToDate(message.lastIndex, message.lastTerm);
  if (type === 'pre-vote') {
    // A grant carries the proposed term, so that the pre-candidate does not discard it as stale.
    const answer = {
      type: 'pre-vote-response',
      from: core.id,
      to: from,
      term: granted ? term : core.term,
      granted,
    } as const;
    core.outbox.messages.push(answer);
    return;
  }
  if (granted) {
    core.electionElapsed = 0;
    core.vote = from;
  }
  core.sendAfterPersist({ type: 'vote-response', to: from, granted });
}

/** Handles a leadership transfer by campaigning immediately. */
export function onTimeoutNow(core: Core): void {
  if (core.role === 'follower') campaign(core, { transfer: true });
}

/** Replies to a leader of an older term. Any response in the current term makes it step down. */
export function answerStaleLeader(core: Core, to: MemberId): void {
  // Do not use an append-response: if the sender has since become leader of this term, it would misread the response as
  // information about this member's log.
  core.send({ type: 'heartbeat-response', to, context: 0n });
}

function heardLeader(core: Core, leader: MemberId): void {
  if (core.role !== 'follower') core.becomeFollower(core.term, leader);
  if (core.leader === leader) core.leaderTimeout.recordGap(core.electionElapsed);
  core.electionElapsed = 0;
  core.setLeader(leader);
}

/** Rejects an append. A rejection makes no durability promise, so it is sent without waiting for the disk. */
function refuse(core: Core, { from, prevIndex, prevTerm }: Append): void {
  const { log } = core;
  const hintIndex = log.lastIndexWithin(Math.min(prevIndex, log.lastIndex) as Index, prevTerm);
  const hintTerm = log.termOf(hintIndex) ?? (0 as Term);
  core.send({ type: 'append-response', to: from, index: prevIndex, rejected: true, hintIndex, hintTerm });
}

/** Acknowledges the log up to `index`. Consecutive appends between two Readys share one acknowledgement. */
function acknowledgeUpTo(core: Core, to: MemberId, index: Index): void {
  const pending = core.outbox.messagesAfterPersist;
  const previous = pending.at(-1);
  if (previous?.type === 'append-response' && previous.to === to && previous.term === core.term) {
    if (previous.index >= index) return;
    pending.pop();
  }
  const hintIndex = 0 as Index;
  const hintTerm = 0 as Term;
  core.sendAfterPersist({ type: 'append-response', to, index, rejected: false, hintIndex, hintTerm });
}

function collect(core: Core, message: Chunk): void {
  const { from: to, meta } = message;
  if (core.receiver?.continues(message) && core.receiver.isComplete) return;
  if (!core.receiver?.continues(message)) {
    if (message.offset !== 0) {
      const beginning = { index: meta.index, nextOffset: 0, rejected: true };
      core.sendAfterPersist({ type: 'snapshot-chunk-response', to, ...beginning });
      return;
    }
    core.receiver = new SnapshotReceiver(message);
  }
  const { chunk, nextOffset, rejected } = core.receiver.receive(message);
  if (chunk !== undefined) core.outbox.snapshotChunks.push(chunk);
  if (core.receiver.isComplete) return; // the response is sent after the snapshot is verified
  core.sendAfterPersist({ type: 'snapshot-chunk-response', to, index: meta.index, nextOffset, rejected });
}

/**
 * Called when the driver has verified a received snapshot. An intact snapshot replaces the log; a damaged one is
 * rejected and changes nothing.
 */
export function onSnapshotChecked(core: Core, meta: SnapshotMeta, isWhole: boolean): void {
  const { receiver, leader } = core;
  if (receiver === undefined || !receiver.isComplete || core.role !== 'follower') return;
  if (!receiver.isOf(leader, core.term, meta)) return; // a new leader sends its own snapshot
  core.receiver = undefined;
  if (!isWhole) {
    core.send({ type: 'snapshot-chunk-response', to: leader, index: meta.index, nextOffset: 0, rejected: true });
  } else if (meta.index > core.log.commit) restore(core, leader, receiver.meta);
  else acknowledgeUpTo(core, leader, core.log.commit);
}

/** See `RaftNode.adoptSnapshot`. */
export function adoptSnapshot(core: Core, meta: SnapshotMeta, term: Term): boolean {
  const { log } = core;
  const isInLog = log.termOf(meta.index) === meta.term;
  if (log.isInstalling || meta.index < log.applied || (!isInLog && meta.index <= log.commit)) return false;
  // A leader of an earlier term may lack entries that the snapshot covers, so none of its appends may follow it.
  if (term > core.term || core.role !== 'follower') core.becomeFollower(Math.max(term, core.term) as Term, NO_MEMBER);
  core.receiver = undefined;
  core.outbox.snapshotChunks = [];
  if (isInLog) log.skipTo(meta.index);
  else log.restore(meta.index, meta.term);
  core.configuration = configurationOf(meta.conf);
  core.outbox.snapshot = meta;
  return true;
}

function restore(core: Core, leader: MemberId, meta: SnapshotMeta): void {
  core.log.restore(meta.index, meta.term);
  core.configuration = configurationOf(meta.conf);
  core.outbox.snapshot = meta;
  acknowledgeUpTo(core, leader, meta.index);
}

function isContiguous({ prevIndex, entries }: Append): boolean {
  const first = entries[0];
  return first === undefined || (first.index === prevIndex + 1 && entries.at(-1)?.index === prevIndex + entries.length);
}
