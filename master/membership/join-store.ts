import { setTimeout as pause } from 'node:timers/promises';
import { StoreError } from '../../base/store-error.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { EXIT, ExitError } from '../../config/usage-error.ts';
import { nodeClock } from '../../io/node/clock.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import type { MasterRecord } from '../directory.ts';
import { conflictOf, freeName, type JoinRequest } from '../join/protocol.ts';
import { MASTER_LIMITS } from '../limits.ts';
import type { RunningMember } from '../member/run.ts';
import { type JoinLock, tryJoinLock } from './lock.ts';
import { CALL, createFailure, explainErrors, initialCluster, leaderAsSeenBy } from './steps.ts';

/** A master that has credentials and is not known to be a voter. */
export interface Joiner extends Pick<JoinRequest, 'names' | 'peerUrl'> {
  /** The cluster, through the other masters. */
  readonly cluster: KvClient;
  readonly connect: (url: string) => KvClient;
  /** Whether an earlier start recorded the state `promoting`. */
  readonly mayVote: boolean;
  /** Updates the master's record durably. */
  readonly record: (change: Partial<Pick<MasterRecord, 'state' | 'name'>>) => Promise<void>;
  /** Starts the member. With `initialCluster`, it first discards the member's data. */
  readonly start: (initialCluster?: string) => Promise<RunningMember>;
  readonly say: (line: string) => void;
}

/**
 * Adds this master to the store as a learner, starts it and promotes it. It can be repeated after a crash at any step:
 * a learner has promised nothing, so one of an earlier attempt is removed and added again. On failure the learner is
 * removed. Errors: ExitError that names the cause.
 */
