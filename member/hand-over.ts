import { type MemberId, NO_MEMBER } from '../base/brand.ts';
import { StoreError } from '../base/store-error.ts';
import { type Deadline, pause } from './clients/deadline.ts';
import { MEMBER_LIMITS } from './limits.ts';
import type { MemberParts } from './parts.ts';

/** Hands leadership to another member. Errors: NOT_LEADER, BAD_LEADER_TRANSFEREE, UNKNOWN when it did not take over. */
export async function moveLeader(context: MemberParts, to: MemberId, deadline: Deadline): Promise<void> {
  const { member } = context;
  const { clock } = member.io;
  if (!member.isLeader) throw new StoreError('NOT_LEADER');
  if (!member.machine.conf().voters.includes(to)) throw new StoreError('BAD_LEADER_TRANSFEREE');
  transfer(context, to);
  while (member.leader !== to) {
    if (clock.nowMs() >= deadline.atMs)
      throw new StoreError('UNKNOWN', 'etcdserver: request timed out, leader transfer took too long');
    await pause(clock, MEMBER_LIMITS.transferLookMs);
  }
}

/**
 * Clients need not wait for an election when the leader goes on purpose. Whoever is to take over may be stopping as
 * well: then the next one is asked, and nobody when this member is the last.
 */
export async function handOver(context: MemberParts): Promise<void> {
  const { member } = context;
  const { clock } = member.io;
  const untilMs = clock.nowMs() + MEMBER_LIMITS.transferElectionTimeouts * member.times.electionMs;
  const isOver = (): boolean => clock.nowMs() >= untilMs;
  for (let heir = heirOf(context); heir !== undefined && !isOver(); heir = heirOf(context)) {
    transfer(context, heir);
    do await pause(clock, MEMBER_LIMITS.transferLookMs);
    while ((member.isLeader || member.leader === NO_MEMBER) && isConnected(context, heir) && !isOver());
  }
}

function transfer({ raft, driver }: MemberParts, to: MemberId): void {
  raft.transferLeader(to);
  driver.schedule();
}

/** Who takes over from this member, if it leads: the voter that is farthest along. */
function heirOf(context: MemberParts): MemberId | undefined {
  if (!context.member.isLeader) return undefined;
  return context.raft
    .status()
    .progress.filter(({ member, learner, recentActive }) => !learner && recentActive && isConnected(context, member))
    .sort((a, b) => b.match - a.match)[0]?.member;
}

/** False for this member itself. */
function isConnected({ peers }: MemberParts, other: MemberId): boolean {
  return peers.connectedSinceMs(other) !== undefined;
}
