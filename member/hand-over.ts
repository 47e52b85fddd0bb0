import { type MemberId, NO_MEMBER } from '../base/brand.ts';
import { StoreError } from '../base/store-error.ts';
import { type Deadline, pause } from './clients/deadline.ts';
import type { MemberComponents } from './components.ts';
import { MEMBER_LIMITS } from './limits.ts';

/**
 * Transfers leadership to another member. Errors: NOT_LEADER, BAD_LEADER_TRANSFEREE, UNKNOWN if the transfer times out.
 */
export async function moveLeader(context: MemberComponents, to: MemberId, deadline: Deadline): Promise<void> {
  const { member } = context;
  const { clock } = member.io;
  if (!member.isLeader) throw new StoreError('NOT_LEADER');
  if (!member.machine.conf().voters.includes(to)) throw new StoreError('BAD_LEADER_TRANSFEREE');
  transfer(context, to);
  while (member.leader !== to) {
    if (clock.nowMs() >= deadline.atMs)
      throw new StoreError('UNKNOWN', 'etcdserver: request timed out, leader transfer took too long');
    await pause(clock, MEMBER_LIMITS.transferCheckMs);
  }
}

/**
 * Transfers leadership before a clean stop, so that clients need not wait for an election. If the successor is stopping
 * too, tries the next one, and gives up when none is left.
 */
export async function handOver(context: MemberComponents): Promise<void> {
  const { member } = context;
  const { clock } = member.io;
  const untilMs = clock.nowMs() + MEMBER_LIMITS.transferElectionTimeouts * member.times.electionMs;
  const isOver = (): boolean => clock.nowMs() >= untilMs;
  for (let successor = successorOf(context); successor !== undefined && !isOver(); successor = successorOf(context)) {
    transfer(context, successor);
    do await pause(clock, MEMBER_LIMITS.transferCheckMs);
    while ((member.isLeader || member.leader === NO_MEMBER) && isConnected(context, successor) && !isOver());
  }
}

function transfer({ raft, driver }: MemberComponents, to: MemberId): void {
  raft.transferLeader(to);
  driver.schedule();
}

/** Returns the most up-to-date connected voter, or undefined if there is none or this member is not the leader. */
function successorOf(context: MemberComponents): MemberId | undefined {
  if (!context.member.isLeader) return undefined;
  return context.raft
    .status()
    .progress.filter(({ member, learner, recentActive }) => !learner && recentActive && isConnected(context, member))
    .sort((a, b) => b.match - a.match)[0]?.member;
}

/** Reports whether a peer is connected. Returns false for this member itself. */
function isConnected({ peers }: MemberComponents, other: MemberId): boolean {
  return peers.connectedSinceMs(other) !== undefined;
}
