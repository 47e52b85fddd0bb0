/** A command's side of a rollout: it checks, stores a target, and waits. The masters do the rest. */

import { shell } from '../../../base/shell-word.ts';
import { createFailure } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import type { RequestOp } from '../../../proto/gen/etcd.ts';
import { pending, type Wait, waitFor } from '../../host/wait.ts';
import { type ClusterState, readCluster } from '../state/cluster.ts';
import type { MasterMachine } from '../state/directory.ts';
import { readSealKey } from '../state/keys/authorities.ts';
import { commit } from '../state/store.ts';
import { memberResponds, onStore } from '../state/store-client.ts';
import { awaitedIn, fencesOf, findConflict, OPERATION_NAMES, ROLLOUTS, type RolloutKind } from './kinds.ts';
import { ROLLOUT_LIMITS } from './limits.ts';

/** The cluster as a command reaches it. */
export interface RolloutIo {
  readonly kv: KvClient;
  readonly clock: Clock;
  /** Reads the machine's `seal.key`, which a rotation replaces. */
  sealKey(): string;
  /** Reports whether the member at these client URLs responds. */
  responds(urls: readonly string[]): Promise<boolean>;
  print(line: string): void;
  /** How long it waits without progress. */
  readonly timeoutMs?: number;
}

type Output = Pick<RolloutIo, 'print' | 'timeoutMs'>;

/** Runs a command through a master. Errors: UsageError; ExitError, which begins with `what` if the store has failed. */
export const withRolloutIo = <T>(
  machine: MasterMachine,
  options: Output & { readonly what: string },
  work: (io: RolloutIo) => Promise<T>,
): Promise<T> => onStore(machine, options.what, (kv) => work(rolloutIoOf(machine, kv, options)));

/** Returns the `RolloutIo` of a process that has a client. */
export const rolloutIoOf = (machine: MasterMachine, kv: KvClient, output: Output): RolloutIo => ({
  ...output,
  kv,
  clock: machine.clock,
  sealKey: () => readSealKey(machine),
  responds: (urls) => memberResponds(machine, urls),
});

/**
 * Waits for the operations that a rollout may not overlap, checks that every master can take part, and returns the
 * state for `storeTarget`. Errors: UsageError; ExitError; StoreError.
 */
export async function checkRollout(io: RolloutIo, kind: RolloutKind): Promise<ClusterState> {
  const { findObstacle } = ROLLOUTS[kind];
  const state = await awaitTurn(io, kind);
  if (findObstacle === undefined) return state;
  await assertAllRespond(io, state);
  return readClusterWhen(
    { ...io, print: () => undefined, timeoutMs: ROLLOUT_LIMITS.checkMs },
    {
      findAwaited: ({ masters }) => {
        const sealKey = io.sealKey();
        const unable = masters.find((master) => findObstacle(master, sealKey));
        return unable && `the master ${unable.name} ${findObstacle(unable, sealKey)}`;
      },
      explain: (obstacle) => `${obstacle}. Nothing was changed`,
    },
  );
}

/** Waits for the operations that a rollout may not overlap. Errors: as for `checkRollout`. */
export async function awaitTurn(io: RolloutIo, kind: RolloutKind): Promise<ClusterState> {
  const state = await readCluster(io.kv);
  if (findConflict(state, kind) === undefined) return state;
  // The other operation would wait for that master too.
  await assertAllRespond(io, state);
  return readClusterWhen(io, {
    findAwaited: (now) => {
      const other = findConflict(now, kind);
      return other && `waiting for ${OPERATION_NAMES[other]}, which began earlier`;
    },
    explain: (awaited) => `gave up ${awaited}; see keelson status. Nothing was changed`,
  });
}

async function assertAllRespond({ responds }: RolloutIo, { masters }: ClusterState): Promise<void> {
  const responses = await Promise.all(masters.map(({ clientUrls }) => responds(clientUrls)));
  const name = masters[responses.indexOf(false)]?.name;
  if (name !== undefined)
    throw createFailure(
      `the master ${name} does not respond; start it, or run ${shell`keelson cluster remove ${name}`}. Nothing was changed`,
    );
}

/**
 * Begins a rollout with the `writes`, and returns their revision. Returns undefined if its target has changed since
 * `state` was read, or an operation that it may not overlap has begun. Errors: UsageError; StoreError.
 */
export async function storeTarget(
  kv: KvClient,
  state: ClusterState,
  { kind, writes }: { readonly kind: RolloutKind; readonly writes: readonly RequestOp[] },
): Promise<number | undefined> {
  if (findConflict(state, kind) !== undefined) return undefined;
  return commit(kv, writes, { when: fencesOf(state, kind) });
}

/**
 * Repeats a command from its checks while it returns undefined, which means that another write came before its target.
 * Errors: ExitError, which begins with `what`; those of `attempt`.
 */
export async function retryRollout<T>(attempt: () => Promise<T | undefined>, what?: string): Promise<T> {
  for (let count = 0; count < ROLLOUT_LIMITS.attempts; count++) {
    const result = await attempt();
    if (result !== undefined) return result;
  }
  const reason = 'other commands keep changing the cluster; try again';
  throw createFailure(what === undefined ? reason : `${what}: ${reason}`);
}

interface ClusterCondition {
  /** Returns what the command waits for ('' prints nothing), or undefined when it is over. An error ends the wait. */
  findAwaited(state: ClusterState): string | undefined | Promise<string | undefined>;
  /** Returns the message for a timeout. */
  explain(awaited: string): string;
}

const NO_MAJORITY = new Error('waiting for a majority of the masters');

/**
 * Returns the cluster's state once it meets a condition, and prints what is awaited meanwhile. An outage of the store
 * does not end the wait. Errors: ExitError; those of `findAwaited`.
 */
export function readClusterWhen(io: RolloutIo, { findAwaited, explain }: ClusterCondition): Promise<ClusterState> {
  const shown = new Set(['', NO_MAJORITY.message]);
  const wait: Wait = {
    clock: io.clock,
    timeoutMs: io.timeoutMs ?? ROLLOUT_LIMITS.commandMs,
    isTransient: (error) => error === NO_MAJORITY,
    // Only a new line counts as progress, so a master that keeps restarting does not extend the wait.
    isProgress: ({ reason }) => !shown.has(reason),
    onPending: ({ reason }) => {
      if (!shown.has(reason)) io.print(reason);
      shown.add(reason);
    },
    onTimeout: ({ reason }) => {
      throw createFailure(explain(reason));
    },
  };
  return waitFor(wait, async () => {
    const state = await readCluster(io.kv).catch(() => Promise.reject(NO_MAJORITY));
    const awaited = await findAwaited(state);
    return awaited === undefined ? state : pending(awaited);
  });
}

/** Names the masters for which a rollout waits, or returns undefined if there are none. */
export function describeAwaited(state: ClusterState, kind: RolloutKind): string | undefined {
  const names = awaitedIn(state, kind).map(({ name }) => name);
  return names.length === 0 ? undefined : `waiting for ${names.join(', ')}`;
}
