import { type Index, type MemberId, NO_MEMBER } from '../base/brand.ts';
import { messageOf } from '../base/error-message.ts';
import { COMMAND_FORMAT, encodeLogCommand } from '../proto/command.ts';
import { RAFT_DEFAULTS } from '../raft/limits.ts';
import { createRaft } from '../raft/node.ts';
import type { RaftNode, SnapshotMeta } from '../raft/types.ts';
import { isAccused } from '../storage/machine/alarms.ts';
import { WatchHub } from '../watch/hub.ts';
import { FRAGMENT_OVERHEAD_BYTES, WATCH_LIMITS } from '../watch/limits.ts';
import { Replica } from './apply/replica.ts';
import { SignedTokens } from './auth/signed-tokens.ts';
import { SimpleTokens } from './auth/simple-tokens.ts';
import type { TokenProvider } from './auth/token-provider.ts';
import { LeaseCheckpoints } from './background/lease-checkpoints.ts';
import { LeaseKeeper } from './background/lease-keeper.ts';
import { Scrubber } from './background/scrubber.ts';
import { Slowness } from './background/slowness.ts';
import { SpaceReclaimer } from './background/space-reclaimer.ts';
import { LinearizableReads } from './clients/linearizable-reads.ts';
import type { ProposalData } from './clients/pending.ts';
import { Proposals } from './clients/proposals.ts';
import { WatchService } from './clients/watch-service.ts';
import { DEFAULT_AUTH, peerAddressOf } from './config.ts';
import type { MemberContext } from './context.ts';
import { Driver, type DriverOptions } from './driver.ts';
import { failureOf } from './failure.ts';
import { FITNESS_LIMITS, MEMBER_LIMITS, MEMORY_LIMITS, REPAIR_LIMITS } from './limits.ts';
import type { LocalMember } from './local-member.ts';
import { SlowDisk } from './log/disk-watch.ts';
import { FollowerLog } from './log/follower-log.ts';
import { reserveForSnapshot } from './log/incoming-space.ts';
import { LogCompactor } from './log/log-compactor.ts';
import { SnapshotReceiver } from './log/snapshot-receiver.ts';
import { SnapshotSender } from './log/snapshot-sender.ts';
import { freeBytesAt } from './member-io.ts';
import { answerPeer, answerPropose, positionsOf, proposeCall } from './peer-calls.ts';
import type { PeerQuestion, PeerResult } from './peers/calls.ts';
import { Peers, resultOf } from './peers/peers.ts';
import { RemovalReports } from './peers/removal-reports.ts';
import { answerFounding } from './start/founding-calls.ts';
import { StartElection } from './start/start-election.ts';
import { walPath } from './start/wal-place.ts';

/**
 * Connects the components of a member. Each function creates one of them. Dependencies that a component
 * needs only at run time are looked up in the context when they are used.
 */

export function makeRaft({ member, opened }: MemberContext): RaftNode {
  return createRaft(raftOptions(member), opened.raftState);
}

function raftOptions(member: LocalMember): Parameters<typeof createRaft>[0] {
  const { electionTicks, heartbeatTicks, preVote } = member.config;
  return {
    ...RAFT_DEFAULTS,
    ...member.config.raftLimits,
    id: member.id,
    seed: member.io.random.uint32(),
    ...(electionTicks !== undefined && { electionTicks }),
    ...(heartbeatTicks !== undefined && { heartbeatTicks }),
    ...(preVote !== undefined && { preVote }),
  };
}

export function makeReplica(context: MemberContext): Replica {
  const { member, events, metrics } = context;
  const { raftState, machine, backends, damage } = context.opened;
  return new Replica(machine, backends.backend, {
    clock: member.io.clock,
    maxUnwrittenBytes: () => member.budget.plan.bufferBytes,
    wantsPrevious: () => context.watches.hub.wantsPrevious,
    isAwaited: (commandId) => context.proposals.isPending(commandId),
    maxEvents: () => context.watches.maxEvents,
    fits: (bytes) => member.budget.fits('responses', bytes),
    persisted: (raftState.entries.at(-1)?.index ?? raftState.snapshot.index) as Index,
    onApplied: (applied, entry) => events.onApplied(applied, entry),
    onConfChange: (change) => context.raft.applyConfChange(change),
    onBatch: (index) => {
      events.onBatch(index);
      context.snapshots.applied(index);
    },
    onWritten: (ms) => {
      metrics.backendCommit.observe(ms / 1000);
      context.compactor.check();
      context.followerLog.check();
    },
    onCompacted: (revision) => {
      events.report({ type: 'storeCompacted', revision });
      context.reclaimer.compacted(revision);
    },
    onDamage: (error) => {
      context.checkpointer.rowMissing(error.message);
      damage.report(error);
    },
    onFailure: (error) => events.onFailure(error),
  });
}

