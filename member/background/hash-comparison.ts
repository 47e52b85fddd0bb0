import type { MemberId } from '../../base/brand.ts';
import type { HashKVResponse } from '../../proto/gen/etcd.ts';
import { isFenced } from '../../storage/machine/alarms.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import type { MemberEvent } from '../observer.ts';

/** HashKV of a member at the revision that is compared. */
export interface MemberHash {
  readonly member: MemberId;
  readonly hash: number;
  readonly compactRevision: number;
}

/** The result of comparing a member's hash with those of the others. */
export interface HashComparison {
  readonly agreeing: readonly MemberId[];
  readonly differing: readonly MemberId[];
  /** Whether a majority of the voters agree on a hash that differs from this member's. */
  readonly isOutvoted: boolean;
  /** Whether all voters responded and no hash has a majority. */
  readonly isSplit: boolean;
}

/** Compares hashes at one revision. As in etcd, hashes with a different compact revision are ignored. */
export function compareHashes(
  own: MemberHash,
  others: readonly MemberHash[],
  voters: readonly MemberId[],
): HashComparison {
  const comparable = others.filter(({ compactRevision }) => compactRevision === own.compactRevision);
  const counts = new Map<number, number>();
  const votes = [own, ...comparable].filter(({ member }) => voters.includes(member));
  for (const { hash } of votes) counts.set(hash, (counts.get(hash) ?? 0) + 1);
  const majority = [...counts].find(([, count]) => count > voters.length / 2)?.[0];
  const idsOf = (hashes: readonly MemberHash[]): readonly MemberId[] => hashes.map(({ member }) => member);
  return {
    agreeing: idsOf(comparable.filter(({ hash }) => hash === own.hash)),
    differing: idsOf(comparable.filter(({ hash }) => hash !== own.hash)),
    isOutvoted: majority !== undefined && majority !== own.hash,
    // A member that does not know the voters yet cannot decide.
    isSplit: voters.length > 0 && majority === undefined && votes.length === voters.length,
  };
}

/**
 * Requests the hash of every other voter that is not fenced. Voters that are unreachable, behind or further compacted
 * are omitted.
 */
export async function hashesOfOthers(
  machine: Machine,
  self: MemberId,
  ask: (member: MemberId) => Promise<HashKVResponse>,
): Promise<readonly MemberHash[]> {
  const accused = new Set(machine.alarms(0).flatMap((active) => (isFenced(active) ? [active.memberID] : [])));
  const asked = machine.conf().voters.filter((voter) => voter !== self && !accused.has(voter));
  const answers = await Promise.all(
    asked.map(async (member) => {
      const answer = await ask(member).catch(() => undefined);
      return answer === undefined ? [] : [hashOf(member, answer)];
    }),
  );
  return answers.flat();
}

/** Converts a member's HashKV response. */
export function hashOf(member: MemberId, { hash, compactRevision }: HashKVResponse): MemberHash {
  return { member, hash, compactRevision };
}

/** Returns the event that reports a comparison. */
export function comparisonEvent(revision: number, { agreeing, differing }: HashComparison): MemberEvent {
  if (differing.length === 0) return { type: 'hashesCompared', revision, agreeing: agreeing.length };
  const members = differing.map((id) => id.toString(16)).join(' ');
  return { type: 'hashesDiffer', revision, agreeing: agreeing.length, members };
}
