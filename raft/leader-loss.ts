/**
 * Failover. A follower gives its leader up when it times out, or at once on evidence that its process is gone. It
 * forgets the leader, which ends its leader lease, and starts a pre-vote. Only members that have given the leader up too
 * grant it, so one broken link deposes nobody. Followers do so at nearly the same time, and their rank decides between
 * them. Safety depends on none of this: the election follows the usual rules.
 */
import type { MemberId } from '../base/brand.ts';
import { NO_MEMBER } from '../base/brand.ts';
import { campaign, requestPreVote, requestPreVotes } from './candidate.ts';
import type { Core } from './core.ts';
import { LEADER_LOSS_HEARTBEATS } from './limits.ts';
import type { Message } from './types.ts';

type VoteRequest = Extract<Message, { type: 'pre-vote' | 'vote' }>;

/** Handles the report that `member` is gone. Does nothing unless this member follows it and uses pre-votes. */
export function onMemberGone(core: Core, member: MemberId): void {
  if (core.role !== 'follower' || core.leader !== member || !core.options.preVote) return;
  core.leaderLoss = { leader: member, electionElapsed: core.electionElapsed, ticks: 0 };
  core.setLeader(NO_MEMBER);
  campaign(core, { transfer: false });
}

/** Advances the time of a member that does not lead, and campaigns when it is due. */
export function tickElection(core: Core): void {
  tickLeaderLoss(core);
  core.electionElapsed++;
  if (core.leader !== NO_MEMBER && core.options.preVote) {
    if (core.electionElapsed >= core.leaderTimeout.ticks) onLeaderTimeout(core);
  } else if (core.electionElapsed >= core.electionTimeout) campaign(core, { transfer: false });
  // A voter ignores the request while its lease lasts, and may not campaign itself when that ends.
  else if (core.isFirstPreVote) requestPreVotes(core);
}

function onLeaderTimeout(core: Core): void {
  core.leaderTimeout.suspect(core.leader, core.electionElapsed);
  campaign(core, { transfer: false });
  core.isFirstPreVote = core.role === 'pre-candidate';
}

/**
 * Expires the evidence. The member then follows the leader again and restores its lease, so that links which fail one
 * after the other do not add up to a quorum.
 */
function tickLeaderLoss(core: Core): void {
  const loss = core.leaderLoss;
  if (loss === undefined) return;
  if (++loss.ticks < LEADER_LOSS_HEARTBEATS * core.options.heartbeatTicks) return;
  core.becomeFollower(core.term, loss.leader);
  core.electionElapsed = loss.electionElapsed + loss.ticks - 1; // the caller counts this tick
}

/**
 * Decides between two members that have just lost the leader, which would otherwise split the vote. The more complete
 * log wins, then the lower id. Returns true if this member wins, in which case the request must not be granted; if it
 * loses, it ends its own campaign. Later campaigns have no ranks, so a member that cannot win blocks no other for long.
 */
export function outranksRival(core: Core, rival: VoteRequest): boolean {
  const hasJustLostLeader = core.leaderLoss !== undefined || core.isFirstPreVote;
  if (!hasJustLostLeader || core.role !== 'pre-candidate' || rival.term <= core.term) return false;
  const { log } = core;
  const isTie = rival.lastTerm === log.lastTerm && rival.lastIndex === log.lastIndex;
  if (isTie ? rival.from < core.id : log.isUpToDate(rival.lastIndex, rival.lastTerm)) {
    core.becomeFollower(core.term, NO_MEMBER);
    core.leaderLoss = undefined; // the lease must not return before the rival's vote request, which waits for its disk
    return false;
  }
  // The rival ignored the first request if it arrived before the rival lost the leader.
  requestPreVote(core, rival.from);
  return true;
}