export function makeWatches(context: MemberContext): WatchService {
  const { member, events } = context;
  const { machine } = context.replica;
  const { revision, compactRevision } = machine;
  const fragmentBytes = member.limits.maxRequestBytes + FRAGMENT_OVERHEAD_BYTES;
  const { budget } = member;
  const limits = {
    ...WATCH_LIMITS,
    fragmentBytes,
    outboxBytes: Math.min(WATCH_LIMITS.outboxBytes, budget.plan.outboxBytes),
    catchUpBytes: Math.min(WATCH_LIMITS.catchUpBytes, budget.plan.outboxBytes),
    ...member.config.watchLimits,
  };
  return new WatchService({
    clock: member.io.clock,
    hub: new WatchHub({
      clusterId: member.clusterId,
      memberId: member.id,
      revision,
      compactRevision,
      limits,
    }),
    replica: context.replica,
    budget,
    progressIntervalMs: member.times.progressIntervalMs,
    jitter: () => member.io.random.uint32() / 2 ** 32,
    onFailure: (error) => events.onFailure(error),
  });
}

export function makeReads(context: MemberContext): LinearizableReads {
  const { member } = context;
  return new LinearizableReads({
    clock: member.io.clock,
    applied: context.replica.applied,
    ask: (round) => {
      context.clientActivity.asked();
      context.driver.readIndex(round);
    },
    onLoneRead: member.io.expectMessage,
    maxWaiting: member.limits.maxWaitingReads,
    firstContext: freshId(member),
  });
}

export function makePeers(context: MemberContext): Peers {
  const { member, events } = context;
  const { network, clock, random } = member.io;
  return new Peers({
    network,
    clock,
    random,
    electionMs: member.times.electionMs,
    self: {
      clusterId: member.clusterId,
      memberId: member.id,
      serverVersion: member.config.serverVersion,
      addresses: member.config.advertisePeerUrls.map((url) => peerAddressOf(url)),
      commandFormat: COMMAND_FORMAT,
      clusterFormat: () => member.machine.clusterFormat,
      founding: () => context.founding.record,
      descent: () => context.keeper.descent,
    },
    movedPeerHosts: member.config.movedPeerHosts,
    isRemoved: (id) => member.machine.isMemberRemoved(id as MemberId),
    onMessage: (message) => events.onMessage(message),
    onUnreachable: (id) => context.raft.reportUnreachable(id),
    onGone: (id) => {
      context.raft.reportGone(id);
      context.driver.schedule();
    },
    onCall: (from, call) => answer(context, from as MemberId, call),
    onEvent: (event) => {
      events.report(event);
      if (event.type !== 'connected') return;
      context.removalReports.connected(event.peer as MemberId);
      context.founding.connected(event.peer as MemberId);
      context.startElection?.connected();
    },
    onHeard: (id) => context.startElection?.heard(id),
    onRemoved: (reporter, hello) => context.removalReports.reported(reporter, hello),
    onAccepted: (hello) => void context.keeper.learn(hello).catch((error: unknown) => events.onFailure(error)),
  });
}

export function makeRemovalReports({ member, events, keeper }: MemberContext): RemovalReports {
  return new RemovalReports(member, {
    keeper,
    onRemoved: () => events.onRemoved(),
    onSplitOff: (peer) => events.report({ type: 'peerSeceded', peer, reason: SPLIT_OFF }),
  });
}

const SPLIT_OFF =
  'it has forced a new cluster, and this one continues without it; stop it, and remove it from this one';

