/** Checks that a StatefulSet's rolling update will not stop a member that the quorum needs. */

import type { InitialMember } from '../../member/config.ts';
import type { PeerStatus } from '../../proto/gen/peer.ts';
import { pending, waitFor } from '../host/wait.ts';
import { isEntryOf, type Peer, runs } from './decide.ts';
import { DECLARED_LIMITS } from './limits.ts';
import { findQuorum, type PeerIo, survey } from './peers.ts';

export interface RolloutOptions {
  /** The members in the order of their Pods. */
  readonly declared: readonly InitialMember[];
  /** Shortens the wait for members that are about to return. */
  readonly timeoutMs: number;
  /** Whether to succeed if only members that do not respond can have a quorum. */
  readonly skipsSilent: boolean;
  readonly print: (line: string) => void;
}

/** A declared member of a cluster that has a quorum. Only a voter that confirms the quorum counts as `healthy`. */
export type Role = 'healthy' | 'down' | 'learner' | 'new';

/** `mayChange` is set if a safe verdict may be due to an election. */
type Verdict = { readonly safe: string; readonly mayChange?: boolean } | { readonly obstacle: string };

const REMEDY =
  'Nothing was changed. If the repair needs these values, upgrade to them with updateStrategy set to OnDelete, and delete only the Pods that are down (docs/replacing/containers.md#repair-a-member-that-is-down). If this was a rollback, first end it in Helm (docs/replacing/containers.md#roll-back)';

/** Returns once the members can be restarted from the last to the first, or have no quorum. Errors: ExitError. */
export async function checkRollout(io: PeerIo, options: RolloutOptions): Promise<void> {
  const timeoutMs = Math.min(options.timeoutMs, DECLARED_LIMITS.rolloutMs);
  const safe = await waitFor({ clock: io.clock, timeoutMs, pauseMs: DECLARED_LIMITS.roundMs }, async (isLast) => {
    const verdict = await judge(io, options);
    if ('obstacle' in verdict) return pending(`${verdict.obstacle}. ${REMEDY}`);
    return verdict.mayChange === true && !isLast ? pending() : verdict.safe;
  });
  options.print(safe);
}

/** Reports whether some lines of a declaration request a restore or recovery that is not left over from an earlier one. */
export function hasNewRequest(requests: string, oldDeclaration: string): boolean {
  const old = oldDeclaration.split('\n');
  return requests.split('\n').some((line) => line !== '' && !old.includes(line));
}

/**
 * Returns the position of the first member whose restart ends the quorum because another is not healthy. With parallel
 * management, the controller replaces the Pods from the last to the first, and waits only for those that it has passed.
 * Source: kubernetes pkg/controller/statefulset, updateStatefulSet.
 */
export function findNeeded(roles: readonly Role[]): number | undefined {
  const passed = [...roles];
  const count = (...wanted: readonly Role[]): number => passed.filter((role) => wanted.includes(role)).length;
  for (const [position, role] of [...roles.entries()].reverse()) {
    // The update waits for it, and the cluster admits it only if one voter is to spare afterwards.
    if (role === 'new') return undefined;
    passed[position] = 'healthy';
    const isWhole = count('healthy') === roles.length;
    // A voter that counts as down may only be unreachable from here. If the others are too few, it is in the quorum.
    if (role !== 'learner' && !isWhole && count('healthy') <= majorityOf(count('healthy', 'down'))) return position;
  }
  return undefined;
}

async function judge(io: PeerIo, options: RolloutOptions): Promise<Verdict> {
  const { declared } = options;
  if (declared.length < 3) return { safe: 'fewer than three members have no quorum while one restarts' };
  const peers = await survey(io, declared);
  const quorums = await Promise.all(peers.map((peer) => findQuorum(io, [peer])));
  const members = quorums.find((quorum) => quorum !== undefined)?.members;
  if (members === undefined) return judgeWithoutQuorum(peers, options);
  const roles = declared.map(({ peerUrls }, position): Role => {
    const entry = members.find((member) => isEntryOf(member, peerUrls));
    if (entry === undefined) return 'new';
    if (entry.isLearner) return 'learner';
    return quorums[position] === undefined ? 'down' : 'healthy';
  });
  const needed = findNeeded(roles);
  if (needed === undefined) return { safe: 'the members can restart one at a time' };
  const missing = peers.filter((_, position) => position < needed && roles[position] !== 'healthy');
  return {
    obstacle: `the update would restart ${declared[needed]?.name}, which the quorum needs: ${describe(missing)}. Repair that first`,
  };
}

function judgeWithoutQuorum(peers: readonly Peer[], { skipsSilent }: RolloutOptions): Verdict {
  const majority = majorityOf(peers.length);
  const atMost = (isCounted: (status: PeerStatus) => boolean): number =>
    peers.filter((peer) => runs(peer).match({ yes: isCounted, no: () => false, unknown: () => true })).length;
  const safe = `there is no quorum to lose (${describe(peers)})`;
  if (atMost(({ memberId }) => memberId !== 0n) < majority) return { safe };
  if (skipsSilent || atMost(({ leader }) => leader !== 0n) < majority) return { safe, mayChange: true };
  return {
    obstacle: `cannot determine whether the update would end a quorum: ${describe(peers)}. Check the network and the peer certificate, or repair these members`,
  };
}

function describe(peers: readonly Peer[]): string {
  const stateOf = (peer: Peer): string =>
    runs(peer).match({
      yes: ({ memberId }) => (memberId === 0n ? 'waits to start' : 'runs, but is in no quorum'),
      no: () => 'is stopped',
      unknown: (reason) => `does not respond (${reason})`,
    });
  return peers.map((peer) => `${peer.name} ${stateOf(peer)}`).join('; ');
}

const majorityOf = (voters: number): number => Math.floor(voters / 2) + 1;
