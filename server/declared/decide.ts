/** Decides how a declared member starts. It has no I/O; docs/replacing/containers.md has a summary. */

import { assert } from '../../base/assert.ts';
import { type Checked, NO, unknown, yes } from '../../base/checked.ts';
import { shell } from '../../base/shell-word.ts';
import type { MemberConfig } from '../../member/config.ts';
import { type Observation, relate } from '../../member/generation/relation.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import type { PeerStatus } from '../../proto/gen/peer.ts';
import { describeOutdated, isSameUrls } from '../membership/own-peer-urls.ts';

/** The state of a data directory. */
export type Directory =
  | { readonly type: 'member' }
  /**
   * It has no data. `founder` is set if an earlier start has waited in it for a founding. The directory may still join
   * or found any cluster, unless a running cluster lists it among its founders: then it starts as that founder.
   */
  | { readonly type: 'empty'; readonly founder?: { readonly directory: bigint; readonly clusterId: bigint } }
  /** It has data that must not take part in the cluster again. */
  | { readonly type: 'unusable'; readonly reason: string };

/** Why a member has not responded. Only a refused connection or a name that does not exist means `stopped`. */
export type Silence = 'stopped' | 'unanswered' | 'rejected';

/** Another member, and its response or the reason for none. `observation` is set if it has usable data. */
export type Peer = { readonly name: string; readonly url: string; readonly observation?: Observation | undefined } & (
  | { readonly status: PeerStatus; readonly failure?: undefined; readonly silence?: undefined }
  | { readonly status?: undefined; readonly failure: string; readonly silence: Silence }
);

/** Returns whether a member's process runs. */
export function runs({ status, failure, silence }: Peer): Checked<PeerStatus> {
  if (status !== undefined) return yes(status);
  return silence === 'stopped' ? NO : unknown(failure);
}

/** How the archive lets a cluster begin. All founders must arrive at the same `clusterId`. */
export type BootstrapPlan =
  | { readonly type: 'found' | 'restore'; readonly clusterId: bigint }
  | { readonly type: 'rejected'; readonly reason: string };

/** The members as a quorum has confirmed them, and the peer URL of the voter that responded. */
export interface Quorum {
  readonly url: string;
  readonly members: readonly Member[];
}

/** Explains why each of some voters does not respond at the peer URL that the cluster lists. */
export function describeSilent(voters: readonly Member[], peers: readonly Peer[]): string {
  const texts = voters.map((voter) => {
    const moved = peers.find(({ status }) => status?.memberId === voter.ID);
    if (moved !== undefined) return describeOutdated(voter, [moved.url]);
    const id = voter.ID.toString(16);
    return `the voter ${voter.name || id} does not run at ${voter.peerURLs.join()}: start it, or remove it with ${shell`etcdctl member remove ${id}`}`;
  });
  return texts.join('; ');
}

export interface StartState {
  /** Its `initialCluster` is the declaration. */
  readonly config: Pick<MemberConfig, 'name' | 'advertisePeerUrls' | 'initialCluster' | 'initialClusterState'>;
  readonly directory: Exclude<Directory, { type: 'member' }>;
  readonly peers: readonly Peer[];
  readonly quorum: Quorum | undefined;
  /** Undefined until the decision asks for it, so that joining does not depend on the archive. */
  readonly bootstrap: BootstrapPlan | undefined;
}

export type Decision =
  | { readonly type: 'start' | 'read-archive' | 'found' | 'restore' }
  | { readonly type: 'join'; readonly quorum: Quorum }
  | { readonly type: 'wait'; readonly reason: string };

/** Returns the next step of a member that cannot simply start. The first rule that applies wins. */
export function decide(state: StartState): Decision {
  const { config, directory, peers, quorum } = state;
  if (directory.type === 'empty' && isExpected(state, directory.founder?.directory)) return { type: 'start' };
  const own = config.initialCluster.find(({ name }) => name === config.name);
  if (own === undefined) return wait(`${config.name} is not a declared member`);
  if (!isSameUrls(own.peerUrls, config.advertisePeerUrls))
    return wait(`${config.name} is declared with ${own.peerUrls.join()}, but has ${config.advertisePeerUrls.join()}`);
  if (quorum !== undefined) return joinUnlessBusy(state, quorum);
  const withData = peers.filter(({ status }) => status?.isEmpty === false);
  if (directory.type === 'unusable')
    return wait(`${directory.reason}; to rejoin, it needs a quorum${listed(peers)}${adviseIfNoneIsLeft(state)}`);
  if (withData.length > 0)
    return wait(
      `the cluster exists, but has no quorum without this member${listed(peers)}${adviseIfNoneIsLeft(state)}`,
    );
  if (config.initialClusterState === 'existing')
    return wait(`--initial-cluster-state is existing, but no cluster responds${listed(peers)}`);
  if (peers.some(({ status }) => status === undefined))
    return wait(`a new cluster needs all declared members, since any of them may have data${listed(peers)}`);
  return begin(state);
}

