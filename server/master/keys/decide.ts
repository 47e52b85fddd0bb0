/** The decisions in a rotation of the shared keys. Every master makes them, and the first to write wins. */

import { IO_LIMITS } from '../../../io/limits.ts';
import { awaitedIn, findHarmed, ROLLOUTS } from '../rollout/kinds.ts';
import { ROLLOUT_LIMITS } from '../rollout/limits.ts';
import type { ClusterState, MasterState } from '../state/cluster.ts';
import { reachedPhase } from '../state/keys/rotation.ts';

/**
 * Returns the stage to which the master that runs with `digest` should switch, if any. A master that joined while the
 * rotation advanced is two stages behind, and would be cut off if the others did not wait for it.
 */
export function findDueStage({ rotation, masters }: ClusterState, digest: string): number | undefined {
  if (rotation.phase === 'none' || rotation.phase === 'stopped') return undefined;
  const { stage, digests } = rotation.record;
  const stageOf = (used = ''): number => digests.indexOf(used);
  const previous = stage - 1;
  const mayAdvance = masters.every(({ isOwn, keysInUse }) => isOwn || stageOf(keysInUse) >= previous);
  const due = mayAdvance ? stage : previous;
  return stageOf(digest) < due ? due : undefined;
}

/** The next change of a rotation's record. */
export type RotationUpdate =
  /** Sends the rotation's key to masters that restarted or joined before they had stored it. */
  | { readonly type: 'readdress' }
  | { readonly type: 'stop'; readonly reason: string }
  /** Lets the new keys sign. */
  | { readonly type: 'advance' }
  /** Deletes the join tokens after the last stage. */
  | { readonly type: 'complete' };

interface View {
  /** Whether this master's `seal.key` opens the rotation. */
  readonly hasKey: boolean;
  /** How long neither the rotation nor the masters that it awaits have changed. */
  readonly idleMs: number;
}

/** Returns the next change of the record, if one is due. */
export function decideRotation(state: ClusterState, { hasKey, idleMs }: View): RotationUpdate | undefined {
  const { phase, record } = state.rotation;
  if (phase === 'none' || phase === 'stopped' || phase === 'complete') return undefined;
  const { masters } = state;
  const { envelopes } = record;
  if (awaitedIn(state, 'keys').length === 0) {
    if (phase === 'trusting') return { type: 'advance' };
    // Old credentials can create and read tokens until the members have closed their connections.
    return phase === 'dropping' && idleMs >= IO_LIMITS.trustCheckMs ? { type: 'complete' } : undefined;
  }
  const lacksKey = (master: MasterState): boolean =>
    !ROLLOUTS.keys.hasApplied(master, state) &&
    master.recipient !== undefined &&
    envelopes !== undefined &&
    !(master.recipient in envelopes);
  if (hasKey && masters.some(lacksKey)) return { type: 'readdress' };
  if (isUnused(state) && masters.every(lacksKey)) return { type: 'stop', reason: 'no master has the new keys' };
  const harmed =
    ROLLOUTS.keys.isUnderway(state) && idleMs >= ROLLOUT_LIMITS.unreadyMs ? findHarmed(state, 'keys') : undefined;
  return harmed && { type: 'stop', reason: `${harmed.name} is not ready: ${harmed.health?.problem}` };
}

/** The change of the record that only a command makes. */
export type RotationRequest = 'begin' | 'resume' | 'finish';

/** Returns what a command must store next, or undefined if the masters need nothing from it. */
export function decideRequest(
  state: ClusterState,
  { isFinal }: { readonly isFinal: boolean },
): RotationRequest | undefined {
  switch (state.rotation.phase) {
    case 'none':
    case 'complete':
      return isFinal ? undefined : 'begin';
    case 'stopped':
      return isUnused(state) ? 'begin' : 'resume';
    case 'signing':
      return isFinal ? 'finish' : undefined;
    case 'trusting':
    case 'dropping':
      return undefined;
  }
}

/** Reports whether no master has taken the first step, so that other keys can replace those of the rotation. */
export const isUnused = ({ rotation, masters }: ClusterState): boolean =>
  reachedPhase(rotation) === 'trusting' &&
  !masters.some(({ keysInUse = '' }) => rotation.record?.digests.includes(keysInUse));

/** Returns the public keys of the masters' processes. */
export const recipientsIn = ({ masters }: ClusterState): readonly string[] =>
  masters.flatMap(({ recipient }) => recipient ?? []);
