import { assert } from '../../../base/assert.ts';
import { createFailure } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { every } from '../../../io/timers.ts';
import type { Member, RequestOp } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { formatHolder, LEARNER, LOCK, type LockHolder, OVERDUE } from '../state/join.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { commit, fetchRecords, unchangedSince } from '../state/store.ts';

/** The right to add one master. Methods fail with StoreError, or with ExitError once the lock has expired. */
export interface JoinLock {
  /** Records that the holder is about to be added as a learner, or promoted. `settle` must have been called. */
  announce(): Promise<void>;
  /** Removes the announced members that have not become voters, and clears the announcement. */
  settle(): Promise<void>;
  /** Never fails: a lock that cannot be released expires. */
  release(): Promise<void>;
}

/**
 * Takes the lock for `own`, or returns its holder as a text to print. A lock that an earlier process of the same holder
 * left behind is taken over. Errors: StoreError.
 */
export async function tryJoinLock(
  kv: KvClient,
  own: LockHolder,
  clock: Clock,
): Promise<JoinLock | { readonly holder: string }> {
  const text = formatHolder(own);
  const { value: holder = text, revision } = await LOCK.read(kv);
  if (holder !== text) return { holder };
  const { ID: lease } = await kv.leaseGrant({ ID: 0n, TTL: MASTER_LIMITS.lockSeconds }, CALL);
  const revoke = (): Promise<unknown> => kv.leaseRevoke({ ID: lease }, CALL).catch(() => undefined);
  const taken = await commit(kv, [LOCK.put(text, '', lease)], { when: [unchangedSince(LOCK.key, revision)] });
  if (taken === undefined) {
    await revoke();
    return { holder: 'another master' };
  }
  const renew = (): void => void kv.leaseKeepAlive(lease, CALL).catch(() => undefined);
  const stopRenewing = every(clock, (MASTER_LIMITS.lockSeconds * 1000) / 5, renew);
  const whileHeld = async (success: readonly RequestOp[]): Promise<void> => {
    if ((await commit(kv, success, { when: [unchangedSince(LOCK.key, taken)] })) === undefined)
      throw createFailure('cannot join: this master was out of contact for too long; start it again');
  };
  let isSettled = false;
  return {
    announce: async () => {
      assert(isSettled, 'an announcement replaces none whose learner may exist');
      assert(own.type === 'master', 'only a master is announced');
      await whileHeld([LEARNER.put(own.peerUrl)]);
    },
    settle: async () => {
      await settle(kv, whileHeld);
      isSettled = true;
    },
    release: async () => {
      stopRenewing();
      await revoke();
    },
  };
}

async function settle(kv: KvClient, whileHeld: (writes: readonly RequestOp[]) => Promise<void>): Promise<void> {
  const { announced, members, learners } = await findLeftovers(kv);
  for (const { ID } of learners) {
    await whileHeld([]);
    await kv.memberRemove({ ID }, CALL);
  }
  if (announced === undefined) return;
  const writes = [LEARNER.delete()];
  if (!members.some(({ peerURLs }) => peerURLs.includes(announced))) {
    const { ID: lease } = await kv.leaseGrant({ ID: 0n, TTL: MASTER_LIMITS.joinMs / 1000 }, CALL);
    writes.push(OVERDUE.put(announced, announced, lease));
  }
  await whileHeld(writes);
}

/** Undoes a join whose master has stopped, if there is one. Returns that master's peer URL. Errors: as for JoinLock. */
export async function settleAbandonedJoin(kv: KvClient, ownPeerUrl: string, clock: Clock): Promise<string | undefined> {
  const [learner] = (await findLeftovers(kv)).learners;
  if (learner === undefined) return undefined;
  const lock = await tryJoinLock(kv, { type: 'master', peerUrl: ownPeerUrl }, clock);
  if ('holder' in lock) return undefined;
  await lock.settle().finally(lock.release);
  return learner.peerURLs[0];
}

interface Leftovers {
  readonly announced: string | undefined;
  readonly members: readonly Member[];
  /** The learners that joins have added, as opposed to other tools. */
  readonly learners: readonly Member[];
}

async function findLeftovers(kv: KvClient): Promise<Leftovers> {
  const records = await fetchRecords(kv, [LEARNER, OVERDUE]);
  const announced = LEARNER.in(records);
  const urls = [announced, ...OVERDUE.allIn(records).values()];
  const { members } = await kv.memberList({ linearizable: true }, CALL);
  const learners = members.filter(({ isLearner, peerURLs }) => isLearner && peerURLs.some((url) => urls.includes(url)));
  return { announced, members, learners };
}
