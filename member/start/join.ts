import type { MemberId } from '../../base/brand.ts';
import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Member, MemberListResponse } from '../../proto/gen/etcd.ts';
import { EMPTY_PEER_FOUNDING } from '../../proto/gen/peer.ts';
import { pause } from '../clients/deadline.ts';
import { type MemberConfig, peerAddressOf } from '../config.ts';
import { generationFromWire } from '../generation/generation.ts';
import { MEMBER_LIMITS, PEER_LIMITS } from '../limits.ts';
import type { MemberIo } from '../member-io.ts';
import type { PeerQuestion, PeerResult } from '../peers/calls.ts';
import { PeerDialog } from '../peers/dialog.ts';
import { joiningIdentity } from '../peers/hello.ts';
import { resultOf } from '../peers/peers.ts';
import { ForgottenError, forgottenText, hasTakenPart, restoredAloneText } from './forgotten.ts';
import { type FoundingRecord, foundersFromWire, NO_RECORD } from './founding-record.ts';

/** The information that a joining member gets from the others. */
export interface DiscoveredCluster {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  readonly members: readonly Member[];
  readonly founding: FoundingRecord;
}

/**
 * Requests the member list from the other members of the initial cluster, with retries, and finds this member in it by
 * its peer URLs.
 * Errors: MEMBER_NOT_FOUND if no member knows it or none responds; INTERNAL if the initial cluster differs from the
 * running one, or this member has run before and lost its state. Both have a message for the operator. The INTERNAL
 * checks apply only if `isNew`, because a member may restart before it receives its first snapshot. A declared member
 * passes its `id`: its cluster is changing, and a peer that lags may still list its old entry.
 */
export async function discoverCluster(
  config: MemberConfig,
  io: MemberIo,
  { isNew, id }: { readonly isNew: boolean; readonly id?: bigint | undefined },
): Promise<DiscoveredCluster> {
  let reasons: readonly string[] = [];
  for (let attempt = 1; ; attempt++) {
    const asked = await askOthers(config, io);
    const lost: string[] = [];
    for (const { url, clusterId, members } of asked.lists) {
      const self = members.find(({ ID, peerURLs }) =>
        id === undefined ? sorted(peerURLs) === sorted(config.advertisePeerUrls) : ID === id,
      );
      if (self === undefined) continue;
      if (isNew) {
        if (id === undefined) assertSameCluster(config, members);
        assertFresh(config, members, self);
      }
      const found = { clusterId, memberId: self.ID as MemberId, members };
      if (!isNew) return { ...found, founding: NO_RECORD };
      try {
        return { ...found, founding: await askForFounding(peerAddressOf(url), config, io) };
      } catch (error) {
        lost.push(`${url}: ${messageOf(error)}`); // that member just went down
      }
    }
    const strangers = asked.lists.map(({ url }) => `${url}: the cluster does not know this member, add it first`);
    reasons = lost.length > 0 ? lost : [...strangers, ...asked.reasons];
    if (attempt >= MEMBER_LIMITS.joinAttempts || reasons.length === 0) break;
    await pause(io.clock, MEMBER_LIMITS.joinPauseMs);
  }
  throw new StoreError(
    'MEMBER_NOT_FOUND',
    `cannot join the cluster: ${reasons.join('; ') || 'no other member is configured'}`,
  );
}

/** Returns the client URLs of the other members, or none if no member is reachable. */
export async function otherClientUrls(config: MemberConfig, io: MemberIo): Promise<readonly string[]> {
  const { lists } = await askOthers(config, io);
  const own = sorted(config.advertisePeerUrls);
  const others = (lists[0]?.members ?? []).filter(({ peerURLs }) => sorted(peerURLs) !== own);
  return others.flatMap(({ clientURLs }) => clientURLs);
}

/**
 * Returns the id under which the running cluster has added this member, if it has never started. Returns undefined
 * otherwise, or if no member is reachable. Founders have names from the start; added members get theirs when they first
 * run.
 */
export async function addedMember(config: MemberConfig, io: MemberIo): Promise<MemberId | undefined> {
  const { lists } = await askOthers(config, io);
  const own = sorted(config.advertisePeerUrls);
  const self = lists.flatMap(({ members }) => members).find(({ peerURLs }) => sorted(peerURLs) === own);
  return self?.name === '' ? (self.ID as MemberId) : undefined;
}

/**
 * Rejects a freshly restored member if one of the other `members` has already seen it serve. In that case the cluster
 * was restored from the same file earlier, so the ids match, but this directory lacks the votes and entries
 * acknowledged since. Unreachable members are skipped, because a restored cluster must be able to start with a
 * majority.
 * Errors: INTERNAL with a message for the operator.
 */
