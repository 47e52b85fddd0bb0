import { utf8Bytes } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import {
  CompareResult,
  CompareTarget,
  decodeKeyValue,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  type TxnRequest,
} from '../../proto/gen/etcd.ts';
import { STORE_LIMITS } from './limits.ts';

/** Outside of every prefix: all API servers of a store share it, kube-apiservers among them. */
const COMPACT_REVISION_KEY = 'compact_rev_key';

/** The state of compaction that the API servers share. */
interface CompactionState {
  /** The version of the shared key: the number of compactions so far. */
  readonly version: number;
  /** The store's revision at the last check; 0 before the first. */
  readonly revision: number;
}

export interface CompactorOptions {
  readonly kv: KvClient;
  readonly clock: Clock;
  readonly intervalMs: number;
  readonly signal: AbortSignal;
  readonly onFailure: (what: string, error: unknown) => void;
}

/**
 * Compacts the store every interval up to the revision that it had one interval ago, until `signal` aborts. If several
 * API servers use one store, one of them compacts each time. A store is never compacted sooner than an interval after
 * its first check. After a failure the next attempt waits.
 */
export async function keepCompacting({ kv, clock, intervalMs, signal, onFailure }: CompactorOptions): Promise<void> {
  // Without this first check, servers that are restarted within two intervals would never compact.
  let state: CompactionState = { version: 0, revision: 0 };
  stateOf(kv, signal).then(
    (first) => {
      if (state.revision === 0) state = first;
    },
    () => undefined, // The first turn finds it out instead.
  );
  for (;;) {
    await sleep(clock, intervalMs, signal);
    if (signal.aborted) return;
    try {
      const { isOurs, ...now } = await takeTurn(kv, state);
      const { revision } = state;
      state = now;
      if (isOurs && revision > 0) await kv.compact({ revision, physical: false }, CALL);
    } catch (error) {
      const isDone = error instanceof StoreError && error.code === 'COMPACTED';
      if (!signal.aborted && !isDone) onFailure('the store was not compacted', error);
    }
  }
}

const CALL = { timeoutMs: STORE_LIMITS.callTimeoutMs };

/** Errors: StoreError. */
async function stateOf(kv: KvClient, signal: AbortSignal): Promise<CompactionState> {
  const { header, kvs } = await kv.range({ ...EMPTY_RANGE_REQUEST, key: COMPACT_REVISION_KEY }, { ...CALL, signal });
  return { version: kvs[0] === undefined ? 0 : decodeKeyValue(kvs[0]).version, revision: header?.revision ?? 0 };
}

/**
 * Competes for the right to compact up to `last.revision`. The version of the shared key is the clock: the server that
 * increments it wins, and the others learn its time. Source of the protocol: kube-apiserver, storage/etcd3/compact.go.
 * Errors: StoreError.
 */
async function takeTurn(kv: KvClient, last: CompactionState): Promise<CompactionState & { readonly isOurs: boolean }> {
  const { header, succeeded, responses } = await kv.txn(moveOn(last), CALL);
  const revision = header?.revision ?? last.revision;
  if (succeeded) return { version: last.version + 1, revision, isOurs: true };
  const response = responses[0]?.response;
  const found = response?.case === 'responseRange' ? response.responseRange.kvs[0] : undefined;
  return { version: found === undefined ? 0 : decodeKeyValue(found).version, revision, isOurs: false };
}

function moveOn({ version, revision }: CompactionState): TxnRequest {
  const key = COMPACT_REVISION_KEY;
  const put = { ...EMPTY_PUT_REQUEST, key, value: utf8Bytes(String(revision)) };
  const targetUnion = { case: 'version', version } as const;
  return {
    compare: [{ result: CompareResult.EQUAL, target: CompareTarget.VERSION, key, rangeEnd: '', targetUnion }],
    success: [{ request: { case: 'requestPut', requestPut: put } }],
    failure: [{ request: { case: 'requestRange', requestRange: { ...EMPTY_RANGE_REQUEST, key } } }],
  };
}