/** Handles a call from another member. A StoreError is returned to the caller. */
function answer(context: MemberContext, from: MemberId, call: PeerQuestion): PeerResult | Promise<PeerResult> {
  const { member } = context;
  if (call.case === 'propose' || call.case === 'proposeAll')
    return answerPropose(call, {
      term: context.raft.term,
      append: (proposal) => (mustWait(context, proposal) ? undefined : context.driver.append(proposal, from)),
    });
  if (call.case === 'peerStatus') {
    if (call.peerStatus.caller !== undefined) context.keeper.noteCaller(call.peerStatus.caller);
    return { case: 'peerStatus', peerStatus: context.keeper.status };
  }
  if (call.case !== 'founding') return answerPeer(member, call);
  return answerFounding(member, context.founding, { from, its: call.founding }).then((founding) => ({
    case: 'founding',
    founding,
  }));
}

/** Reports whether the unapplied log has no memory left for a proposal. Its proposer then offers it again. */
function mustWait({ member, raft, replica }: MemberContext, { data }: ProposalData): boolean {
  if (data.length < MEMORY_LIMITS.largeProposalBytes) return false;
  return raft.logBytesAfter(replica.applied.index) > 2 * member.budget.plan.bufferBytes;
}

export function makeProposals(context: MemberContext): Proposals {
  const { member } = context;
  const { clock } = member.io;
  return new Proposals({
    clock,
    maxPending: member.limits.maxPendingProposals,
    maxApplyGap: member.limits.maxApplyGap,
    maxRequestBytes: member.limits.maxRequestBytes,
    quotaBytes: member.config.quotaBytes ?? 0,
    firstId: freshId(member),
    clusterFormat: () => member.machine.clusterFormat,
    leader: () => context.driver.leader,
    isSelf: (id) => id === member.id,
    connectedSinceMs: (id) => context.peers.connectedSinceMs(id),
    applyGap: () => context.raft.commit - context.replica.applied.index,
    append: (proposal) => (mustWait(context, proposal) ? undefined : context.driver.append(proposal)),
    term: () => context.driver.role.term,
    forward: (leader, proposals, { term, timeoutMs }) =>
      context.peers
        .call(leader, proposeCall(proposals, term), timeoutMs)
        .then((result) => positionsOf(result, proposals.length)),
    onAsking: () => context.clientActivity.asked(),
    soon: member.io.soon ?? queueMicrotask,
  });
}

export function makeLeases(context: MemberContext): LeaseKeeper {
  const { member } = context;
  return new LeaseKeeper({
    clock: member.io.clock,
    machine: () => member.machine,
    electionMs: member.times.electionMs,
    leader: () => member.leader,
    isLeader: () => member.isLeader,
    confirmLeadership: (deadline) => context.reads.barrier(deadline),
    ask: (to, call, timeoutMs) => context.peers.call(to, call, timeoutMs),
    soon: member.io.soon ?? queueMicrotask,
    // Append locally and never retry: under a new leader the lease has its full TTL again or has been renewed.
    revoke: (ID) => {
      const data = encodeLogCommand(freshId(member), { case: 'leaseRevoke', leaseRevoke: { ID } });
      context.driver.append({ type: 'normal', data });
    },
    checkpoints: member.config.checkpointsLeases === true ? makeLeaseCheckpoints(context) : undefined,
    header: () => member.header(),
  });
}

function makeLeaseCheckpoints(context: MemberContext): LeaseCheckpoints {
  const { member } = context;
  return new LeaseCheckpoints({
    exists: (id) => member.machine.lease(id) !== undefined,
    append: (body) => context.driver.append({ type: 'normal', data: encodeLogCommand(0n, body) }),
    propose: (body) => member.propose(body, member.deadline()),
  });
}

export function makeTokens({ member }: MemberContext): TokenProvider {
  const { clock, random } = member.io;
  const config = (member.config.auth ?? DEFAULT_AUTH).tokens;
  if (config.type === 'jwt') return new SignedTokens(config, clock);
  return new SimpleTokens({
    clock,
    random,
    ttlMs: config.ttlMs,
    appliedIndex: () => member.machine.applied,
    propose: async (body, deadline) => {
      const applied = await member.propose(body, deadline);
      if (applied.outcome.type === 'error') throw applied.outcome.error;
      return applied;
    },
  });
}

