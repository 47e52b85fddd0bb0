/** Compares the clusters of two members. It has no I/O; contributing/generations.md has the rules. */

import type { PeerStatus } from '../../proto/gen/peer.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { generationFromWire, hasLaterFork, type MemberGeneration } from './generation.ts';

/** A member with data, as it was seen at a time of this machine's wall clock. */
export interface Observation {
  readonly status: PeerStatus;
  readonly generation: MemberGeneration;
  readonly wallMs: number;
}

/** Returns undefined for a process that is empty, has unusable data, or has not received its cluster's state yet. */
export function observationOf(status: PeerStatus, wallMs: number): Observation | undefined {
  if (status.isEmpty || memberIdOf(status) === 0n || status.members.length === 0) return undefined;
  return { status, generation: generationFromWire(status.generation, wallMs), wallMs };
}

/**
 * What another member's cluster is to this one. A successor was forced or restored later. `older` and `newer` are
 * clusters without common data, the later of which was founded empty.
 */
export type Relation = 'same' | 'successor' | 'predecessor' | 'older' | 'newer';

/** Returns the relation of `other` to `own`. Both members get mirrored results. */
export function relate(own: Observation, other: Observation): Relation {
  const ours = own.generation;
  const theirs = other.generation;
  const isLater = (time: 'originMs' | 'beganMs'): boolean =>
    Math.abs(theirs[time] - ours[time]) < MEMBER_LIMITS.sameTimeMs
      ? generationIdOf(other) > generationIdOf(own)
      : theirs[time] > ours[time];
  if (hasSameOrigin(own.status, other.status)) {
    // A forced cluster has removed all other members, and IDs are never used again.
    if (ours.forks.at(-1)?.id === theirs.forks.at(-1)?.id || (lists(own, other) && lists(other, own))) return 'same';
    if (hasLaterFork(theirs, ours)) return 'successor';
    if (hasLaterFork(ours, theirs)) return 'predecessor';
  } else if (!(isLater('originMs') ? theirs : ours).isRestored) return isLater('originMs') ? 'newer' : 'older';
  return isLater('beganMs') ? 'successor' : 'predecessor';
}

/** Returns the ID of a member's cluster. Unlike the cluster ID, it changes with each founding and each fork. */
export const generationIdOf = ({ status, generation }: Observation): bigint =>
  generation.forks.at(-1)?.id ?? originOf(status);

/** Returns the last revision that two clusters have in common, or undefined if they have no common origin. */
export function commonRevision(a: Observation, b: Observation): number | undefined {
  const firstOwnFork = ({ generation }: Observation, other: Observation): readonly number[] =>
    generation.forks.flatMap(({ id, revision }) =>
      other.generation.forks.some((fork) => fork.id === id) ? [] : revision,
    );
  const revisions = [...firstOwnFork(a, b), ...firstOwnFork(b, a)];
  return hasSameOrigin(a.status, b.status) && revisions.length > 0 ? Math.min(...revisions) : undefined;
}

const memberIdOf = ({ memberId, displacedId }: PeerStatus): bigint => memberId || displacedId;

const lists = ({ status }: Observation, other: Observation): boolean =>
  status.members.some(({ ID }) => ID === memberIdOf(other.status));

const originOf = ({ clusterId, founders }: PeerStatus): bigint =>
  founders.reduce((id, { directory }) => id ^ directory, clusterId);

/**
 * Reports whether two members descend from the same founding. A member that joined before founders were recorded knows
 * none; it matches any cluster with the same ID that does not list it as a founder.
 */
function hasSameOrigin(a: PeerStatus, b: PeerStatus): boolean {
  const hasJoined = (joiner: PeerStatus, { founders }: PeerStatus): boolean =>
    joiner.founders.length === 0 && founders.every(({ member }) => member !== memberIdOf(joiner));
  return a.clusterId === b.clusterId && (originOf(a) === originOf(b) || hasJoined(a, b) || hasJoined(b, a));
}
