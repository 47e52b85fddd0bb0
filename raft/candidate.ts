import type { MemberId, Term } from '../base/brand.ts';
import { NO_MEMBER } from '../base/brand.ts';
import type { Core } from './core.ts';
import { becomeLeader } from './leader.ts';
import { isVoter, membersOf } from './membership.ts';
import { voteResult } from './quorum.ts';
import type { Message } from './types.ts';

/**
 * Starts a campaign, unless this member is not a voter or has a committed but unapplied membership change (it would
 * count votes against an outdated configuration). A leadership transfer skips the pre-vote because the leader requested
 * it.
 */
export function campaign(core: Core, { transfer }: { readonly transfer: boolean }): void {
  if (core.role === 'leader' || !core.isPromotable()) return;
  if (core.log.hasConfEntry(core.log.applied, core.log.commit)) return;
  if (core.options.preVote && !transfer) startPreVote(core);
  else startElection(core, transfer);
}

/** Records a vote response if its type matches the current campaign. */
export function onVoteResponse(
  core: Core,
  message: Extract<Message, { type: 'pre-vote-response' | 'vote-response' }>,
): void {
  const expected = core.role === 'pre-candidate' ? 'pre-vote-response' : 'vote-response';
  if (message.type !== expected || (core.role !== 'pre-candidate' && core.role !== 'candidate')) return;
  recordVote(core, message.from, message.granted);
}

/** Called when this member's vote for itself is durable. The vote counts only from then on. */
export function onOwnVotePersisted(core: Core, term: Term): void {
  if (core.role === 'candidate' && core.term === term) recordVote(core, core.id, true);
}

/**
 * Checks whether an election could be won without incrementing the term, so that a member that cannot win does not
 * disrupt the leader (Raft thesis §9.6).
 */
function startPreVote(core: Core): void {
  core.enterTerm(core.term);
  core.role = 'pre-candidate';
  core.setLeader(NO_MEMBER);
  requestPreVotes(core);
  recordVote(core, core.id, true);
}

/** Asks the voters that have not responded to the current pre-vote. */
export function requestPreVotes(core: Core): void {
  for (const to of otherVoters(core)) if (!core.votes.has(to)) requestPreVote(core, to);
}

/** Asks a voter whether it would vote for this member in the next term. */
export function requestPreVote(core: Core, to: MemberId): void {
  const { lastIndex, lastTerm } = core.log;
  const term = (core.term + 1) as Term;
  core.outbox.messages.push({ type: 'pre-vote', from: core.id, to, term, lastIndex, lastTerm, transfer: false });
}

/**
 * Starts an election. Vote requests, like vote responses, are sent only after the term and vote are durable. Otherwise
 * a member that crashed could campaign again in the same term with a shorter log and be elected by votes that were cast
 * for the longer one.
 */
function startElection(core: Core, transfer: boolean): void {
  core.enterTerm((core.term + 1) as Term);
  core.role = 'candidate';
  core.vote = core.id;
  core.setLeader(NO_MEMBER);
  const { lastIndex, lastTerm } = core.log;
  for (const to of otherVoters(core)) core.sendAfterPersist({ type: 'vote', to, lastIndex, lastTerm, transfer });
}

function recordVote(core: Core, from: MemberId, granted: boolean): void {
  if (!core.votes.has(from)) core.votes.set(from, granted);
  const result = voteResult(core.configuration, core.votes);
  if (result === 'lost') core.becomeFollower(core.term, NO_MEMBER);
  else if (result === 'won' && core.role === 'pre-candidate') startElection(core, false);
  else if (result === 'won') becomeLeader(core);
}

function otherVoters(core: Core): readonly MemberId[] {
  return membersOf(core.configuration).filter((member) => member !== core.id && isVoter(core.configuration, member));
}
