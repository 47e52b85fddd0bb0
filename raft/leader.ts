import type { Index, MemberId } from '../base/brand.ts';
import { NO_MEMBER } from '../base/brand.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import { decodeConfChange, encodeConfChange } from './conf-change.ts';
import type { Core, Leadership } from './core.ts';
import { entryBytes } from './log.ts';
import { changeConfiguration, isMember, isVoter, LEAVE_JOINT, membersOf } from './membership.ts';
import { Progress } from './progress.ts';
import { quorumValue, voteResult } from './quorum.ts';
import { confirmReads, raceForReads, serveReads } from './reading.ts';
import { acknowledge, replicate } from './replication.ts';
import type { Entry, Message } from './types.ts';

type Proposal = { readonly type: Entry['type']; readonly data: Uint8Array };

/** Makes an elected candidate the leader: resets the followers' progress and appends an empty entry in the new term. */
export function becomeLeader(core: Core): void {
  core.enterTerm(core.term);
  core.role = 'leader';
  core.setLeader(core.id);
  const leadership: Leadership = {
    progress: new Map(),
    // The tail of the log may contain a membership change, so wait until all of it is applied.
    pendingConfIndex: core.log.lastIndex,
    transferee: NO_MEMBER,
    readRace: true,
    readsSeen: 0,
  };
  core.leadership = leadership;
  updateMembers(core, leadership, { recentActive: false });
  // Entries of older terms are committed only through an entry of this term (Raft paper §5.4.2), so append one now.
  core.log.append(core.term, 'normal', EMPTY_BYTES);
}

export function tickLeader(core: Core, leadership: Leadership): void {
  core.electionElapsed++;
  core.heartbeatElapsed++;
  if (core.electionElapsed >= core.options.electionTicks) {
    core.electionElapsed = 0;
    leadership.transferee = NO_MEMBER; // abort a transfer that has not finished within an election timeout
    if (core.options.checkQuorum && !checkQuorum(core, leadership)) {
      core.becomeFollower(core.term, NO_MEMBER);
      return;
    }
  }
  for (const progress of leadership.progress.values()) {
    progress.silentTicks++;
    progress.sender?.tick();
  }
  if (core.heartbeatElapsed < core.options.heartbeatTicks) return;
  core.heartbeatElapsed = 0;
  leadership.readRace = true;
  broadcastHeartbeat(core, leadership);
}

/** Generates the entries and messages that follow from the leader's state. Called before each Ready. */
export function prepareReady(core: Core, leadership: Leadership): void {
  leaveJointWhenDue(core, leadership);
  replicate(core, leadership);
  serveReads(core, leadership);
}

/**
 * Appends all of the proposals or none. Returns false if they are dropped: a leadership transfer is in progress, a
 * limit is reached, or a membership change is not allowed.
 */
export function appendProposals(core: Core, leadership: Leadership, proposals: readonly Proposal[]): boolean {
  if (leadership.transferee !== NO_MEMBER || !leadership.progress.has(core.id)) return false;
  const { log } = core;
  let bytes = 0;
  let changes = 0;
  for (const proposal of proposals) {
    bytes += entryBytes(proposal);
    if (proposal.type === 'normal') continue;
    if (++changes > 1 || !mayChangeConfiguration(core, leadership, proposal.data)) return false;
  }
  const uncommitted = log.bytesBetween(log.commit, log.lastIndex);
  if (uncommitted > 0 && uncommitted + bytes > core.options.maxUncommittedBytes) return false;
  for (const { type, data } of proposals) {
    const index = log.append(core.term, type, data);
    if (type === 'conf') leadership.pendingConfIndex = index;
  }
  return true;
}

/** Handles a response to the leader in its current term. */
export function stepLeader(core: Core, leadership: Leadership, message: Message): void {
  const progress = leadership.progress.get(message.from);
  if (progress === undefined) return;
  progress.recentActive = true;
  progress.silentTicks = 0;
  progress.isLeftBehind = false;
  switch (message.type) {
    case 'append-response':
      onAppendResponse(core, leadership, progress, message);
      return;
    case 'heartbeat-response':
      onHeartbeatResponse(core, leadership, progress, message);
      return;
    case 'snapshot-chunk-response':
      if (progress.sender?.meta?.index !== message.index) return;
      progress.snapshotBytes = message.nextOffset;
      if (message.rejected) progress.sender.refuse(message.nextOffset);
      else progress.sender.acknowledge(message.nextOffset);
      return;
    default:
      return; // addressed to a role that this member no longer has
  }
}

/** Called when the leader's own entries are durable. Only then do they count toward a quorum (Raft thesis §10.2.1). */
export function onOwnPersisted(core: Core, leadership: Leadership): void {
  if (leadership.progress.get(core.id)?.advanceTo(core.log.stable)) advanceCommit(core, leadership);
}

/** Starts a leadership transfer to a voter. The transfer completes once that voter has the whole log. */
export function startTransfer(core: Core, leadership: Leadership, to: MemberId): void {
  const progress = leadership.progress.get(to);
  if (progress === undefined || progress.learner || to === leadership.transferee) return;
  leadership.transferee = to === core.id ? NO_MEMBER : to;
  if (to === core.id) return;
  core.electionElapsed = 0; // the transfer gets a full election timeout
  if (progress.match === core.log.lastIndex) core.send({ type: 'timeout-now', to });
  else progress.nudged = true;
}

