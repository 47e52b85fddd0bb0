import { WatchHub } from '../../watch/hub.ts';
import { FRAGMENT_OVERHEAD_BYTES, WATCH_LIMITS } from '../../watch/limits.ts';
import { SignedTokens } from '../auth/signed-tokens.ts';
import { SimpleTokens } from '../auth/simple-tokens.ts';
import type { TokenProvider } from '../auth/token-provider.ts';
import { LinearizableReads } from '../clients/linearizable-reads.ts';
import type { ProposalData } from '../clients/pending.ts';
import { Proposals } from '../clients/proposals.ts';
import { WatchService } from '../clients/watch-service.ts';
import { DEFAULT_AUTH } from '../config.ts';
import type { MemberContext } from '../context.ts';
import { MEMORY_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import { positionsOf, proposeCall } from '../peer-calls.ts';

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

/** Reports whether the unapplied log has no memory left for a proposal. Its proposer then offers it again. */
export function mustWait({ member, raft, replica }: MemberContext, { data }: ProposalData): boolean {
  if (data.length < MEMORY_LIMITS.largeProposalBytes) return false;
  return raft.logBytesAfter(replica.applied.index) > 2 * member.budget.plan.bufferBytes;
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

/** Returns the start of a range of 2^32 ids, chosen at random so that no other member or run uses it. */
export function freshId(member: LocalMember): bigint {
  const salt = (member.id ^ (BigInt(member.io.random.uint32()) << 32n)) & 0xffff_ffff_0000_0000n;
  return salt | 1n;
}
