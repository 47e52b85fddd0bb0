import type { MemberId } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import { COMMAND_FORMAT, FIRST_COMMAND_FORMAT } from '../../proto/command.ts';
import type { Member, MemberListResponse } from '../../proto/gen/etcd.ts';
import { EMPTY_PEER_FOUNDING } from '../../proto/gen/peer.ts';
import { pause } from '../clients/deadline.ts';
import { type MemberConfig, peerAddressOf } from '../config.ts';
import { MEMBER_LIMITS, PEER_LIMITS } from '../limits.ts';
import type { MemberIo } from '../member-io.ts';
import type { PeerQuestion, PeerResult } from '../peers/calls.ts';
import { PeerDialog } from '../peers/dialog.ts';
import { resultOf } from '../peers/peers.ts';
import { forgottenText, hasTakenPart, restoredAloneText } from './forgotten.ts';
import { type FoundingRecord, foundersFromWire, NO_RECORD } from './founding-record.ts';

/** What a member that joins learns from the others. */
export interface DiscoveredCluster {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  readonly members: readonly Member[];
  readonly founding: FoundingRecord;
}

/**
 * Asks the other members of the initial cluster, one after the other and for a while again, for the list of members,
 * and finds this one among them by its peer URLs. Errors: MEMBER_NOT_FOUND with a text for the operator when no member
 * knows it or none answers; INTERNAL with one when the initial cluster is not the cluster that runs, or this member has
 * run before and lost what it had promised; both only asked when it `isNew`: it may stop and start again before it has
 * got its first snapshot.
 */
export async function discoverCluster(
  config: MemberConfig,
  io: MemberIo,
  { isNew }: { readonly isNew: boolean },
): Promise<DiscoveredCluster> {
  let reasons: readonly string[] = [];
  for (let attempt = 1; ; attempt++) {
    const asked = await askOthers(config, io);
    const lost: string[] = [];
    for (const { url, clusterId, members } of asked.lists) {
      const self = members.find((member) => sorted(member.peerURLs) === sorted(config.advertisePeerUrls));
      if (self === undefined) continue;
      if (isNew) {
        assertSameCluster(config, members);
        assertFresh(config, members, self);
      }
      const found = { clusterId, memberId: self.ID as MemberId, members };
      if (!isNew) return { ...found, founding: NO_RECORD };
      try {
        return { ...found, founding: await askForFounding(peerAddressOf(url), config, io) };
      } catch (error) {
        lost.push(`${url}: ${error instanceof Error ? error.message : String(error)}`); // it has just gone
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

/** Client URLs of the other members, as far as one of them can be asked; none otherwise. */
export async function otherClientUrls(config: MemberConfig, io: MemberIo): Promise<readonly string[]> {
  const { lists } = await askOthers(config, io);
  const own = sorted(config.advertisePeerUrls);
  const others = (lists[0]?.members ?? []).filter(({ peerURLs }) => sorted(peerURLs) !== own);
  return others.flatMap(({ clientURLs }) => clientURLs);
}

/**
 * The id under which the cluster that runs has added this member and not seen it yet; undefined when it has not, or
 * none of the others can be asked. Founders have names from the beginning, members that are added get theirs when they
 * start.
 */
export async function addedMember(config: MemberConfig, io: MemberIo): Promise<MemberId | undefined> {
  const { lists } = await askOthers(config, io);
  const own = sorted(config.advertisePeerUrls);
  const self = lists.flatMap(({ members }) => members).find(({ peerURLs }) => sorted(peerURLs) === own);
  return self?.name === '' ? (self.ID as MemberId) : undefined;
}

/**
 * Refuses a restored member that has never run when one of the other `members` has seen it serve: the cluster was
 * restored from the same file earlier, so the ids agree, but this directory lacks what its member has promised since.
 * Members that do not answer are passed over, because a restored cluster must start with a majority. Errors: INTERNAL
 * with a text for the operator.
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
    throw new StoreError('INTERNAL', restoredAloneText(config, { self: memberId, members: witness.members }));
}

interface Asked {
  readonly lists: readonly { readonly url: string; readonly clusterId: bigint; readonly members: readonly Member[] }[];
  readonly reasons: readonly string[];
}

/**
 * What each of the other members of the initial cluster says, all asked at once; why there is nothing from the rest.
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
        return { reason: `${url}: ${error instanceof Error ? error.message : String(error)}` };
      }
    }),
  );
  return {
    // A member that has not joined itself knows no others.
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

/** A member that comes back with nothing would break promises that others count on. */
function assertFresh(config: MemberConfig, members: readonly Member[], { ID, name }: Member): void {
  if (name !== '') throw new StoreError('INTERNAL', forgottenText(config, { self: ID, members, empty: [ID] }));
}

async function askForMembers(address: string, config: MemberConfig, io: MemberIo): Promise<MemberListResponse> {
  const question = { case: 'memberList', memberList: { linearizable: false } } as const;
  return resultOf(await askOnce(address, question, { config, io }), 'memberList').memberList;
}

/** The founding of the cluster that is joined. An older version knows of none. Errors: StoreError, NetworkError. */
async function askForFounding(address: string, config: MemberConfig, io: MemberIo): Promise<FoundingRecord> {
  const question = { case: 'founding', founding: EMPTY_PEER_FOUNDING } as const;
  try {
    const { founding } = resultOf(await askOnce(address, question, { config, io }), 'founding');
    return { directory: 0n, incarnation: founding.incarnation, founders: foundersFromWire(founding) };
  } catch (error) {
    if (error instanceof StoreError && (error.code === 'UNIMPLEMENTED' || error.code === 'MEMBER_NOT_FOUND'))
      return NO_RECORD;
    throw error;
  }
}

/** One connection for one question. Errors: StoreError, NetworkError. */
async function askOnce(
  address: string,
  question: PeerQuestion,
  { config, io }: { readonly config: MemberConfig; readonly io: MemberIo },
): Promise<PeerResult> {
  const self = {
    clusterId: 0n,
    memberId: 0n,
    serverVersion: config.serverVersion,
    addresses: [],
    commandFormat: config.format ?? COMMAND_FORMAT,
    clusterFormat: () => FIRST_COMMAND_FORMAT,
  };
  const dialog = await PeerDialog.open(address, io, { self, to: 0n });
  try {
    return await dialog.ask(question, PEER_LIMITS.helloTimeoutMs);
  } finally {
    dialog.close();
  }
}

function sorted(urls: readonly string[]): string {
  return [...urls].sort().join();
}