export async function assertNotRestoredAlone(
  config: MemberConfig,
  io: MemberIo,
  { clusterId, memberId, members }: Omit<DiscoveredCluster, 'founding'>,
): Promise<void> {
  const others = members.filter(({ ID }) => ID !== memberId);
  const initialCluster = others.map(({ name, peerURLs }) => ({ name, peerUrls: peerURLs }));
  const { lists } = await askOthers({ ...config, initialCluster }, io);
  const witness = lists.find((list) => list.clusterId === clusterId && hasTakenPart(list.members, memberId));
  if (witness !== undefined)
    throw new ForgottenError(restoredAloneText(config, { self: memberId, members: witness.members }));
}

interface Asked {
  readonly lists: readonly { readonly url: string; readonly clusterId: bigint; readonly members: readonly Member[] }[];
  readonly reasons: readonly string[];
}

/**
 * Requests the member list from all other initial members concurrently. Returns the lists and the reasons for failures.
 */
async function askOthers(config: MemberConfig, io: MemberIo): Promise<Asked> {
  const own = sorted(config.advertisePeerUrls);
  const urls = config.initialCluster
    .filter((member) => sorted(member.peerUrls) !== own)
    .flatMap((each) => each.peerUrls);
  const answers = await Promise.all(
    urls.map(async (url) => {
      try {
        const { header, members } = await askForMembers(peerAddressOf(url), config, io);
        return { list: { url, clusterId: header?.clusterId ?? 0n, members } };
      } catch (error) {
        return { reason: `${url}: ${messageOf(error)}` };
      }
    }),
  );
  return {
    // A member that has not joined yet has an empty list.
    lists: answers.flatMap(({ list }) => (list === undefined || list.members.length === 0 ? [] : [list])),
    reasons: answers.flatMap(({ reason }) => (reason === undefined ? [] : [reason])),
  };
}

/** Source: etcd membership.ValidateClusterAndAssignIDs. */
function assertSameCluster({ initialCluster }: MemberConfig, members: readonly Member[]): void {
  const configured = new Set(initialCluster.map(({ peerUrls }) => sorted(peerUrls)));
  const running = new Set(members.map(({ peerURLs }) => sorted(peerURLs)));
  const surplus = [...configured].filter((urls) => !running.has(urls));
  const missing = [...running].filter((urls) => !configured.has(urls));
  if (surplus.length + missing.length === 0) return;
  const parts = [
    ...(surplus.length === 0
      ? []
      : [`--initial-cluster names ${surplus.join(' and ')}, which the cluster does not have`]),
    ...(missing.length === 0
      ? []
      : [`the cluster has ${missing.join(' and ')}, which --initial-cluster does not name`]),
  ];
  throw new StoreError('INTERNAL', `cannot join the cluster: ${parts.join('; ')}`);
}

/**
 * Rejects a member that has run before. With an empty directory, it would violate its earlier votes and
 * acknowledgements.
 */
function assertFresh(config: MemberConfig, members: readonly Member[], { ID, name }: Member): void {
  if (name !== '') throw new ForgottenError(forgottenText(config, { self: ID, members, empty: [ID] }));
}

async function askForMembers(address: string, config: MemberConfig, io: MemberIo): Promise<MemberListResponse> {
  const question = { case: 'memberList', memberList: { linearizable: false } } as const;
  return resultOf(await askOnce(address, question, { config, io }), 'memberList').memberList;
}

/** Requests the founding record of the cluster being joined. Errors: StoreError, NetworkError. */
async function askForFounding(address: string, config: MemberConfig, io: MemberIo): Promise<FoundingRecord> {
  const question = { case: 'founding', founding: EMPTY_PEER_FOUNDING } as const;
  const { founding } = resultOf(await askOnce(address, question, { config, io }), 'founding');
  const generation = generationFromWire(founding.generation, io.clock.wallMs());
  return { directory: 0n, incarnation: founding.incarnation, founders: foundersFromWire(founding), generation };
}

/** Makes one call over a temporary connection. Errors: StoreError, NetworkError. */
async function askOnce(
  address: string,
  question: PeerQuestion,
  { config, io }: { readonly config: MemberConfig; readonly io: MemberIo },
): Promise<PeerResult> {
  const self = joiningIdentity(config.serverVersion);
  return PeerDialog.askOnce(address, io, { self, question, timeoutMs: PEER_LIMITS.helloTimeoutMs });
}

function sorted(urls: readonly string[]): string {
  return [...urls].sort().join();
}
