/** A master's side of a rollout. */

import { messageOf } from '../../../base/error-message.ts';
import { StoreError } from '../../../base/store-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock, Logger } from '../../../io/interfaces.ts';
import { type ClusterState, readCluster } from '../state/cluster.ts';
import type { RunningMaster } from '../state/master.ts';
import { findHarmed, OPERATION_NAMES, type RolloutKind } from './kinds.ts';
import { tryJoinLock } from './lock.ts';

/** A running master. It must do one thing at a time under the lock, as exclusive reconcilers do. */
export interface Participant {
  /** A client of its own member. */
  readonly kv: KvClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly name: string;
  readonly peerUrl: string;
}

/** Returns a running master as a `Participant`. */
export const participantOf = ({ kv, machine, logger, record: { name, peerUrl } }: RunningMaster): Participant => ({
  kv,
  clock: machine.clock,
  logger,
  name,
  peerUrl,
});

/** Runs `work` on the current state if the masters' lock is free. Errors: StoreError; those of `work`. */
export async function whileLocked<T>(
  { kv, peerUrl, clock }: Participant,
  work: (state: ClusterState) => Promise<T>,
): Promise<T | undefined> {
  const lock = await tryJoinLock(kv, { type: 'master', peerUrl }, clock);
  if ('holder' in lock) return undefined;
  try {
    const state = await readCluster(kv);
    if (!state.hasLearner) return await work(state);
    // A delayed promotion would add a voter that the work has not counted.
    await lock.settle();
    return await work(await readCluster(kv));
  } finally {
    await lock.release();
  }
}

/** The change of one master in a rollout. */
export interface RolloutStep {
  readonly kind: RolloutKind;
  /** Reports whether the step is still due once the master has the lock. */
  isDue(state: ClusterState): boolean;
  /** Makes the change. Errors: the cause, if it fails or leaves the API server less ready. */
  apply(): Promise<void>;
  /** Absent if the step is itself a way back, and so is repeated until it succeeds. */
  readonly wayBack?:
    | {
        undo(): Promise<void>;
        /** Keeps the other masters from taking the step. */
        stop(reason: string): Promise<unknown>;
      }
    | undefined;
}

/**
 * Takes a step, unless another master is taking one or has been harmed by this one. A master that gets worse undoes the
 * step and stops the rollout before it releases the lock. Errors: StoreError; DiskError; those of the way back.
 */
export async function takeStep(master: Participant, seen: ClusterState, step: RolloutStep): Promise<void> {
  const { kind, wayBack } = step;
  const mayProceed = (state: ClusterState): boolean =>
    step.isDue(state) && (wayBack === undefined || findHarmed(state, kind)?.isOwn !== false);
  if (!mayProceed(seen)) return;
  await whileLocked(master, async (state) => {
    try {
      if (mayProceed(state)) await step.apply();
    } catch (error) {
      // A master that is stopping has not tried the change.
      if (wayBack === undefined || (error instanceof StoreError && error.code === 'STOPPED')) throw error;
      const reason = `${master.name} did not become ready: ${messageOf(error)}`;
      master.logger.error({ reason }, `reverting ${OPERATION_NAMES[kind]}`);
      await wayBack.undo().finally(() => wayBack.stop(reason));
    }
  });
}
