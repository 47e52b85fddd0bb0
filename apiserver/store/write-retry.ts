import { StoreError, type StoreErrorCode } from '../../base/store-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import { every, sleep } from '../../io/timers.ts';
import { decodeKeyValue, type Event, EventType, type TxnResponse } from '../../proto/gen/etcd.ts';
import { STORE_LIMITS } from './limits.ts';
import { rangeOf } from './range-request.ts';

/** A transaction that writes or deletes one key if that is still at the `expected` revision (0: absent). */
export interface ConditionalWrite {
  readonly key: string;
  readonly expected: number;
  /** The bytes as they are stored; undefined for a deletion. */
  readonly value: Uint8Array | undefined;
  /** A revision that the store had reached before the write was sent. */
  readonly floor: number;
  /** Whether the same change by another writer may count as this write. */
  readonly acceptsTwin: boolean;
  /** `fencedAt` is the result of the last call of `fence`, or 0. */
  readonly send: (timeoutMs: number, fencedAt: number) => Promise<TxnResponse>;
  /**
   * Makes all copies that were sent so far fail. A creation needs it: its condition holds again once the object is
   * deleted, so a copy that a frozen member processes late would bring the object back.
   */
  readonly fence?: ((timeoutMs: number) => Promise<number>) | undefined;
}

const FAILOVER: ReadonlySet<StoreErrorCode> = new Set([
  'NO_LEADER',
  'NOT_LEADER',
  'LEADER_CHANGED',
  'TIMEOUT',
  'TIMEOUT_LEADER_FAILURE',
  'TIMEOUT_CONNECTION_LOST',
]);

/** A remote member that stops has successors. A member in this process, or a closed client, has none. */
const isFailover = (error: unknown): boolean =>
  error instanceof StoreError && (FAILOVER.has(error.code) || (error.code === 'STOPPED' && error.isRemote));

/**
 * Sends a write, and settles its outcome if a member or the leader fails meanwhile. The condition and the fence let at
 * most one copy succeed, so it is safe to send again; the key's history shows whether an earlier copy did.
 * Returns the response, or the revision at which a copy without a response was applied. Errors: StoreError, after which
 * the outcome is unknown.
 */
export async function writeThroughFailover(
  store: { readonly kv: KvClient; readonly clock: Clock },
  write: ConditionalWrite,
): Promise<TxnResponse | number> {
  try {
    return await write.send(STORE_LIMITS.callTimeoutMs, 0);
  } catch (error) {
    const outcome = isFailover(error) ? await settle(store, write) : undefined;
    if (outcome === undefined) throw error;
    return outcome;
  }
}

/** Returns undefined when the outcome stays unknown. */
async function settle(
  store: { readonly kv: KvClient; readonly clock: Clock },
  write: ConditionalWrite,
): Promise<TxnResponse | number | undefined> {
  const untilMs = store.clock.nowMs() + STORE_LIMITS.settleMs;
  const leftMs = (): number => Math.max(1, untilMs - store.clock.nowMs());
  for (let pauseMs: number = STORE_LIMITS.settlePauseMs; pauseMs < leftMs(); pauseMs *= 2) {
    try {
      const fencedAt = (await write.fence?.(leftMs())) ?? 0;
      // History comes first: a created object may have been deleted since, and must not be created again.
      let applied = await appliedAt(store, write, leftMs());
      if (applied === undefined) {
        const response = await write.send(leftMs(), fencedAt);
        // An earlier copy may have overtaken this one.
        applied = response.succeeded ? undefined : await appliedAt(store, write, leftMs());
        if (applied === undefined) return response;
      }
      return write.acceptsTwin ? applied : undefined;
    } catch (error) {
      // Even a definite rejection of this copy says nothing about the earlier one.
      if (!isFailover(error)) return undefined;
      await sleep(store.clock, pauseMs);
    }
  }
  return undefined;
}

/** Returns the revision at which the key changed exactly as `write` would change it; undefined if it did not. */
async function appliedAt(
  { kv, clock }: { readonly kv: KvClient; readonly clock: Clock },
  write: ConditionalWrite,
  timeoutMs: number,
): Promise<number | undefined> {
  const { key, expected } = write;
  const read = { timeoutMs, attemptTimeoutMs: STORE_LIMITS.attemptTimeoutMs };
  const { kvs, header } = await kv.range(rangeOf({ key, keysOnly: true }), read);
  const [current] = kvs;
  const upTo = current === undefined ? (header?.revision ?? 0) : decodeKeyValue(current).modRevision;
  const after = Math.max(write.floor, expected);
  if (upTo <= after) return undefined;
  const stream = kv.watch({ requireLeader: true });
  const cancel = clock.after(timeoutMs, () => stream.close());
  // Only progress can end the history of an absent key.
  const stopAsking = every(clock, STORE_LIMITS.settlePauseMs, () => stream.requestProgress());
  try {
    const unfiltered = { rangeEnd: '', progressNotify: false, filters: [], watchId: 0, fragment: false };
    stream.create({ ...unfiltered, key, startRevision: after + 1, prevKv: true });
    let isCreated = false;
    for (let responses = await stream.next(); responses !== undefined; responses = await stream.next()) {
      for (const response of responses) {
        if (response.canceled || response.compactRevision > 0) throw new StoreError('COMPACTED');
        const own = response.events.find((event) => isEffectOf(write, event));
        if (own !== undefined) return revisionOf(own);
        const last = response.events.at(-1);
        const isProgress = isCreated && current === undefined;
        const reached = last !== undefined ? revisionOf(last) : isProgress ? (response.header?.revision ?? 0) : 0;
        if (reached >= upTo) return undefined;
        isCreated ||= response.created;
      }
    }
    throw new StoreError('DEADLINE_EXCEEDED');
  } finally {
    stopAsking();
    cancel();
    stream.close();
  }
}

function isEffectOf({ expected, value }: ConditionalWrite, { type, kv, prevKv }: Event): boolean {
  if (kv === undefined) return false;
  const state = decodeKeyValue(kv);
  const isCreation = type === EventType.PUT && state.version === 1;
  if (!isCreation && prevKv === undefined) throw new StoreError('COMPACTED');
  if ((prevKv === undefined ? 0 : decodeKeyValue(prevKv).modRevision) !== expected) return false;
  if (value === undefined) return type === EventType.DELETE;
  return type === EventType.PUT && Buffer.compare(state.value, value) === 0;
}

const revisionOf = ({ kv }: Event): number => (kv === undefined ? 0 : decodeKeyValue(kv).modRevision);
