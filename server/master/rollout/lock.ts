import { prefixEnd, utf8Text } from '../../../base/bytes.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { every } from '../../../io/timers.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_RANGE_REQUEST,
  type KeyValue,
  type Member,
  type RequestOp,
} from '../../../proto/gen/etcd.ts';
import { createFailure } from '../../membership/steps.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { RECORDS } from '../state/records.ts';
import { put, unchangedSince } from '../state/store.ts';

/**
 * The key that holds the peer URL of the master that is joining or changing its keys. It expires with that master's
 * lease.
 */
const LOCK = RECORDS.joinLock.key;
/**
 * The key that holds the peer URL of the learner that a join adds. It outlives the lock, so that an abandoned join can
 * be undone.
 */
const LEARNER = RECORDS.learner.key;
/**
 * The prefix of the announcements whose learner has not appeared. The lock does not fence a change of the members, so a
 * delayed request may still add it. These keys expire, because other tools may use the address later.
 */
const OVERDUE = RECORDS.overdueLearners.key;
const CALL = { timeoutMs: MASTER_LIMITS.callMs };

/** The right to add one master. Methods fail with StoreError, or with ExitError once the lock has expired. */
export interface JoinLock {
  /** Records that a learner with this peer URL is about to be added. */
  announce(peerUrl: string): Promise<void>;
  /** Removes the announced members that have not become voters, and clears the announcement. */
  settle(): Promise<void>;
  /** Never fails: a lock that cannot be released expires. */
  release(): Promise<void>;
}

/**
 * Takes the lock for the master at `peerUrl`, or returns the peer URL of its holder. A lock that an earlier process at
 * the same address left behind is taken over. Errors: StoreError.
 */
export async function tryJoinLock(
  kv: KvClient,
  peerUrl: string,
  clock: Clock,
): Promise<JoinLock | { readonly holder: string }> {
  const found = await read(kv, LOCK);
  const holder = found === undefined ? peerUrl : utf8Text(found.value);
  if (holder !== peerUrl) return { holder };
  const { ID: lease } = await kv.leaseGrant({ ID: 0n, TTL: MASTER_LIMITS.lockSeconds }, CALL);
  const revoke = (): Promise<unknown> => kv.leaseRevoke({ ID: lease }, CALL).catch(() => undefined);
  const take = {
    compare: [unchangedSince(LOCK, found?.modRevision ?? 0)],
    success: [put(LOCK, peerUrl, lease)],
    failure: [],
  };
  const { succeeded, header } = await kv.txn(take, CALL);
  if (!succeeded) {
    await revoke();
    return { holder: 'another master' };
  }
  const renew = (): void => void kv.leaseKeepAlive(lease, CALL).catch(() => undefined);
  const stopRenewing = every(clock, (MASTER_LIMITS.lockSeconds * 1000) / 5, renew);
  const whileHeld = async (success: readonly RequestOp[]): Promise<void> => {
    const done = await kv.txn({ compare: [unchangedSince(LOCK, header?.revision ?? 0)], success, failure: [] }, CALL);
    if (!done.succeeded)
      throw createFailure('cannot join: this master was out of contact for too long; start it again');
  };
  return {
    announce: (url) => whileHeld([put(LEARNER, url)]),
    settle: () => settle(kv, whileHeld),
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
  const requestDeleteRange = { ...EMPTY_DELETE_RANGE_REQUEST, key: LEARNER };
  const writes: RequestOp[] = [{ request: { case: 'requestDeleteRange', requestDeleteRange } }];
  if (!members.some(({ peerURLs }) => peerURLs.includes(announced))) {
    const { ID: lease } = await kv.leaseGrant({ ID: 0n, TTL: MASTER_LIMITS.joinMs / 1000 }, CALL);
    writes.push(put(OVERDUE + announced, announced, lease));
  }
  await whileHeld(writes);
}

/** Undoes a join whose master has stopped, if there is one. Returns that master's peer URL. Errors: as for JoinLock. */
export async function settleAbandonedJoin(kv: KvClient, ownPeerUrl: string, clock: Clock): Promise<string | undefined> {
  const [learner] = (await findLeftovers(kv)).learners;
  if (learner === undefined) return undefined;
  const lock = await tryJoinLock(kv, ownPeerUrl, clock);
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
  const announced = await read(kv, LEARNER).then((row) => row && utf8Text(row.value));
  const { kvs } = await kv.range({ ...EMPTY_RANGE_REQUEST, key: OVERDUE, rangeEnd: prefixEnd(OVERDUE) }, CALL);
  const urls = [announced, ...kvs.map((row) => utf8Text(decodeKeyValue(row).value))];
  const { members } = await kv.memberList({ linearizable: true }, CALL);
  const learners = members.filter(({ isLearner, peerURLs }) => isLearner && peerURLs.some((url) => urls.includes(url)));
  return { announced, members, learners };
}

const read = async (kv: KvClient, key: string): Promise<KeyValue | undefined> =>
  (await kv.range({ ...EMPTY_RANGE_REQUEST, key }, CALL)).kvs.map(decodeKeyValue)[0];
