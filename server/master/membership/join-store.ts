import { shell } from '../../../base/shell-word.ts';
import { createFailure, EXIT, ExitError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { every, sleep } from '../../../io/timers.ts';
import { votersNeededToAdd } from '../../../member/reconfiguration.ts';
import type { Member } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { type Pending, pending, storeRetries, waitFor } from '../../host/wait.ts';
import type { OpenMember } from '../../member/open.ts';
import { addLearner, type ClusterAccess, promoteLearner } from '../../membership/changes.ts';
import { initialCluster, leaderAsSeenBy } from '../../membership/steps.ts';
import { explainErrors } from '../../process/explain.ts';
import { type JoinLock, tryJoinLock } from '../rollout/lock.ts';
import type { MasterRecord } from '../state/directory.ts';
import { KEYS_IN_USE, RECIPIENTS } from '../state/keys/rotation.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { REVOCATION_REPORTS } from '../state/revocations.ts';
import { commit } from '../state/store.ts';
import { conflictOf, freeName, type JoinRequest } from './protocol.ts';

/** What a join needs of the member that it starts. */
export type StartedMember = Pick<OpenMember, 'kv' | 'ended' | 'close'>;

/** A master that has credentials and is not known to be a voter. It reaches `cluster` through the other masters. */
export interface Joiner<M extends StartedMember = StartedMember>
  extends ClusterAccess,
    Pick<JoinRequest, 'names' | 'peerUrl'> {
  readonly connect: (url: string) => KvClient;
  /** Whether an earlier start recorded the state `promoting`. */
  readonly mayVote: boolean;
  /** Called under the lock, before the master is added. Errors: ExitError if it must not join; StoreError. */
  readonly check?: (cluster: KvClient) => Promise<void>;
  /** Updates the master's record durably. */
  readonly record: (change: Partial<Pick<MasterRecord, 'state' | 'name'>>) => Promise<void>;
  /** Starts the member. With `initialCluster`, it first discards the member's data. */
  readonly start: (initialCluster?: string) => Promise<M>;
  readonly print: (line: string) => void;
}

/**
 * Adds this master to the store as a learner, starts it and promotes it. It can be repeated after a crash at any step:
 * a learner has promised nothing, so one of an earlier attempt is removed and added again. On failure the learner is
 * removed. Errors: ExitError that names the cause.
 */
export async function joinStore<M extends StartedMember>(joiner: Joiner<M>): Promise<M> {
  // A voter starts first, because the cluster may have no quorum without it.
  let member = joiner.mayVote ? await joiner.start().catch(unlessRemoved) : undefined;
  let lock: JoinLock | undefined;
  try {
    const held = await waitForLock(joiner);
    lock = held;
    await retryStep(joiner, 'cannot undo an earlier join', () => held.settle());
    const isListed = (await listMembers(joiner)).some(({ peerURLs }) => peerURLs.includes(joiner.peerUrl));
    if (member === undefined || !isListed) {
      await member?.close();
      member = undefined;
      await joiner.record({ state: 'joining' });
      const { ID, cluster } = await addSelf(joiner, held);
      member = await joiner.start(cluster);
      await waitUntilCaughtUp(joiner, member);
      // This fails if the lock has expired, after which the cluster's keys may have changed.
      await retryStep(joiner, 'cannot promote this master', () => held.announce());
      await joiner.record({ state: 'promoting' });
      await explainErrors(promoteLearner(joiner, ID), 'cannot promote this master');
    }
    const { kv } = member;
    // Only a member that knows of its promotion serves this call.
    await retryStep(joiner, 'cannot confirm the promotion', () => kv.memberList({ linearizable: true }, CALL));
    await joiner.record({ state: 'member' });
    await held.settle().catch(() => undefined); // Otherwise a master clears the announcement later.
    await held.release();
    return member;
  } catch (error) {
    await lock?.settle().catch(() => undefined); // Otherwise a master removes the learner later.
    await lock?.release();
    await member?.close();
    throw error;
  }
}

function unlessRemoved(error: unknown): undefined {
  if (error instanceof ExitError && error.code === EXIT.removed) return undefined;
  throw error;
}

function waitForLock(joiner: Joiner): Promise<JoinLock> {
  const { cluster, clock, peerUrl, print } = joiner;
  const onPending = ({ reason }: Pending): void => print(`waiting for ${reason}, which is joining or restarting`);
  return waitFor({ clock, timeoutMs: MASTER_LIMITS.joinMs, onPending }, async (isLast) => {
    const lock = await retryStep(joiner, "cannot reach the masters' store", () =>
      tryJoinLock(cluster, { type: 'master', peerUrl }, clock),
    ).catch((error: unknown) => adviseRejoining(joiner, error));
    if (!('holder' in lock)) return lock;
    if (isLast) throw createFailure(`cannot join: ${lock.holder} is still busy; try again later`);
    return pending(lock.holder);
  });
}

/**
 * Throws the error, with the advice to join again from an empty directory. A master that may vote gets no such advice,
 * because it must keep its data.
 */
function adviseRejoining({ mayVote }: Joiner, cause: unknown): never {
  if (mayVote || !(cause instanceof ExitError)) throw cause;
  throw createFailure(
    `${cause.message}. If the CAs or all masters were replaced since the join began, move this master's directory away and join with a new token`,
    { cause, action: 'rejoin' },
  );
}

async function addSelf(joiner: Joiner, lock: JoinLock): Promise<{ readonly ID: bigint; readonly cluster: string }> {
  const { peerUrl } = joiner;
  const before = await listMembers(joiner);
  const conflict = conflictOf(before, joiner);
  if (conflict !== undefined) throw createFailure(`cannot join: ${conflict}`, { action: 'remove' });
  const name = freeName(before, joiner) ?? '';
  await joiner.record({ name });
  await assertVotersRespond(joiner, before);
  await retryStep(joiner, 'cannot join', async () => joiner.check?.(joiner.cluster));
  joiner.print(`joining as ${name}`);
  const { member, members } = await retryStep(joiner, 'cannot add this master', async () => {
    await lock.settle(); // An attempt whose response was lost may have added the learner.
    // An earlier master at this address has written these reports.
    await commit(
      joiner.cluster,
      [KEYS_IN_USE, RECIPIENTS, REVOCATION_REPORTS].map((record) => record.delete(peerUrl)),
    );
    await lock.announce();
    // Waiting here rather than in `retryStep` keeps the attempts free of writes.
    return addLearner(joiner, peerUrl);
  });
  const ID = member?.ID ?? 0n;
  return { ID, cluster: initialCluster(members, ID, name) };
}

/**
 * Waits until enough voters respond for the store to add a member. Errors: ExitError, which names one that does not.
 */
async function assertVotersRespond(joiner: Joiner, members: readonly Member[]): Promise<void> {
  const { clock } = joiner;
  const voters = members.filter(({ isLearner }) => !isLearner);
  await waitFor({ clock, timeoutMs: MASTER_LIMITS.callMs }, async () => {
    const leaders = await Promise.all(voters.map((voter) => leaderAsSeenBy(joiner, voter, voters)));
    const unreachable = voters.find((_, i) => leaders[i] === undefined);
    const responding = leaders.filter((leader) => leader !== undefined).length;
    if (unreachable === undefined || responding >= votersNeededToAdd(voters.length)) return undefined;
    return pending(
      `cannot join: the master ${unreachable.name} does not respond at ${unreachable.clientURLs.join(', ')}; start it, or run on another master: ${shell`keelson cluster remove ${unreachable.name}`}`,
    );
  });
}

/**
 * Waits until the new member has applied its own name, which follows every entry that was committed before it started.
 * Errors: ExitError.
 */
async function waitUntilCaughtUp({ cluster, clock, peerUrl, print }: Joiner, member: StartedMember): Promise<void> {
  const advice = `the other masters must be able to reach ${peerUrl}`;
  const stopHints = every(clock, MASTER_LIMITS.reachMs, () => print(`still catching up; ${advice}`));
  const ended = member.ended.then(({ reason }) => reason);
  try {
    for (const untilMs = clock.nowMs() + MASTER_LIMITS.joinMs; clock.nowMs() < untilMs; ) {
      const list = await member.kv.memberList({ linearizable: false }).catch(() => undefined);
      if (list?.members.some(({ name, peerURLs }) => name !== '' && peerURLs.includes(peerUrl))) return;
      const reason = await Promise.race([ended, sleep(clock, MASTER_LIMITS.retryMs)]);
      if (reason !== undefined) throw createFailure(`cannot join: ${reason}`);
      // A learner that has not caught up may never hear of its removal.
      const now = await cluster.memberList({ linearizable: true }, CALL).catch(() => undefined);
      if (now?.members.every(({ peerURLs }) => !peerURLs.includes(peerUrl)))
        throw createFailure('cannot join: this master was removed, or out of contact for too long; start it again');
    }
    throw createFailure(`cannot join: this master did not catch up in time; ${advice}`);
  } finally {
    stopHints();
  }
}

const listMembers = async (joiner: Joiner): Promise<readonly Member[]> =>
  (await retryStep(joiner, 'cannot list the masters', () => joiner.cluster.memberList({ linearizable: true }, CALL)))
    .members;

/** Retries a step for a bounded time while it fails with a store error. Errors: ExitError that begins with `what`. */
const retryStep = <T>({ clock }: ClusterAccess, what: string, step: () => Promise<T>): Promise<T> =>
  explainErrors(waitFor(storeRetries(clock), step), what);
