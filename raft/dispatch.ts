import { unreachable } from '../base/assert.ts';
import { NO_MEMBER } from '../base/brand.ts';
import { onVoteResponse } from './candidate.ts';
import type { Core } from './core.ts';
import { answerStaleLeader, onAppend, onHeartbeat, onSnapshotChunk, onTimeoutNow, onVoteRequest } from './follower.ts';
import { appendProposals, startTransfer, stepLeader } from './leader.ts';
import { outranksRival } from './leader-loss.ts';
import type { Message } from './types.ts';

type Request = Extract<Message, { type: 'propose' | 'read-index' | 'transfer-leader' }>;
type InTerm = Exclude<Message, Request>;

/** Processes one message: handles its term first, then dispatches on its type. */
export function step(core: Core, message: Message): void {
  if (message.to !== core.id) return;
  core.leaderTimeout.heard(message.from);
  if (message.type === 'propose' || message.type === 'read-index' || message.type === 'transfer-leader') {
    stepRequest(core, message); // these requests are valid in any term
    return;
  }
  if (message.term > core.term && !enterHigherTerm(core, message)) return;
  if (message.term < core.term) stepStale(core, message);
  else stepInTerm(core, message);
}

/** Handles a request addressed to the leader. Other members reject it, because forwarding could create a loop. */
function stepRequest(core: Core, message: Request): void {
  const { leadership } = core;
  switch (message.type) {
    case 'propose':
      if (leadership !== undefined && appendProposals(core, leadership, message.entries)) return;
      core.send({ type: 'propose-response', to: message.from, dropped: true });
      return;
    case 'read-index': {
      const { from, context, term } = message;
      const isTaken = leadership !== undefined && core.reads.add({ from, context, isInTerm: term === core.term });
      if (!isTaken) core.refuseRead(from, context);
      return;
    }
    case 'transfer-leader':
      if (leadership !== undefined) startTransfer(core, leadership, message.transferee);
      return;
    default:
      unreachable(message);
      return;
  }
}

/** Handles a message with a higher term, usually by becoming a follower. Returns false if it must be ignored. */
function enterHigherTerm(core: Core, message: InTerm): boolean {
  if (message.type === 'pre-vote' || message.type === 'vote') {
    if (!message.transfer && core.hasLeaderLease()) return false;
    if (message.type === 'pre-vote') return true; // a pre-vote proposes a term without entering it
  }
  // A granted pre-vote carries the term that this member proposed, which no member has entered yet.
  if (message.type === 'pre-vote-response' && message.granted) return true;
  const isLeaders = message.type === 'append' || message.type === 'heartbeat' || message.type === 'snapshot-chunk';
  core.becomeFollower(message.term, isLeaders ? message.from : NO_MEMBER);
  return true;
}

/**
 * Handles a message from an older term. The message has no effect, but two kinds of sender need a reply to make
 * progress: a leader that this member ignores while the leader's followers ignore this member's campaigns, and a
 * pre-candidate whose term is behind.
 */
function stepStale(core: Core, message: InTerm): void {
  const { preVote, checkQuorum } = core.options;
  const isLeaders = message.type === 'append' || message.type === 'heartbeat' || message.type === 'snapshot-chunk';
  if (isLeaders && (preVote || checkQuorum)) answerStaleLeader(core, message.from);
  else if (message.type === 'pre-vote') core.send({ type: 'pre-vote-response', to: message.from, granted: false });
}

function stepInTerm(core: Core, message: InTerm): void {
  switch (message.type) {
    case 'pre-vote':
      if (!outranksRival(core, message)) onVoteRequest(core, message);
      return;
    case 'vote':
      onVoteRequest(core, message);
      return;
    case 'pre-vote-response':
    case 'vote-response':
      onVoteResponse(core, message);
      return;
    case 'append':
    case 'heartbeat':
    case 'snapshot-chunk':
      // A term has at most one leader, so a leader ignores another member that claims to lead it.
      if (core.role !== 'leader') stepFollower(core, message);
      return;
    case 'timeout-now':
      onTimeoutNow(core);
      return;
    case 'append-response':
    case 'heartbeat-response':
    case 'snapshot-chunk-response':
      if (core.leadership !== undefined) stepLeader(core, core.leadership, message);
      return;
    case 'read-index-response':
      onReadAnswer(core, message);
      return;
    case 'propose-response':
      return; // handled by the driver; proposals have no identity in this module
    default:
      unreachable(message);
      return;
  }
}

function stepFollower(
  core: Core,
  message: Extract<Message, { type: 'append' | 'heartbeat' | 'snapshot-chunk' }>,
): void {
  switch (message.type) {
    case 'append':
      onAppend(core, message);
      return;
    case 'heartbeat':
      onHeartbeat(core, message);
      return;
    case 'snapshot-chunk':
      onSnapshotChunk(core, message);
      return;
    default:
      unreachable(message);
      return;
  }
}

function onReadAnswer(
  core: Core,
  { context, index, rejected }: Extract<Message, { type: 'read-index-response' }>,
): void {
  if (!core.forwardedReads.settle(context)) return;
  if (rejected) core.outbox.readsDropped.push(context);
  else core.outbox.reads.push({ context, index });
}