/**
 * Returns advice if every declared member is empty or has unusable data, so that no quorum can come from them;
 * otherwise ''.
 */
function adviseIfNoneIsLeft({ config, directory, peers }: StartState): string {
  if (peers.some(({ status }) => status === undefined || status.memberId !== 0n || status.displacedId !== 0n))
    return '';
  const own = directory.type === 'unusable' ? [config.name] : [];
  const unusable = [...own, ...peers.flatMap(({ name, status }) => (status?.isEmpty ? [] : name))].sort();
  return `. No declared member has usable data; if another member has, declare it. To create or restore a cluster instead, start ${unusable.join(', ')} with empty volumes, which gives up their old data`;
}

/** Reports whether the cluster has a place for this very directory, from its founding or from `etcdctl member add`. */
function isExpected({ config, peers }: StartState, ownDirectory: bigint | undefined): boolean {
  const isAdded = ({ name, isLearner, peerURLs }: Member): boolean =>
    name === '' && !isLearner && isSameUrls(peerURLs, config.advertisePeerUrls);
  return peers.some(({ status }) => {
    if (status === undefined || status.memberId === 0n) return false;
    if (ownDirectory !== undefined) return status.founders.some(({ directory }) => directory === ownDirectory);
    return config.initialClusterState === 'existing' && status.members.some(isAdded);
  });
}

/**
 * Decides to join, or to wait while another learner joins or two clusters serve. One of two clusters is about to stop,
 * and a new member must not strengthen it.
 */
function joinUnlessBusy({ config, peers }: StartState, quorum: Quorum): Decision {
  const chosen = peers.find(({ url }) => url === quorum.url);
  const foreignPeers = peers.filter(
    ({ observation }) =>
      observation?.status.leader && chosen?.observation && relate(chosen.observation, observation) !== 'same',
  );
  if (foreignPeers.length > 0)
    return wait(`${chosen?.name} and ${names(foreignPeers)} serve as two clusters; one of them must stop`);
  const learner = quorum.members.find((each) => each.isLearner && !isEntryOf(each, config.advertisePeerUrls));
  if (learner === undefined) return { type: 'join', quorum };
  return wait(`members join one at a time, and ${learner.name || learner.peerURLs.join()} is still a learner`);
}

function begin({ peers, bootstrap }: StartState): Decision {
  assert(
    peers.every(({ status }) => status?.isEmpty === true),
    'only empty members begin a cluster',
  );
  if (bootstrap === undefined) return { type: 'read-archive' };
  if (bootstrap.type === 'rejected') return wait(`all members are empty, but ${bootstrap.reason}`);
  const undecided = peers.filter(({ status }) => status?.clusterId === 0n);
  const differing = peers.filter(({ status }) => status?.clusterId !== bootstrap.clusterId);
  if (undecided.length > 0) return wait(`all members are empty; waiting for ${names(undecided)} to decide`);
  if (differing.length === 0) return { type: bootstrap.type };
  // A member that was restored from a snapshot runs, but counts as empty until its cluster has had a leader.
  const running = differing.filter(({ status }) => status?.memberId !== 0n);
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

function describe({ name, status, failure }: Peer): string {
  if (status === undefined) return `${name} does not respond: ${failure}`;
  if (status.isEmpty) return `${name} is empty`;
  if (status.displacedId !== 0n) return `${name} has stopped for another cluster`;
  return status.memberId === 0n ? `${name} has old data and waits too` : `${name} runs`;
}

const names = (peers: readonly Peer[]): string => peers.map(({ name }) => name).join(', ');

const wait = (reason: string): Decision => ({ type: 'wait', reason });
