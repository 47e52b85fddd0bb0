import { EMPTY_BYTES } from '../../base/bytes.ts';
import { KeyRanges } from '../../base/key-ranges.ts';
import { StoreError } from '../../base/store-error.ts';
import type {
  DeleteRangeRequest,
  DeleteRangeResponse,
  PutRequest,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseHeader,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from '../../proto/gen/etcd.ts';
import { holds } from './compare.ts';
import { NO_KEY } from './key-records.ts';
import { valueBytes } from './key-value.ts';
import { endOf, liveKeys, planRange, type RangeFetch, type RangeResult, type RevisionPair } from './range.ts';
import type { Store, Write } from './store.ts';

/** The lease lookup that a transaction needs. */
export interface LeaseView {
  has(id: bigint): boolean;
}

/** The branches that a transaction takes, including nested ones. All compares see the state before the transaction. */
export interface TxnPath {
  readonly succeeded: boolean;
  readonly ops: readonly RequestOp[];
  /** The paths of nested transactions, by operation index. */
  readonly nested: ReadonlyMap<number, TxnPath>;
  /** Ranges at an explicit revision, by operation index. They are read before any write. */
  readonly reads: ReadonlyMap<number, RangeResult | RangeFetch>;
}

/** Chooses the branches and performs the reads that must precede any write. Call `checkTxn` before running the path. */
export function choosePath(store: Store, request: TxnRequest): TxnPath {
  const succeeded = request.compare.every((compare) => holds(store, compare));
  const ops = succeeded ? request.success : request.failure;
  let nested: Map<number, TxnPath> | undefined;
  let reads: Map<number, RangeResult | RangeFetch> | undefined;
  for (let i = 0; i < ops.length; i++) {
    const op = ops[i]?.request;
    if (op?.case === 'requestTxn') {
      nested ??= new Map();
      nested.set(i, choosePath(store, op.requestTxn));
    } else if (op?.case === 'requestRange' && op.requestRange.revision > 0) {
      const plan = planRange(store, op.requestRange);
      reads ??= new Map();
      if (plan.type !== 'error') reads.set(i, plan);
    }
  }
  return { succeeded, ops, nested: nested ?? NO_PATHS, reads: reads ?? NO_READS };
}

const NO_PATHS: ReadonlyMap<number, TxnPath> = new Map();
const NO_READS: ReadonlyMap<number, RangeResult | RangeFetch> = new Map();

/**
 * Checks everything that can fail before anything is written: an unreadable revision, a missing lease, or a missing
 * required key. In addition to etcd's checks, a put that keeps the value or lease of a key that the transaction has
 * already deleted fails with KEY_NOT_FOUND, where etcd panics. Source: etcd's checkTxn.
 */
export function checkTxn(store: Store, leases: LeaseView, path: TxnPath): StoreError | undefined {
  return checkOps(store, leases, path, new KeyRanges());
}

function checkOps(store: Store, leases: LeaseView, path: TxnPath, deletes: KeyRanges): StoreError | undefined {
  for (let i = 0; i < path.ops.length; i++) {
    const op = path.ops[i]?.request;
    let error: StoreError | undefined;
    if (op?.case === 'requestRange') error = checkRevision(store, op.requestRange.revision);
    else if (op?.case === 'requestPut') error = checkPut(store, leases, op.requestPut, deletes);
    else if (op?.case === 'requestDeleteRange') addDelete(deletes, op.requestDeleteRange);
    else if (op?.case === 'requestTxn') error = checkOps(store, leases, nestedAt(path, i), deletes);
    if (error !== undefined) return error;
  }
  return undefined;
}

/** Unlike a plain Range, a range in a transaction may not ask for a negative revision (etcd's checkRange). */
function checkRevision(store: Store, revision: number): StoreError | undefined {
  if (revision === 0) return undefined;
  if (revision > store.revision) return new StoreError('FUTURE_REVISION');
  const oldest = store.compactRevision === 0 ? -1 : store.compactRevision;
  return revision < oldest
    ? new StoreError('COMPACTED', undefined, { compactRevision: store.compactRevision })
    : undefined;
}

/** Validates a put against the current state. `deletes` are the ranges deleted earlier in the same transaction. */
export function checkPut(store: Store, leases: LeaseView, put: PutRequest, deletes: KeyRanges): StoreError | undefined {
  if (put.key === '') return new StoreError('KEY_EMPTY');
  if (put.ignoreValue || put.ignoreLease) {
    if (deletes.has(put.key) || store.keys.findLive(put.key) === NO_KEY) return new StoreError('KEY_NOT_FOUND');
  }
  return checkLease(leases, put);
}

/** Returns LEASE_NOT_FOUND if the put refers to a lease that does not exist. */
export function checkLease(leases: LeaseView, { lease }: PutRequest): StoreError | undefined {
  return lease !== 0n && !leases.has(lease) ? new StoreError('LEASE_NOT_FOUND') : undefined;
}

function addDelete(deletes: KeyRanges, { key, rangeEnd }: DeleteRangeRequest): void {
  deletes.add(key, endOf(key, rangeEnd));
}

/** Returns the revisions that the path's reads must fetch, in the order that `runTxn` expects. */
export function missingOf(path: TxnPath): RevisionPair[] {
  const missing: RevisionPair[] = [];
  for (let i = 0; i < path.ops.length; i++) {
    const read = path.reads.get(i);
    if (read?.type === 'fetch') missing.push(...read.revisions);
    const nested = path.nested.get(i);
    if (nested !== undefined) missing.push(...missingOf(nested));
  }
  return missing;
}

/** Runs a checked path. `write` is undefined for a read-only path. `values` are those that `missingOf` listed. */
export function runTxn(
  store: Store,
  write: Write | undefined,
  path: TxnPath,
  values: readonly Uint8Array[],
): TxnResponse {
  const response = runPath(store, write, path, { values, next: 0 });
  return { ...response, header: header(store.readRevision) };
}

function runPath(
  store: Store,
  write: Write | undefined,
  path: TxnPath,
  fetched: { readonly values: readonly Uint8Array[]; next: number },
): TxnResponse {
  const responses: ResponseOp[] = [];
  for (let i = 0; i < path.ops.length; i++) {
    const op = path.ops[i]?.request;
    if (op?.case === 'requestTxn') {
      const responseTxn = runPath(store, write, nestedAt(path, i), fetched);
      responses.push({ response: { case: 'responseTxn', responseTxn } });
    } else if (op?.case === 'requestRange') {
      const responseRange = readRange(store, op.requestRange, path.reads.get(i), fetched);
      responses.push({ response: { case: 'responseRange', responseRange } });
    } else if (op?.case === 'requestPut' && write !== undefined) {
      const prevKv = runPut(store, write, op.requestPut);
      responses.push({ response: { case: 'responsePut', responsePut: { header: header(write.main), prevKv } } });
    } else if (op?.case === 'requestDeleteRange' && write !== undefined) {
      const responseDeleteRange = runDeleteRange(store, write, op.requestDeleteRange);
      responses.push({ response: { case: 'responseDeleteRange', responseDeleteRange } });
    } else responses.push({ response: undefined });
  }
  return { header: header(0), succeeded: path.succeeded, responses };
}

/** The plan of a read-only transaction. Like a Range, it may need a fetch from the backend. */
export type TxnPlan =
  | { readonly type: 'error'; readonly error: StoreError }
  | { readonly type: 'ready'; readonly response: TxnResponse }
  | {
      readonly type: 'fetch';
      readonly revisions: readonly RevisionPair[];
      /** Continues with the encoded KeyValues of `revisions`, in their order. */
      readonly finish: (values: readonly Uint8Array[]) => Extract<TxnPlan, { type: 'ready' }>;
    };

/** Reads without a log entry; `isReadOnlyTxn` must hold. Errors: COMPACTED, FUTURE_REVISION. */
export function planTxn(store: Store, leases: LeaseView, request: TxnRequest): TxnPlan {
  const path = choosePath(store, request);
  const error = checkTxn(store, leases, path);
  if (error !== undefined) return { type: 'error', error };
  const revisions = missingOf(path);
  if (revisions.length === 0) return { type: 'ready', response: runTxn(store, undefined, path, []) };
  // Read everything now, with placeholders for fetched values, so that a write before `finish` is not visible.
  const revision = store.readRevision;
  const { responses, ...rest } = runTxn(
    store,
    undefined,
    path,
    revisions.map(() => EMPTY_BYTES),
  );
  const finish = (values: readonly Uint8Array[]): Extract<TxnPlan, { type: 'ready' }> => {
    let next = 0;
    const filled = responses.map((response, i): ResponseOp => {
      const read = path.reads.get(i);
      if (read?.type !== 'fetch') return response;
      const own = values.slice(next, (next += read.revisions.length));
      return { response: { case: 'responseRange', responseRange: rangeResponse(read.finish(own), revision) } };
    });
    return { type: 'ready', response: { ...rest, responses: filled } };
  };
  return { type: 'fetch', revisions, finish };
}

/** Runs a put that passed `checkPut`. Returns the previous KeyValue if the request asks for it. */
export function runPut(store: Store, write: Write, put: PutRequest): Uint8Array | undefined {
  let value = put.value;
  let lease = put.lease;
  let prevKv: Uint8Array | undefined;
  if (put.prevKv || put.ignoreValue || put.ignoreLease) {
    const id = store.keys.findLive(put.key);
    const previous = id === NO_KEY ? undefined : store.view(id);
    if (put.prevKv) prevKv = previous;
    if (put.ignoreValue) value = previous === undefined ? EMPTY_BYTES : valueBytes(previous);
    if (put.ignoreLease) lease = id === NO_KEY ? 0n : store.keys.records.lease(id);
  }
  write.put(put.key, value, lease);
  return prevKv;
}

/** Deletes every key of the range, in key order. */
export function runDeleteRange(store: Store, write: Write, request: DeleteRangeRequest): DeleteRangeResponse {
  const ids = liveKeys(store, request.key, request.rangeEnd, 0);
  const prevKvs = request.prevKv ? ids.map((id) => store.view(id)) : [];
  for (const id of ids) write.delete(id);
  return { header: header(store.readRevision), deleted: ids.length, prevKvs };
}

/** Returns a header with only the revision. The member fills in the rest. */
export function header(revision: number): ResponseHeader {
  return { clusterId: 0n, memberId: 0n, revision, raftTerm: 0 };
}

export function rangeResponse(result: RangeResult, revision: number): RangeResponse {
  return { header: header(revision), kvs: result.kvs, more: result.more, count: result.count };
}

function readRange(
  store: Store,
  request: RangeRequest,
  read: RangeResult | RangeFetch | undefined,
  fetched: { readonly values: readonly Uint8Array[]; next: number },
): RangeResponse {
  const plan = read ?? planRange(store, request);
  // Unreachable in practice: `checkTxn` has already rejected unreadable revisions.
  if (plan.type === 'error') return { header: header(store.readRevision), kvs: [], more: false, count: 0 };
  if (plan.type === 'ready') return rangeResponse(plan, store.readRevision);
  const values = fetched.values.slice(fetched.next, fetched.next + plan.revisions.length);
  fetched.next += plan.revisions.length;
  return rangeResponse(plan.finish(values), store.readRevision);
}

function nestedAt(path: TxnPath, i: number): TxnPath {
  return path.nested.get(i) ?? { succeeded: false, ops: [], nested: NO_PATHS, reads: NO_READS };
}

/** Reports whether every operation of both branches is a Range, so that the transaction needs no log entry. */
export function isReadOnlyTxn(request: TxnRequest): boolean {
  return everyRange(request, () => true);
}

/** Reports whether the transaction is read-only and may be served from this member's local state. */
export function isSerializableTxn(request: TxnRequest): boolean {
  return everyRange(request, (range) => range.serializable);
}

function everyRange(request: TxnRequest, accepts: (range: RangeRequest) => boolean): boolean {
  const accepted = ({ request: op }: RequestOp): boolean => op?.case === 'requestRange' && accepts(op.requestRange);
  return request.success.every(accepted) && request.failure.every(accepted);
}
