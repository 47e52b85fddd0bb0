/** Decides how a declared member starts. It has no I/O; docs/reference/declared-members.md has the same table. */

import { assert } from '../../base/assert.ts';
import { type Checked, NO, unknown, yes } from '../../base/checked.ts';
import type { MemberConfig } from '../../member/config.ts';
import { relate, type Sighting } from '../../member/lineage/relation.ts';
import { votersNeededToAdd } from '../../member/reconfiguration.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import type { PeerStanding } from '../../proto/gen/peer.ts';

/** The state of a data directory. */
export type Directory =
  | { readonly type: 'member' }
  /** `founder` is set if it waited for a founding. It has promised nothing, unless that founding lists it. */
  | { readonly type: 'empty'; readonly founder?: { readonly directory: bigint; readonly clusterId: bigint } }
  /** It has data that must not take part in the cluster again. */
  | { readonly type: 'unusable'; readonly reason: string };

/** Why a member has not responded. Only a refused connection or a name that does not exist means `stopped`. */
export type Silence = 'stopped' | 'unanswered' | 'rejected';

/** Another member, and its response or the reason for none. `sighting` is set if it has usable data. */
export type Peer = { readonly name: string; readonly url: string; readonly sighting?: Sighting | undefined } & (
  | { readonly standing: PeerStanding; readonly failure?: undefined; readonly silence?: undefined }
  | { readonly standing?: undefined; readonly failure: string; readonly silence: Silence }
);

/** Returns whether a member's process runs. */
export function runs({ standing, failure, silence }: Peer): Checked<PeerStanding> {
  if (standing !== undefined) return yes(standing);
  return silence === 'stopped' ? NO : unknown(failure);
}

/** How the archive lets a cluster begin. All founders must arrive at the same `clusterId`. */
export type Beginning =
  | { readonly type: 'found' | 'restore'; readonly clusterId: bigint }
  | { readonly type: 'rejected'; readonly reason: string };

/** The members as a quorum has confirmed them, and the peer URL of the voter that responded. */
export interface Quorum {
  readonly url: string;
  readonly members: readonly Member[];
}

export interface Situation {
  /** Its `initialCluster` is the declaration. */
  readonly config: Pick<MemberConfig, 'name' | 'advertisePeerUrls' | 'initialCluster' | 'initialClusterState'>;
  readonly directory: Exclude<Directory, { type: 'member' }>;
  readonly peers: readonly Peer[];
  readonly quorum: Quorum | undefined;
  /** Undefined until the decision asks for it, so that joining does not depend on the archive. */
  readonly beginning: Beginning | undefined;
}

/** A join with an `obstacle` is tried nevertheless, because the voters may reach those that this member cannot. */
export type Decision =
  | { readonly type: 'start' | 'read-archive' | 'found' | 'restore' }
  | { readonly type: 'join'; readonly quorum: Quorum; readonly obstacle: string | undefined }
  | { readonly type: 'wait'; readonly reason: string };

/** Returns the next step of a member that cannot simply start. The first rule that applies wins. */
export function decide(situation: Situation): Decision {
  const { config, directory, peers, quorum } = situation;
  if (directory.type === 'empty' && isExpected(situation, directory.founder?.directory)) return { type: 'start' };
  const own = config.initialCluster.find(({ name }) => name === config.name);
  if (own === undefined) return wait(`${config.name} is not a declared member`);
  if (!isSameUrls(own.peerUrls, config.advertisePeerUrls))
    return wait(`${config.name} is declared with ${own.peerUrls.join()}, but has ${config.advertisePeerUrls.join()}`);
  if (quorum !== undefined) return joinUnlessBusy(situation, quorum);
  const withData = peers.filter(({ standing }) => standing?.isBlank === false);
  if (directory.type === 'unusable')
    return wait(`${directory.reason}; to rejoin, it needs a quorum${listed(peers)}${adviseIfNoneIsLeft(situation)}`);
  if (withData.length > 0)
    return wait(
      `the cluster exists, but has no quorum without this member${listed(peers)}${adviseIfNoneIsLeft(situation)}`,
    );
  if (config.initialClusterState === 'existing')
    return wait(`--initial-cluster-state is existing, but no cluster responds${listed(peers)}`);
  if (peers.some(({ standing }) => standing === undefined))
    return wait(`a new cluster needs all declared members, since any of them may have data${listed(peers)}`);
  return begin(situation);
}