/** Steps down and asks the active voter with the longest log to campaign immediately. `avoided` ones come last. */
export function stepDown(core: Core, leadership: Leadership, avoided: readonly MemberId[] = []): void {
  const rankOf = (member: MemberId): number => (avoided.includes(member) ? 1 : 0);
  const [successor] =
    [...leadership.progress]
      .filter(([member, { recentActive, learner }]) => member !== core.id && recentActive && !learner)
      .sort(([a, first], [b, second]) => rankOf(a) - rankOf(b) || second.match - first.match)[0] ?? [];
  core.becomeFollower(core.term, NO_MEMBER);
  if (successor !== undefined) core.send({ type: 'timeout-now', to: successor });
}

/** Called after a configuration change. The leader steps down if it is no longer a voter (Raft thesis §4.2.2). */
export function onConfigurationChanged(core: Core, leadership: Leadership): void {
  updateMembers(core, leadership, { recentActive: true });
  raceForReads(core, leadership);
  if (!isVoter(core.configuration, core.id)) {
    stepDown(core, leadership);
    return;
  }
  const { transferee } = leadership;
  if (transferee !== NO_MEMBER && !isVoter(core.configuration, transferee)) leadership.transferee = NO_MEMBER;
  advanceCommit(core, leadership); // the new quorum may be smaller
  confirmReads(core, leadership);
}

function onAppendResponse(
  core: Core,
  leadership: Leadership,
  progress: Progress,
  message: Extract<Message, { type: 'append-response' }>,
): void {
  if (!acknowledge(core, progress, message)) return;
  advanceCommit(core, leadership);
  if (message.from === leadership.transferee && progress.match === core.log.lastIndex) {
    core.send({ type: 'timeout-now', to: message.from });
  }
}

function onHeartbeatResponse(
  core: Core,
  leadership: Leadership,
  progress: Progress,
  message: Extract<Message, { type: 'heartbeat-response' }>,
): void {
  progress.probeSent = false;
  progress.nudged = progress.match < progress.next - 1; // in-flight appends may have been lost
  const round = Number(message.context);
  if (round <= progress.readRound || round > core.reads.newestContext) return;
  progress.readRound = round;
  confirmReads(core, leadership);
}

function advanceCommit(core: Core, leadership: Leadership): void {
  const { log } = core;
  const reached = quorumValue(core.configuration, (voter) => leadership.progress.get(voter)?.match ?? 0);
  // Count only entries of our own term: an older entry on a majority can still be overwritten by a future leader
  // (Raft paper §5.4.2, figure 8).
  if (reached <= log.commit || log.termOf(reached as Index) !== core.term) return;
  log.commitTo(reached as Index);
}

function broadcastHeartbeat(core: Core, leadership: Leadership): void {
  const context = BigInt(core.reads.newestContext);
  for (const [member, { match }] of leadership.progress) {
    if (member === core.id) continue;
    // A follower must not commit entries that it may not have.
    core.send({ type: 'heartbeat', to: member, commit: Math.min(match, core.log.commit) as Index, context });
  }
}

/** Reports whether a quorum has been active since the last check, and resets the activity flags. */
function checkQuorum(core: Core, leadership: Leadership): boolean {
  const heard = new Map<MemberId, boolean>();
  for (const [member, progress] of leadership.progress) {
    heard.set(member, member === core.id || progress.recentActive);
    progress.recentActive = false;
  }
  return voteResult(core.configuration, heard) === 'won';
}

function mayChangeConfiguration(core: Core, leadership: Leadership, data: Uint8Array): boolean {
  if (leadership.pendingConfIndex > core.log.applied) return false;
  const change = decodeConfChange(data);
  return change !== undefined && changeConfiguration(core.configuration, change).type === 'changed';
}

function leaveJointWhenDue(core: Core, leadership: Leadership): void {
  if (!core.configuration.autoLeave || leadership.pendingConfIndex > core.log.applied) return;
  if (leadership.transferee !== NO_MEMBER) return;
  leadership.pendingConfIndex = core.log.append(core.term, 'conf', encodeConfChange(LEAVE_JOINT));
}

/** Updates `progress` to match the configuration. Existing members keep their progress; new ones start in `probe`. */
function updateMembers(core: Core, leadership: Leadership, fresh: { readonly recentActive: boolean }): void {
  const before = new Map(leadership.progress);
  const next = (core.log.lastIndex + 1) as Index;
  leadership.progress.clear();
  for (const member of membersOf(core.configuration)) {
    const learner = !isVoter(core.configuration, member);
    const progress = before.get(member) ?? new Progress(next, { ...core.options, ...fresh, learner });
    progress.learner = learner;
    if (member === core.id) progress.state = 'replicate'; // the leader never probes its own log
    leadership.progress.set(member, progress);
  }
  if (isMember(core.configuration, core.id)) leadership.progress.get(core.id)?.advanceTo(core.log.stable);
}
