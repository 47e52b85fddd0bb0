import type { Index } from '../../base/brand.ts';
import { messageOf } from '../../base/error-message.ts';
import type { SnapshotMeta } from '../../raft/types.ts';
import { isAccused } from '../../storage/machine/alarms.ts';
import type { MemberContext } from '../context.ts';
import type { DriverOptions } from '../driver.ts';
import { FITNESS_LIMITS, MEMBER_LIMITS, REPAIR_LIMITS } from '../limits.ts';
import { SlowDisk } from '../log/disk-watch.ts';
import { FollowerLog } from '../log/follower-log.ts';
import { reserveForSnapshot } from '../log/incoming-space.ts';
import { LogCompactor } from '../log/log-compactor.ts';
import { SnapshotReceiver } from '../log/snapshot-receiver.ts';
import { SnapshotSender } from '../log/snapshot-sender.ts';
import { freeBytesAt } from '../member-io.ts';
import { resultOf } from '../peers/peers.ts';
import { walPath } from '../start/wal-place.ts';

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

/** Returns the function that reads snapshot chunks for Raft, which begins the transfer again if it gets none. */
export function chunkReader(context: MemberContext): DriverOptions['readChunk'] {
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

/** Replaces the member's state with a received snapshot, and resets the components that depend on it. */
export async function install(context: MemberContext, meta: SnapshotMeta): Promise<void> {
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