/** If every declared member is blank or has unusable data, no quorum can come from them. */
function adviseIfNoneIsLeft({ config, directory, peers }: Situation): string {
  if (peers.some(({ standing }) => standing === undefined || standing.memberId !== 0n || standing.displacedId !== 0n))
    return '';
  const own = directory.type === 'unusable' ? [config.name] : [];
  const unusable = [...own, ...peers.flatMap(({ name, standing }) => (standing?.isBlank ? [] : name))].sort();
  return `. No declared member has usable data; if another member has, declare it. To found or restore a cluster instead, start ${unusable.join(', ')} with empty volumes, which gives up their old data`;
}

/** Reports whether the cluster has a place for this very directory, from its founding or from `etcdctl member add`. */
function isExpected({ config, peers }: Situation, ownDirectory: bigint | undefined): boolean {
  const isAdded = ({ name, isLearner, peerURLs }: Member): boolean =>
    name === '' && !isLearner && isSameUrls(peerURLs, config.advertisePeerUrls);
  return peers.some(({ standing }) => {
    if (standing === undefined || standing.memberId === 0n) return false;
    if (ownDirectory !== undefined) return standing.founders.some(({ directory }) => directory === ownDirectory);
    return config.initialClusterState === 'existing' && standing.members.some(isAdded);
  });
}

/** A cluster takes one learner at a time, and a member must not strengthen the one of two that is about to stop. */
function joinUnlessBusy(situation: Situation, quorum: Quorum): Decision {
  const { config, peers } = situation;
  const chosen = peers.find(({ url }) => url === quorum.url);
  const rivals = peers.filter(
    ({ sighting }) => sighting?.standing.leader && chosen?.sighting && relate(chosen.sighting, sighting) !== 'same',
  );
  if (rivals.length > 0)
    return wait(`${chosen?.name} and ${names(rivals)} serve as two clusters; one of them must stop`);
  const learner = quorum.members.find((each) => each.isLearner && !isEntryOf(each, config.advertisePeerUrls));
  if (learner === undefined) return { type: 'join', quorum, obstacle: describeMissingVoters(situation, quorum) };
  return wait(`members join one at a time, and ${learner.name || learner.peerURLs.join()} is still a learner`);
}

/** Returns the reason for which the cluster will reject this member, if too few of its voters seem to run. */
function describeMissingVoters({ config, peers }: Situation, { members }: Quorum): string | undefined {
  const voters = members.filter((each) => !each.isLearner && !isEntryOf(each, config.advertisePeerUrls));
  const missing = peers.filter(
    ({ name, standing }) => !standing?.memberId && voters.some((each) => each.name === name),
  );
  const needed = votersNeededToAdd(voters.length);
  if (voters.length - missing.length >= needed) return undefined;
  return `the cluster admits a member only while ${needed} of its ${voters.length} voters run${listed(missing)}`;
}

function begin({ peers, beginning }: Situation): Decision {
  assert(
    peers.every(({ standing }) => standing?.isBlank === true),
    'only blank members begin a cluster',
  );
  if (beginning === undefined) return { type: 'read-archive' };
  if (beginning.type === 'rejected') return wait(`all members are empty, but ${beginning.reason}`);
  const undecided = peers.filter(({ standing }) => standing?.clusterId === 0n);
  const differing = peers.filter(({ standing }) => standing?.clusterId !== beginning.clusterId);
  if (undecided.length > 0) return wait(`all members are empty; waiting for ${names(undecided)} to decide`);
  if (differing.length === 0) return { type: beginning.type };
  // A member that was restored from a snapshot runs, but counts as blank until its cluster has had a leader.
  const running = differing.filter(({ standing }) => standing?.memberId !== 0n);
  const cause =
    running.length === 0 ? '' : `; if a snapshot was restored for ${names(running)}, restore it for all members`;
  return wait(`the declared members, token or restore differ on ${names(differing)}${cause}`);
}

/** Reports whether a member of the cluster has one of these peer URLs. */
export function isEntryOf({ peerURLs }: Member, urls: readonly string[]): boolean {
  return peerURLs.some((url) => urls.includes(url));
}

function listed(peers: readonly Peer[]): string {
  return peers.length === 0 ? ', and no other member is declared' : ` (${peers.map(describe).join('; ')})`;
}

function describe({ name, standing, failure }: Peer): string {
  if (standing === undefined) return `${name} does not respond: ${failure}`;
  if (standing.isBlank) return `${name} is empty`;
  if (standing.displacedId !== 0n) return `${name} has stopped for another cluster`;
  return standing.memberId === 0n ? `${name} has old data and waits too` : `${name} runs`;
}

const names = (peers: readonly Peer[]): string => peers.map(({ name }) => name).join(', ');

const isSameUrls = (a: readonly string[], b: readonly string[]): boolean => a.toSorted().join() === b.toSorted().join();

const wait = (reason: string): Decision => ({ type: 'wait', reason });
