/** Calls members at their peer URLs, as a process that is not a member. It needs no user and no client certificate. */

import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import { ETCD_SERVER_VERSION } from '../../etcd-client/etcd-version.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { NetworkError } from '../../io/interfaces.ts';
import { type InitialMember, peerAddressOf } from '../../member/config.ts';
import { observationOf } from '../../member/generation/relation.ts';
import type { MemberIo } from '../../member/member-io.ts';
import type { PeerQuestion, PeerResult } from '../../member/peers/calls.ts';
import { PeerDialog } from '../../member/peers/dialog.ts';
import { joiningIdentity } from '../../member/peers/hello.ts';
import { resultOf } from '../../member/peers/peers.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import type { PeerStatus } from '../../proto/gen/peer.ts';
import { HOST_LIMITS } from '../host/limits.ts';
import type { Peer, Quorum, Silence } from './decide.ts';
import { DECLARED_LIMITS } from './limits.ts';

export type PeerIo = Pick<MemberIo, 'clock' | 'network'>;

/** No connection could be made. */
class ConnectError extends StoreError {
  readonly silence: Silence;

  constructor({ code, message }: NetworkError) {
    super('TIMEOUT_CONNECTION_LOST', message);
    const isStopped = code === 'REFUSED' || code === 'NO_SUCH_NAME';
    this.silence = isStopped ? 'stopped' : code === 'TLS' ? 'rejected' : 'unanswered';
  }
}

/**
 * Asks all members for their status. A member with several peer URLs is asked at each, until one responds. A running
 * member passes its own status as `caller`.
 */
export function survey(io: PeerIo, members: readonly InitialMember[], caller?: PeerStatus): Promise<readonly Peer[]> {
  const question = { case: 'peerStatus', peerStatus: { caller } } as const;
  return Promise.all(
    members.map(async ({ name, peerUrls }): Promise<Peer> => {
      let failure = '';
      let silence: Silence = 'stopped';
      for (const url of peerUrls) {
        try {
          const { peerStatus: status } = resultOf(await ask(io, url, question, DECLARED_LIMITS.askMs), 'peerStatus');
          return { name, url, status, observation: observationOf(status, io.clock.wallMs()) };
        } catch (error) {
          if (silence === 'stopped') silence = error instanceof ConnectError ? error.silence : 'rejected';
          failure = messageOf(error);
        }
      }
      return { name, url: peerUrls.join(), failure, silence };
    }),
  );
}

/** Returns a member of a cluster in the form of a declared one. A member that has never run has no name. */
export const asDeclared = ({ name, peerURLs }: Member): InitialMember => ({
  name: name || peerURLs.join(),
  peerUrls: peerURLs,
});

/** Returns `members`, followed by those of `more` that have other peer URLs. */
export function including(members: readonly InitialMember[], more: readonly InitialMember[]): readonly InitialMember[] {
  const all = [...members];
  for (const next of more)
    if (!all.some(({ peerUrls }) => peerUrls.some((url) => next.peerUrls.includes(url)))) all.push(next);
  return all;
}

/** Returns the members if one of the peers is a voter that can confirm them with a quorum. */
export async function findQuorum(io: PeerIo, peers: readonly Peer[]): Promise<Quorum | undefined> {
  for (const { url, status } of peers) {
    const own = status?.members.find(({ ID }) => ID === status.memberId);
    if (status === undefined || status.leader === 0n || own?.isLearner !== false) continue;
    const list = await clusterAt(io, url)
      .memberList({ linearizable: true })
      .catch(() => undefined);
    if (list !== undefined) return { url, members: list.members };
  }
  return undefined;
}

/** Returns the voters that do not run at their listed peer URLs. It asks only those that `peers` does not cover. */
export async function findSilent(io: PeerIo, voters: readonly Member[], peers: readonly Peer[]): Promise<Member[]> {
  const unasked = voters.filter(({ peerURLs }) => !peers.some(({ url }) => peerURLs.includes(url)));
  const all = [...peers, ...(await survey(io, unasked.map(asDeclared)))];
  return voters.filter(
    ({ ID, peerURLs }) => !all.some(({ url, status }) => status?.memberId === ID && peerURLs.includes(url)),
  );
}

/** Returns the membership calls of the member at a peer URL. They fail with StoreError. */
export function clusterAt(
  io: PeerIo,
  url: string,
): Pick<KvClient, 'memberList' | 'memberAdd' | 'memberRemove' | 'moveLeader'> {
  const call = (question: PeerQuestion): Promise<PeerResult> => ask(io, url, question, HOST_LIMITS.callMs);
  return {
    memberList: async (memberList) => resultOf(await call({ case: 'memberList', memberList }), 'memberList').memberList,
    memberAdd: async (memberAdd) => resultOf(await call({ case: 'memberAdd', memberAdd }), 'memberAdd').memberAdd,
    memberRemove: async (memberRemove) =>
      resultOf(await call({ case: 'memberRemove', memberRemove }), 'memberRemove').memberRemove,
    moveLeader: async (moveLeader) => resultOf(await call({ case: 'moveLeader', moveLeader }), 'moveLeader').moveLeader,
  };
}

async function ask(io: PeerIo, url: string, question: PeerQuestion, timeoutMs: number): Promise<PeerResult> {
  const self = joiningIdentity(ETCD_SERVER_VERSION);
  try {
    return await PeerDialog.askOnce(peerAddressOf(url), io, { self, question, timeoutMs });
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error;
    throw new ConnectError(error);
  }
}
