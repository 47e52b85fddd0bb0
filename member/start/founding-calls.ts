import type { MemberId } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Member as MemberRecord } from '../../proto/gen/etcd.ts';
import { EMPTY_PEER_FOUNDING, type PeerFounding } from '../../proto/gen/peer.ts';
import type { MemberContext } from '../context.ts';
import { MEMBER_LIMITS, PEER_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import { isOlderVersion } from '../peers/hello.ts';
import { type Peers, resultOf } from '../peers/peers.ts';
import { forgottenText, hasTakenPart, missingText } from './forgotten.ts';
import { Founding } from './founding.ts';
import { foundingToWire, keepFounding, UNRECORDED } from './founding-record.ts';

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
    ask: (to, own) => ask(peers(), { self: opened.identity.memberId, to, own }),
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

/** Handles another member's founding call. Errors: UNIMPLEMENTED when emulating an older version. */
export async function answerFounding(
  { machine, format, io }: Pick<LocalMember, 'machine' | 'format' | 'io'>,
  founding: Founding,
  question: { readonly from: MemberId; readonly its: PeerFounding },
): Promise<PeerFounding> {
  if (isOlderVersion({ commandFormat: format })) throw new StoreError('UNIMPLEMENTED');
  const { from, its } = question;
  if (from !== 0n) founding.heard(from, its);
  const record = await founding.latest();
  return { ...foundingToWire(record, io.clock.wallMs()), hasTakenPart: hasTakenPart(machine.members(), from) };
}

/**
 * Sends a founding call. A version without founding records is asked instead whether it knows this member.
 * Errors: StoreError.
 */
async function ask(
  peers: Peers,
  { self, to, own }: { readonly self: MemberId; readonly to: MemberId; readonly own: PeerFounding },
): Promise<PeerFounding> {
  try {
    const call = { case: 'founding', founding: own } as const;
    return resultOf(await peers.call(to, call, MEMBER_LIMITS.foundingFreshMs), 'founding').founding;
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== 'UNIMPLEMENTED') throw error;
    const members = await memberList(peers, to);
    return { ...EMPTY_PEER_FOUNDING, incarnation: UNRECORDED, hasTakenPart: hasTakenPart(members, self) };
  }
}

async function memberList(peers: Peers, to: MemberId): Promise<readonly MemberRecord[]> {
  const call = { case: 'memberList', memberList: { linearizable: false } } as const;
  return resultOf(await peers.call(to, call, PEER_LIMITS.helloTimeoutMs), 'memberList').memberList.members;
}

function membersAt(peers: Peers, witness: MemberId): Promise<readonly MemberRecord[]> {
  return memberList(peers, witness).catch(() => []);
}