export function makeDriver(context: MemberContext): Driver {
  const { member, events, opened } = context;
  return new Driver({
    raft: context.raft,
    wal: opened.wal,
    clock: member.io.clock,
    tickMs: member.times.tickMs,
    soon: member.io.soon ?? queueMicrotask,
    send: (messages) => context.peers.send(messages),
    apply: (entries, when) =>
      context.replica.push(entries, when === 'soon' ? (member.io.soon ?? queueMicrotask) : undefined),
    onRead: (round, index) => context.reads.answered(round, index),
    onReadDropped: (round) => context.reads.dropped(round),
    onRole: (state) => events.onRole(state),
    onAppending: (first) => context.replica.writer.appending(first),
    onPersisted: (index) => context.replica.writer.persisted(index),
    onTick: () => events.onTick(),
    keepChunks: (chunks) => context.snapshots.keep(chunks),
    install: (meta) => install(context, meta),
    readChunk: chunkReader(context),
    readEntries: (wanted) => context.followerLog.read(wanted),
    isBacklogged: () => isBacklogged(context),
    onFailure: (error) => events.fail(failureOf(error)),
  });
}

/** Returns the function that reads snapshot chunks for Raft, which begins the transfer again if it gets none. */
function chunkReader(context: MemberContext): DriverOptions['readChunk'] {
  const { member, events } = context;
  let closedIndex: Index | undefined;
  return async (wanted) => {
    if (member.fenced !== undefined) return undefined; // it leads until its next tick
    const index = wanted.meta?.index;
    try {
      const chunk = await context.snapshotSender.read(wanted);
      if (chunk !== undefined || index === closedIndex) return chunk;
      const reason = `its snapshot was closed after ${MEMBER_LIMITS.snapshotIdleMs / 1000} s without a response, or for a newer one`;
      events.report({ type: 'catchUpAbandoned', peer: wanted.to, reason });
    } catch (error) {
      events.report({ type: 'snapshotFailed', reason: messageOf(error) });
    }
    closedIndex = index;
    return undefined;
  };
}

function isBacklogged({ member, raft, replica }: MemberContext): boolean {
  const { backlogBuffers, backlogBytes } = MEMORY_LIMITS;
  const waitingBytes = raft.logBytesAfter(replica.applied.index) - raft.logBytesAfter(raft.commit);
  return waitingBytes > Math.min(backlogBytes, backlogBuffers * member.budget.plan.bufferBytes);
}

export function makeSlowDisk(context: MemberContext): SlowDisk {
  const { member, events } = context;
  return new SlowDisk({
    clock: member.io.clock,
    watch: context.disk,
    self: member.id,
    electionMs: member.times.electionMs,
    status: () => context.raft.status(),
    diskMsOf: (peer) => member.fitness.diskMsOf(peer),
    stepDown: (waitedMs) => events.stepDown('slow-disk', waitedMs),
  });
}

export function makeSlowness({ member, events, proposals, reads, disk, replica }: MemberContext): Slowness {
  return new Slowness({
    clock: member.io.clock,
    tickMs: member.times.tickMs,
    slowMs: MEMBER_LIMITS.slowMs,
    waits: () => ({
      writeSinceMs: proposals.waitingSinceMs,
      readSinceMs: reads.waitingSinceMs,
      diskMs: disk.waitedMs,
      hasLeader: member.leader !== NO_MEMBER,
      isLeader: member.isLeader,
      isBackendBehind: replica.writer.isFull,
    }),
    onEvent: (event) => events.report(event),
  });
}

/**
 * Creates the component that calls an early election at the start, if that is safe. Without pre-vote, such an election
 * could disrupt a leader, so it is then allowed only while founding a cluster.
 */
export function makeStartElection(context: MemberContext): StartElection | undefined {
  const { member, opened } = context;
  const { isFounding } = opened;
  const { preVote = RAFT_DEFAULTS.preVote, heartbeatTicks = RAFT_DEFAULTS.heartbeatTicks } = member.config;
  if (!isFounding && !preVote) return undefined;
  return new StartElection({
    clock: member.io.clock,
    status: () => context.raft.status(),
    isConnected: (id) => context.peers.connectedSinceMs(id) !== undefined,
    campaign: () => {
      if (!context.driver.isStarted) return;
      context.raft.campaign();
      context.driver.schedule();
    },
    listenTicks: isFounding ? 0 : 2 * heartbeatTicks,
  });
}

