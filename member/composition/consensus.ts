import type { Index } from '../../base/brand.ts';
import { RAFT_DEFAULTS } from '../../raft/limits.ts';
import { createRaft } from '../../raft/node.ts';
import type { RaftNode } from '../../raft/types.ts';
import { Replica } from '../apply/replica.ts';
import type { MemberContext } from '../context.ts';
import { Driver } from '../driver.ts';
import { failureOf } from '../failure.ts';
import { MEMORY_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import { StartElection } from '../start/start-election.ts';
import { chunkReader, install } from './log.ts';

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

function isBacklogged({ member, raft, replica }: MemberContext): boolean {
  const { backlogBuffers, backlogBytes } = MEMORY_LIMITS;
  const waitingBytes = raft.logBytesAfter(replica.applied.index) - raft.logBytesAfter(raft.commit);
  return waitingBytes > Math.min(backlogBytes, backlogBuffers * member.budget.plan.bufferBytes);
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
