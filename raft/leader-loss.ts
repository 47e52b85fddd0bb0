/**
 * Fast failover. A follower that has evidence that the leader's process is gone does not wait for its election timeout:
 * it forgets the leader, which ends its leader lease, and starts a pre-vote. Only members with the same evidence grant
 * that pre-vote, so a quorum must have lost the leader at nearly the same time, and one broken link deposes nobody.
 * Safety never depends on the evidence: the election follows the usual rules.
 */
import type { MemberId } from '../base/brand.ts';
import { NO_MEMBER } from '../base/brand.ts';
import { campaign, requestPreVote } from './candidate.ts';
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

/**
 * Expires the evidence. The member then follows the leader again and restores its lease, so that links which fail one
 * after the other do not add up to a quorum.
 */
export function tickLeaderLoss(core: Core): void {
  const loss = core.leaderLoss;
  if (loss === undefined) return;
  if (++loss.ticks < LEADER_LOSS_HEARTBEATS * core.options.heartbeatTicks) return;
  core.becomeFollower(core.term, loss.leader);
  core.electionElapsed = loss.electionElapsed + loss.ticks - 1; // the caller counts this tick
}

/**
 * Decides between two members that lost the leader at the same moment, which would otherwise split the vote. The more
 * complete log wins, then the lower id. Returns true if this member wins, in which case the request must not be
 * granted; if it loses, it ends its own campaign.
 */
export function outranksRival(core: Core, rival: VoteRequest): boolean {
  if (core.leaderLoss === undefined || core.role !== 'pre-candidate' || rival.term <= core.term) return false;
  const { log } = core;
  const isTie = rival.lastTerm === log.lastTerm && rival.lastIndex === log.lastIndex;
  if (isTie ? rival.from < core.id : log.isUpToDate(rival.lastIndex, rival.lastTerm)) {
    core.becomeFollower(core.term, NO_MEMBER);
    core.leaderLoss = undefined; // the lease must not return before the rival's vote request, which waits for its disk
    return false;
  }
  // The rival ignored the first request if it arrived before the rival's own evidence.
  requestPreVote(core, rival.from);
  return true;
}

/**
 * Campaigns in place of a pre-candidate whose log is too short to win, if this member's leader lease has expired too.
 * Under load one follower is usually behind, so otherwise only the other one's timeout would count.
 */
export function replaceLaggingCandidate(core: Core, rival: VoteRequest): void {
  const hasExpiredLease = core.options.checkQuorum && core.leader !== NO_MEMBER && !core.hasLeaderLease();
  if (hasExpiredLease && rival.term > core.term && !core.log.isUpToDate(rival.lastIndex, rival.lastTerm))
    campaign(core, { transfer: false });
}
