import type { MemberId } from '../../base/brand.ts';
import { COMMAND_FORMAT } from '../../proto/command.ts';
import { peerAddressOf } from '../config.ts';
import type { MemberContext } from '../context.ts';
import { answerPeer, answerPropose } from '../peer-calls.ts';
import type { PeerQuestion, PeerResult } from '../peers/calls.ts';
import { Peers } from '../peers/peers.ts';
import { RemovalReports } from '../peers/removal-reports.ts';
import { answerFounding } from '../start/founding-calls.ts';
import { mustWait } from './clients.ts';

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

export function makeRemovalReports({ member, events, keeper }: MemberContext): RemovalReports {
  return new RemovalReports(member, {
    keeper,
    onRemoved: () => events.onRemoved(),
    onSplitOff: (peer) => events.report({ type: 'peerSeceded', peer, reason: SPLIT_OFF }),
  });
}

const SPLIT_OFF =
  'it has forced a new cluster, and this one continues without it; stop it, and remove it from this one';