async function install(context: MemberContext, meta: SnapshotMeta): Promise<void> {
  const { member, events } = context;
  const { io } = member;
  const startMs = io.clock.nowMs();
  await context.snapshots.install(meta);
  await context.snapshotSender.release();
  const { revision, compactRevision } = context.replica.machine;
  context.proposals.skipped(meta.index);
  context.compactor.installed(meta.index);
  context.watches.reset(revision, compactRevision);
  context.tokens.reset();
  context.scrubber.replaced();
  events.setPeers();
  events.onAlarms();
  events.unfence();
  events.report({ type: 'snapshotInstalled', index: meta.index, durationMs: io.clock.nowMs() - startMs });
}

export function makeSnapshotSender(context: MemberContext): SnapshotSender {
  const { config, io, clusterId } = context.member;
  return new SnapshotSender({
    clock: io.clock,
    disk: io.disk,
    dir: `${config.dataDir}/snapshots`,
    clusterId,
    budget: context.member.budget,
    replica: context.replica,
    isInLog: (index) => context.raft.termOf(index) !== undefined,
  });
}

export function makeSnapshotReceiver(context: MemberContext): SnapshotReceiver {
  const { member, events, opened } = context;
  const { config, io, clusterId } = member;
  return new SnapshotReceiver({
    clock: io.clock,
    clusterId,
    backends: opened.backends,
    replica: context.replica,
    cacheBytes: Math.min(
      MEMBER_LIMITS.incomingCacheBytes,
      member.budget.plan.callBytes / 4,
      config.valueCacheBytes ?? Number.POSITIVE_INFINITY,
    ),
    sendingMs: REPAIR_LIMITS.sendingElectionTimeouts * member.times.electionMs,
    reserve: (receivedBytes) =>
      reserveForSnapshot(member, receivedBytes, (reason) => {
        context.checkpointer.rowMissing(reason);
        context.checkpointer.damaged();
        events.fence(reason);
      }),
    onProgress: (index, doneBytes) => events.report({ type: 'snapshotReceiving', index, doneBytes }),
    onRefused: (error) => events.report({ type: 'snapshotRefused', reason: error.message }),
  });
}

export function makeCompactor(context: MemberContext): LogCompactor {
  const { member, events, opened } = context;
  return new LogCompactor({
    raft: context.raft,
    wal: opened.wal,
    replica: context.replica,
    limits: member.limits,
    logBytes: () => member.budget.plan.logBytes,
    onCompacted: (index) => {
      events.report({ type: 'logCompacted', index });
      context.followerLog.check();
    },
    onFailure: (error) => events.onFailure(error),
  });
}

export function makeFollowerLog({ member, events, raft, opened }: MemberContext): FollowerLog {
  return new FollowerLog({
    clock: member.io.clock,
    raft,
    wal: opened.wal,
    limits: member.limits,
    tickMs: member.times.tickMs,
    storeBytes: () => member.machine.size().usedBytes,
    freeBytes: () => freeBytesAt(member.io, walPath(member.config)),
    isFenced: (id) => isAccused(member.machine, id),
    appliedBy: async (id) => {
      const answer = await member.ask(id, { case: 'memberStatus', memberStatus: {} }, FITNESS_LIMITS.probeTimeoutMs);
      return resultOf(answer, 'memberStatus').memberStatus.appliedIndex;
    },
    onEvent: (event) => events.report(event),
    onFailure: (error) => events.onFailure(error),
  });
}

export function makeReclaimer(context: MemberContext): SpaceReclaimer {
  const { member, events } = context;
  return new SpaceReclaimer({
    clock: member.io.clock,
    writer: context.replica.writer,
    backends: context.opened.backends,
    limits: member.limits,
    freeBytes: () => freeBytesAt(member.io, member.config.dataDir),
    budget: member.budget,
    beforeSweep: (revision, options) => context.checkpointer.beforeSweep(revision, options),
    onEvent: (event) => events.report(event),
    onFailure: (error) => events.onFailure(error),
  });
}

export function makeScrubber({ member, events, replica, opened }: MemberContext): Scrubber {
  return new Scrubber({
    clock: member.io.clock,
    writer: replica.writer,
    budget: member.budget,
    limits: member.limits,
    isVerified: opened.loaded.checkpoint === undefined,
    onEvent: (event) => events.report(event),
    onFailure: (error) => events.onFailure(error),
  });
}

/** Returns the start of a range of 2^32 ids, chosen at random so that no other member or run uses it. */
function freshId(member: LocalMember): bigint {
  const salt = (member.id ^ (BigInt(member.io.random.uint32()) << 32n)) & 0xffff_ffff_0000_0000n;
  return salt | 1n;
}
