import { prefixEnd } from '../../base/bytes.ts';
import type { CancelSignal } from '../../base/cancel.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { decodeKeyValue, SortOrder, SortTarget } from '../../proto/gen/etcd.ts';
import { STORE_LIMITS } from '../store/limits.ts';
import { rangeOf } from '../store/object-store.ts';

/** The number and the revisions of the keys under a prefix. */
export interface Newest {
  /** The store's revision at the time of the read. */
  readonly revision: number;
  /** The revision of the latest write whose key is still there; 0 without keys. */
  readonly lastWrite: number;
  readonly count: number;
}

/**
 * Reports whether this store version sends a progress notification only after all events up to its revision. Before
 * 3.4.31 and 3.5.13 etcd could send it earlier. Source: kube-apiserver, storage/feature/feature_support_checker.go.
 */
export function answersInOrder(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split(/[.-]/).map(Number);
  if (major !== 3) return major > 3;
  if (minor === 4) return patch >= 31;
  if (minor === 5) return patch >= 13;
  return minor > 5;
}

/** Asks a member of the store for its version. Errors: StoreError. */
export async function knowsProgress(kv: KvClient, signal: CancelSignal): Promise<boolean> {
  const { callTimeoutMs: timeoutMs, attemptTimeoutMs } = STORE_LIMITS;
  const { version } = await kv.status({ signal, timeoutMs, attemptTimeoutMs });
  return answersInOrder(version);
}

/** Counts the keys under a prefix linearizably. Errors: StoreError. */
export async function countUnder(kv: KvClient, prefix: string, signal: CancelSignal): Promise<number> {
  const request = rangeOf({ key: prefix, rangeEnd: prefixEnd(prefix), countOnly: true });
  return (await kv.range(request, { signal, timeoutMs: STORE_LIMITS.callTimeoutMs })).count;
}

/** Reads the state of a prefix linearizably. Errors: StoreError. */
export async function newestUnder(kv: KvClient, prefix: string, signal: CancelSignal): Promise<Newest> {
  const request = rangeOf({
    key: prefix,
    rangeEnd: prefixEnd(prefix),
    limit: 1,
    keysOnly: true,
    sortTarget: SortTarget.MOD,
    sortOrder: SortOrder.DESCEND,
  });
  const { header, kvs, count } = await kv.range(request, { signal, timeoutMs: STORE_LIMITS.callTimeoutMs });
  const [last] = kvs;
  return {
    revision: header?.revision ?? 0,
    lastWrite: last === undefined ? 0 : decodeKeyValue(last).modRevision,
    count,
  };
}
