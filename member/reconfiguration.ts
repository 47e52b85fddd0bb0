import type { MemberId } from '../base/brand.ts';
import { StoreError } from '../base/store-error.ts';
import type { Member as MemberRecord } from '../proto/gen/etcd.ts';
import type { RaftStatus } from '../raft/types.ts';

/** A member's view of the cluster, for checking a membership change. Times are on the monotonic clock. */
export interface ClusterView {
  readonly self: bigint;
  readonly members: readonly MemberRecord[];
  readonly nowMs: number;
  /**
   * How long a connection must have lasted to count as healthy. Source: etcd HealthInterval, five default election
   * timeouts.
   */
  readonly healthMs: number;
  readonly connectedSinceMs: (member: MemberId) => number | undefined;
}

/** A learner can be promoted once it has this fraction of the leader's log. Source: etcd readyPercentThreshold. */
const READY_SHARE = 0.9;

/**
 * Rejects adding a member unless the connected voters are still a quorum once it votes. A single member may add one.
 * Errors: NOT_ENOUGH_STARTED_MEMBERS, UNHEALTHY.
 * Source: etcd server.go, mayAddMember.
 */
export function checkAdd(view: ClusterView, { isLearner }: { readonly isLearner: boolean }): void {
  const voters = votersOf(view);
  if (!isLearner) assertStartedQuorum(voters, { joining: 1, isAlone: voters.length === 1 });
  // A voter that has never started is an unfinished addition, on which a second one would stack.
  const needed = voters.every(isStarted) ? votersNeededToAdd(voters.length) : voters.length;
  if (connectedVoters(view) < needed) throw new StoreError('UNHEALTHY');
}

/** Returns how many of the voters must be connected while a member is added. */
export function votersNeededToAdd(voters: number): number {
  return Math.min(voters, majorityOf(voters + 1));
}

/**
 * Rejects removing a voter if the remaining ones could lose their quorum.
 * Errors: NOT_ENOUGH_STARTED_MEMBERS, UNHEALTHY.
 * Source: etcd server.go, mayRemoveMember.
 */
export function checkRemove(view: ClusterView, id: bigint): void {
  const member = view.members.find(({ ID }) => ID === id);
  if (member?.isLearner) return;
  const voters = votersOf(view);
  assertStartedQuorum(
    voters.filter(({ ID }) => ID !== id),
    { joining: 0, isAlone: false },
  );
  // A member that is down is not part of the active quorum.
  if (id !== view.self && view.connectedSinceMs(id as MemberId) === undefined) return;
  if (connectedVoters(view) - 1 < 1 + Math.floor((voters.length - 1) / 2)) throw new StoreError('UNHEALTHY');
}

/** Rejects promoting a learner if too few voters have started. Errors: NOT_ENOUGH_STARTED_MEMBERS. */
export function checkPromote(view: ClusterView): void {
  const voters = votersOf(view);
  const started = voters.filter(isStarted).length + 1; // the learner counts as started
  if (started < majorityOf(voters.length + 1)) throw new StoreError('NOT_ENOUGH_STARTED_MEMBERS');
}

/**
 * Checks on the leader that a learner has caught up.
 * Errors: NOT_LEADER, MEMBER_NOT_FOUND, LEARNER_NOT_READY.
 * Source: etcd server.go, isLearnerReady.
 */
export function checkLearnerReady({ id: leader, role, progress }: RaftStatus, id: bigint): void {
  if (role !== 'leader') throw new StoreError('NOT_LEADER');
  const match = progress.find(({ member }) => member === id)?.match;
  const own = progress.find(({ member }) => member === leader)?.match ?? 0;
  if (match === undefined) throw new StoreError('MEMBER_NOT_FOUND');
  if (match < READY_SHARE * own) throw new StoreError('LEARNER_NOT_READY');
}

/**
 * Validates and sorts the peer URLs of a request.
 * Errors: MEMBER_URLS_INVALID unless there is at least one and each is http or https with only a host and port.
 * Source: etcd client/pkg/types/urls.go.
 */
export function peerUrlsOf(urls: readonly string[]): readonly string[] {
  const trimmed = urls.map((url) => url.trim());
  if (trimmed.length === 0 || !trimmed.every(isPeerUrl)) throw new StoreError('MEMBER_URLS_INVALID');
  return trimmed.sort();
}

function isPeerUrl(url: string): boolean {
  const match = /^https?:\/\/(?:\[[0-9a-fA-F:.%]+\]|[^/:@?#\s[\]]+):(\d{1,5})$/.exec(url);
  return match !== null && Number(match[1]) <= 65_535 && URL.canParse(url);
}

/** Requires the started voters to be a majority of the new configuration. A single member may always add a second. */
function assertStartedQuorum(
  voters: readonly MemberRecord[],
  { joining, isAlone }: { readonly joining: number; readonly isAlone: boolean },
): void {
  const started = voters.filter(isStarted).length;
  if (isAlone && started === 1) return;
  if (started < majorityOf(voters.length + joining)) throw new StoreError('NOT_ENOUGH_STARTED_MEMBERS');
}

function connectedVoters(view: ClusterView): number {
  return votersOf(view).filter(({ ID }) => {
    if (ID === view.self) return true;
    const sinceMs = view.connectedSinceMs(ID as MemberId);
    return sinceMs !== undefined && view.nowMs - sinceMs > view.healthMs;
  }).length;
}

function votersOf({ members }: ClusterView): readonly MemberRecord[] {
  return members.filter(({ isLearner }) => !isLearner);
}

/** Reports whether a member has started, which is when it publishes its name. */
function isStarted({ name }: MemberRecord): boolean {
  return name !== '';
}

function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}
