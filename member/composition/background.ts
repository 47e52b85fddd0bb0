import { NO_MEMBER } from '../../base/brand.ts';
import { encodeLogCommand } from '../../proto/command.ts';
import { LeaseCheckpoints } from '../background/lease-checkpoints.ts';
import { LeaseKeeper } from '../background/lease-keeper.ts';
import { Scrubber } from '../background/scrubber.ts';
import { Slowness } from '../background/slowness.ts';
import { SpaceReclaimer } from '../background/space-reclaimer.ts';
import type { MemberContext } from '../context.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { freeBytesAt } from '../member-io.ts';
import { freshId } from './clients.ts';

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
