/** The generation of a member's cluster (docs/backup/generations.md). Times are by the member's own wall clock. */

import { createHash } from 'node:crypto';
import type { PeerFork, PeerGeneration } from '../../proto/gen/peer.ts';
import { MEMBER_LIMITS } from '../limits.ts';

/** A cluster begins by a founding or a restore, its origin. Each forced new cluster then adds a fork. */
export interface MemberGeneration {
  readonly isRestored: boolean;
  /** The time of the origin; 0 if a release before 0.7.0 has founded or restored the cluster. */
  readonly originMs: number;
  /** Oldest first. */
  readonly forks: readonly PeerFork[];
  /** The time of the last fork, or else of the origin. */
  readonly beganMs: number;
  /** The IDs of the successors beside which this cluster has continued. They never stop it. */
  readonly outlived: readonly bigint[];
}

/** The generation of a cluster that records none. */
export const UNKNOWN_GENERATION: MemberGeneration = {
  isRestored: false,
  originMs: 0,
  forks: [],
  beganMs: 0,
  outlived: [],
};

/** Returns the generation of a cluster that is founded or restored now. */
export const beginGeneration = (
  wallMs: number,
  { isRestored }: Pick<MemberGeneration, 'isRestored'>,
): MemberGeneration => ({
  ...UNKNOWN_GENERATION,
  isRestored,
  originMs: Math.floor(wallMs),
  beganMs: Math.floor(wallMs),
});

/** Returns the generation of the cluster that a member forces now, with its data up to `revision`. */
export function forkGeneration(
  parent: MemberGeneration,
  { member, revision, wallMs }: { readonly member: bigint; readonly revision: number; readonly wallMs: number },
): MemberGeneration {
  const digest = createHash('sha1').update(`${parent.forks.at(-1)?.id} ${member} ${revision} ${wallMs}`);
  const fork = { id: digest.digest().readBigUInt64BE(0), revision };
  return { ...parent, forks: newest([...parent.forks, fork]), beganMs: Math.floor(wallMs) };
}

/** Returns a generation that has outlived these successors too. */
export const withOutlived = (own: MemberGeneration, ids: readonly bigint[]): MemberGeneration =>
  ids.every((id) => own.outlived.includes(id))
    ? own
    : { ...own, outlived: newest([...new Set([...own.outlived, ...ids])]) };

/**
 * Adds what another member of the same cluster knows, and returns `own` itself if that is nothing. A member that has
 * joined with an earlier release lacks the origin and the forks.
 */
export function mergeGeneration(own: MemberGeneration, other: MemberGeneration): MemberGeneration {
  const knowsMore = hasLaterFork(other, own) || (own.originMs === 0 && own.forks.length === 0 && other.originMs > 0);
  return withOutlived(knowsMore ? { ...other, outlived: own.outlived } : own, other.outlived);
}

/** Reports whether `later` has all forks of `earlier`, and a further one. */
export function hasLaterFork(later: MemberGeneration, earlier: MemberGeneration): boolean {
  const last = earlier.forks.at(-1);
  return last === undefined ? later.forks.length > 0 : later.forks.slice(0, -1).some(({ id }) => id === last.id);
}

/** Converts a generation to its wire form, which has ages instead of times. An age of 0 stands for an unknown time. */
export function generationToWire({ originMs, beganMs, ...rest }: MemberGeneration, wallMs: number): PeerGeneration {
  const ageOf = (timeMs: number): number => (timeMs === 0 ? 0 : Math.max(1, Math.floor(wallMs) - timeMs));
  return { ...rest, originAgeMs: ageOf(originMs), ageMs: ageOf(beganMs) };
}

/** Converts a generation that has arrived at `wallMs`. */
export function generationFromWire(wire: PeerGeneration | undefined, wallMs: number): MemberGeneration {
  if (wire === undefined) return UNKNOWN_GENERATION;
  const timeOf = (ageMs: number): number => (ageMs === 0 ? 0 : Math.max(1, Math.floor(wallMs) - ageMs));
  return {
    isRestored: wire.isRestored,
    originMs: timeOf(wire.originAgeMs),
    forks: newest(wire.forks),
    beganMs: timeOf(wire.ageMs),
    outlived: newest(wire.outlived),
  };
}

const newest = <T>(items: readonly T[]): readonly T[] => items.slice(-MEMBER_LIMITS.generationIds);
