import type { Index, Term } from '../base/brand.ts';
import { StoreError } from '../base/store-error.ts';
import { COMMAND_FORMAT } from '../proto/command.ts';
import { LocalCluster, promoteHere } from './clients/local-cluster.ts';
import type { ProposalData } from './clients/pending.ts';
import type { Position } from './clients/proposals.ts';
import { REPAIR_LIMITS } from './limits.ts';
import type { LocalMember } from './local-member.ts';
import type { PeerQuestion, PeerResult } from './peers/calls.ts';
import { keptData, typeFromWire, typeToWire } from './peers/message-codec.ts';
import { resultOf } from './peers/peers.ts';

type Propose = Extract<PeerQuestion, { case: 'propose' | 'proposeAll' }>;
/** The calls that a member answers from its applied state or as the leader. */
type Other = Exclude<PeerQuestion, { case: 'propose' | 'proposeAll' | 'founding' | 'peerStatus' }>;

/**
 * Appends another member's proposals on the leader, consecutively and in one turn. Stops at the first that is dropped.
 */
export function answerPropose(
  call: Propose,
  leader: { readonly term: Term; readonly append: (proposal: ProposalData) => Position | undefined },
): PeerResult {
  const { append } = leader;
  const sent = call.case === 'propose' ? { proposals: [call.propose], term: call.propose.term } : call.proposeAll;
  // The sender proposes them again once its term has ended, so a call that arrives late must not be appended.
  const proposals = sent.term === leader.term ? sent.proposals : [];
  const kept = keptData(proposals);
  let first: Position | undefined;
  let taken = 0;
  for (const { type } of proposals) {
    const position = append({ type: typeFromWire(type), data: kept[taken] as Uint8Array });
    if (position === undefined) break;
    first ??= position;
    taken++;
  }
  const { index = 0, term = 0 } = first ?? {};
  return call.case === 'propose'
    ? { case: 'propose', propose: { dropped: taken === 0, index, term } }
    : { case: 'proposeAll', proposeAll: { index, term, taken } };
}

/** Builds the call that forwards proposals. */
export function proposeCall(proposals: readonly ProposalData[], term: Term): Propose {
  const wires = proposals.map(({ type, data }) => ({ type: typeToWire(type), data }));
  const [only] = wires;
  if (only !== undefined && wires.length === 1) return { case: 'propose', propose: { ...only, term } };
  return { case: 'proposeAll', proposeAll: { proposals: wires, term } };
}

/**
 * Returns the positions of `count` proposals from the leader's response; undefined means dropped.
 * Errors: INTERNAL for a response of another type.
 */
export function positionsOf(result: PeerResult, count: number): readonly (Position | undefined)[] {
  if (count === 1) {
    const { dropped, index, term } = resultOf(result, 'propose').propose;
    return [dropped ? undefined : { index: index as Index, term: term as Term }];
  }
  const { taken, index, term } = resultOf(result, 'proposeAll').proposeAll;
  const positions: (Position | undefined)[] = [];
  for (let i = 0; i < count; i++)
    positions.push(i < taken ? { index: (index + i) as Index, term: term as Term } : undefined);
  return positions;
}

/** Handles a call from another member. A StoreError is returned to the caller. */
export async function answerPeer(member: LocalMember, call: Other): Promise<PeerResult> {
  switch (call.case) {
    case 'leaseKeepAlive':
      return {
        case: 'leaseKeepAlive',
        leaseKeepAlive: await member.leases.keepAliveHere(call.leaseKeepAlive.ID, member.deadline()),
      };
    case 'leaseRenewals':
      return {
        case: 'leaseRenewals',
        leaseRenewals: { leases: await member.leases.renewHere(call.leaseRenewals.leases, member.deadline()) },
      };
    case 'leaseTimeToLive':
      return {
        case: 'leaseTimeToLive',
        leaseTimeToLive: await member.leases.timeToLiveHere(call.leaseTimeToLive, member.deadline()),
      };
    case 'memberList':
      if (call.memberList.linearizable) await member.readBarrier(member.deadline());
      return { case: 'memberList', memberList: { header: member.header(), members: member.machine.members() } };
    case 'memberStatus':
      return { case: 'memberStatus', memberStatus: statusOf(member) };
    case 'memberPromote':
      return {
        case: 'memberPromote',
        memberPromote: {
          header: member.header(),
          members: await promoteHere(member, call.memberPromote.ID, member.deadline()),
        },
      };
    case 'memberAdd':
      return { case: 'memberAdd', memberAdd: await declared(member).memberAdd(call.memberAdd) };
    case 'memberRemove':
      return { case: 'memberRemove', memberRemove: await declared(member).memberRemove(call.memberRemove) };
    case 'moveLeader':
      return { case: 'moveLeader', moveLeader: await declared(member).moveLeader(call.moveLeader) };
    case 'hashKv':
      return { case: 'hashKv', hashKv: await member.hashKv(call.hashKv.revision) };
    case 'snapshotRead': {
      member.assertServing(); // a fenced member must not pass on its state
      const { index, offset, maxBytes, minIndex } = call.snapshotRead;
      const wanted = { index: index as Index, offset, maxBytes: Math.min(maxBytes, REPAIR_LIMITS.chunkBytes) };
      const part = await member.readSnapshot({ ...wanted, minIndex: minIndex as Index });
      if (part === undefined) throw new StoreError('UNKNOWN', `the snapshot at index ${index} no longer exists`);
      return { case: 'snapshotRead', snapshotRead: part };
    }
    case 'status':
      throw new StoreError('UNIMPLEMENTED');
  }
}

/** Returns the membership calls of a member that accepts them on its peer port. Errors: UNIMPLEMENTED. */
function declared(member: LocalMember): LocalCluster {
  if (member.config.isDeclared === true) return new LocalCluster(member);
  throw new StoreError('UNIMPLEMENTED', `${member.config.name} runs without --declared-members`);
}

function statusOf(member: LocalMember): Extract<PeerResult, { case: 'memberStatus' }>['memberStatus'] {
  const { leader, term, commit } = member.raftStatus();
  const { applied, revision, compactRevision } = member.machine;
  return {
    memberId: member.id,
    leader,
    term,
    commitIndex: commit,
    appliedIndex: applied,
    revision,
    compactRevision,
    serverVersion: member.config.serverVersion,
    isLearner: member.isLearner,
    commandFormat: COMMAND_FORMAT,
    hasShortage: member.shortage !== undefined,
    fitness: member.fitness.report(),
    lastUpload: member.replica.lastUpload,
    // Without these, a member of 0.7.0 would apply the memory limit of 0.6.0.
    cachesValues: true,
    allCacheValues: true,
  };
}