export async function joinStore(joiner: Joiner): Promise<RunningMember> {
  // A voter starts first, because the cluster may have no quorum without it.
  let member = joiner.mayVote ? await joiner.start().catch(unlessRemoved) : undefined;
  let lock: JoinLock | undefined;
  try {
    const held = await waitForLock(joiner);
    lock = held;
    await retried('cannot undo an earlier join', () => held.settle());
    const isListed = (await membersOf(joiner)).some(({ peerURLs }) => peerURLs.includes(joiner.peerUrl));
    if (member === undefined || !isListed) {
      await member?.close();
      member = undefined;
      await joiner.record({ state: 'joining' });
      const { ID, cluster } = await addLearner(joiner, held);
      member = await joiner.start(cluster);
      await caughtUp(joiner, member);
      await joiner.record({ state: 'promoting' });
      await promote(joiner, ID);
    }
    const { kv } = member;
    // Only a member that knows of its promotion serves this call.
    await retried('cannot confirm the promotion', () => kv.memberList({ linearizable: true }, CALL));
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

async function waitForLock({ cluster, peerUrl, say }: Joiner): Promise<JoinLock> {
  let awaited = '';
  for (const untilMs = performance.now() + MASTER_LIMITS.joinMs; ; await pause(MASTER_LIMITS.retryMs)) {
    const lock = await retried("cannot reach the masters' store", () => tryJoinLock(cluster, peerUrl, nodeClock));
    if (!('holder' in lock)) return lock;
    if (performance.now() > untilMs) throw createFailure(`cannot join: ${lock.holder} is still busy; try again later`);
    if (lock.holder !== awaited) say(`waiting for ${lock.holder}, which is joining or changing its keys`);
    awaited = lock.holder;
  }
}

async function addLearner(joiner: Joiner, lock: JoinLock): Promise<{ readonly ID: bigint; readonly cluster: string }> {
  const { cluster, peerUrl } = joiner;
  const before = await membersOf(joiner);
  const conflict = conflictOf(before, joiner);
  if (conflict !== undefined) throw createFailure(`cannot join: ${conflict}`);
  const name = freeName(before, joiner) ?? '';
  await joiner.record({ name });
  await assertVotersRespond(joiner, before);
  joiner.say(`joining as ${name}`);
  const { member, members } = await retried('cannot add this master', async () => {
    await lock.settle(); // An attempt whose response was lost may have added the learner.
    await lock.announce(peerUrl);
    // Waiting here rather than in `retried` keeps the attempts free of writes.
    return whileUnhealthy(() => cluster.memberAdd({ peerURLs: [peerUrl], isLearner: true }, CALL));
  });
  const ID = member?.ID ?? 0n;
  return { ID, cluster: initialCluster(members, ID, name) };
}

/** The store adds a member only while all voters are connected. */
async function assertVotersRespond(joiner: Joiner, members: readonly Member[]): Promise<void> {
  const voters = members.filter(({ isLearner }) => !isLearner);
  for (const untilMs = performance.now() + MASTER_LIMITS.callMs; ; await pause(MASTER_LIMITS.retryMs)) {
    const leaders = await Promise.all(voters.map((voter) => leaderAsSeenBy(joiner, voter)));
    const silent = voters.find((_, i) => leaders[i] === undefined);
    if (silent === undefined) return;
    if (performance.now() > untilMs)
      throw createFailure(
        `cannot join: the master ${silent.name} does not respond at ${silent.clientURLs.join(', ')}; start it, or run on another master: keelson cluster remove ${silent.name}`,
      );
  }
}

/**
 * A member has caught up when it has applied its own name, which follows every entry that was committed before it
 * started.
 */
async function caughtUp({ peerUrl, say }: Joiner, member: RunningMember): Promise<void> {
  const advice = `the other masters must be able to reach ${peerUrl}`;
  const hint = setInterval(() => say(`still catching up; ${advice}`), MASTER_LIMITS.reachMs);
  const ended = member.ended.then(({ reason }) => reason);
  try {
    for (const untilMs = performance.now() + MASTER_LIMITS.joinMs; performance.now() < untilMs; ) {
      const list = await member.kv.memberList({ linearizable: false }).catch(() => undefined);
      if (list?.members.some(({ name, peerURLs }) => name !== '' && peerURLs.includes(peerUrl))) return;
      const reason = await Promise.race([ended, pause(MASTER_LIMITS.retryMs)]);
      if (reason !== undefined) throw createFailure(`cannot join: ${reason}`);
    }
    throw createFailure(`cannot join: this master did not catch up in time; ${advice}`);
  } finally {
    clearInterval(hint);
  }
}

async function promote({ cluster }: Joiner, ID: bigint): Promise<void> {
  await retried('cannot promote this master', () =>
    cluster.memberPromote({ ID }, CALL).catch((error: unknown) => {
      // An attempt whose response was lost has promoted it.
      if (!(error instanceof StoreError && error.code === 'NOT_LEARNER')) throw error;
    }),
  );
}

const membersOf = async ({ cluster }: Joiner): Promise<readonly Member[]> =>
  (await retried('cannot list the masters', () => cluster.memberList({ linearizable: true }, CALL))).members;

/** Retries a step for a bounded time while it fails with a store error. Errors: ExitError that begins with `what`. */
const retried = <T>(what: string, step: () => Promise<T>): Promise<T> =>
  explainErrors(
    repeat(step, () => true),
    what,
  );

/** Retries a membership change until the voters' connections are old enough for the store to allow it. */
export const whileUnhealthy = <T>(step: () => Promise<T>): Promise<T> =>
  repeat(step, ({ code }) => code === 'UNHEALTHY');

async function repeat<T>(step: () => Promise<T>, isTransient: (error: StoreError) => boolean): Promise<T> {
  for (const untilMs = performance.now() + MASTER_LIMITS.reachMs; ; await pause(MASTER_LIMITS.retryMs)) {
    try {
      return await step();
    } catch (error) {
      if (!(error instanceof StoreError && isTransient(error)) || performance.now() > untilMs) throw error;
    }
  }
}
