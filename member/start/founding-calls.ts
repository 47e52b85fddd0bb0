import type { MemberId } from '../../base/brand.ts';
import type { Member as MemberRecord } from '../../proto/gen/etcd.ts';
import type { PeerFounding } from '../../proto/gen/peer.ts';
import type { MemberContext } from '../context.ts';
import { MEMBER_LIMITS, PEER_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import { type Peers, resultOf } from '../peers/peers.ts';
import { forgottenText, missingText } from './forgotten.ts';
import { Founding } from './founding.ts';
import { foundingToWire, keepFounding } from './founding-record.ts';

/** Creates a member's Founding and connects it to the disk and the peers. */
export function makeFounding(context: MemberContext): Founding {
  const { member, opened, events } = context;
  const { clock, disk, random } = member.io;
  const founders = opened.machine.members();
  const peers = (): Peers => context.peers;
  return new Founding({
    clock,
    random,
    self: opened.identity.memberId,
    founders: founders.map(({ ID }) => ID as MemberId),
    record: opened.founding,
    listenMs: member.limits.foundingListenMs,
    others: () => peers().ids,
    ask: (to, own) => ask(peers(), to, own),
    keep: (record) => keepFounding(disk, member.config.dataDir, record),
    onFounded: () => member.takePart(),
    onForgotten: (witness, empty) => {
      void membersAt(peers(), witness).then((members) =>
        events.fail({ type: 'forgotten', reason: forgottenText(member.config, { self: member.id, members, empty }) }),
      );
    },
    onWaiting: (missing) => {
      const absent = founders.filter(({ ID }) => missing.includes(ID as MemberId));
      const why = absent.map((founder) => ({ founder, why: peers().whyNotConnected(founder.ID as MemberId) }));
      events.report({ type: 'waitingForFounders', ...missingText(why) });
    },
    onFailure: (error) => events.onFailure(error),
  });
}

/** Handles another member's founding call. */
export async function answerFounding(
  { io }: Pick<LocalMember, 'io'>,
  founding: Founding,
  question: { readonly from: MemberId; readonly its: PeerFounding },
): Promise<PeerFounding> {
  const { from, its } = question;
  if (from !== 0n) founding.heard(from, its);
  return foundingToWire(await founding.latest(), io.clock.wallMs());
}

/** Sends a founding call. Errors: StoreError. */
async function ask(peers: Peers, to: MemberId, own: PeerFounding): Promise<PeerFounding> {
  const call = { case: 'founding', founding: own } as const;
  return resultOf(await peers.call(to, call, MEMBER_LIMITS.foundingFreshMs), 'founding').founding;
}

/** Returns the members as `witness` knows them, or none if it does not respond. */
async function membersAt(peers: Peers, witness: MemberId): Promise<readonly MemberRecord[]> {
  const call = { case: 'memberList', memberList: { linearizable: false } } as const;
  try {
    return resultOf(await peers.call(witness, call, PEER_LIMITS.helloTimeoutMs), 'memberList').memberList.members;
  } catch {
    return [];
  }
}
