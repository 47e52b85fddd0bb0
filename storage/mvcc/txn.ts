import { assert } from '../../base/assert.ts';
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
import { planCompares } from './compare.ts';
import { NO_KEY } from './key-records.ts';
import { valueBytes } from './key-value.ts';
import type { RevisionPair } from './loaded-values.ts';
import { endOf, liveKeys, planRange, type RangeAnswer, type RangeFetch, type RangeResult } from './range.ts';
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
  /** The values that the compares still need. Until they are loaded, the path has no operations. */
  readonly undecided?: readonly RevisionPair[];
}

/** Chooses the branches and performs the reads that must precede any write. Call `checkTxn` before running the path. */
export function choosePath(store: Store, request: TxnRequest): TxnPath {
  const succeeded = planCompares(store, request.compare);
  if (typeof succeeded !== 'boolean') return { ...NO_PATH, undecided: succeeded.revisions };
  const ops = succeeded ? request.success : request.failure;
  let nested: Map<number, TxnPath> | undefined;
  let reads: Map<number, RangeResult | RangeFetch> | undefined;
  for (let i = 0; i < ops.length; i++) {
    const op = ops[i]?.request;
    if (op?.case === 'requestTxn') {
      nested ??= new Map();
      nested.set(i, choosePath(store, op.requestTxn));
    } else if (op?.case === 'requestRange' && op.requestRange.revision > 0 && store.isAnswered) {
      const plan = planRange(store, op.requestRange);
      reads ??= new Map();
      if (plan.type !== 'error') reads.set(i, plan);
    }
  }
  return { succeeded, ops, nested: nested ?? NO_PATHS, reads: reads ?? NO_READS };
}

const NO_PATHS: ReadonlyMap<number, TxnPath> = new Map();
const NO_READS: ReadonlyMap<number, RangeResult | RangeFetch> = new Map();
const NO_PATH: TxnPath = { succeeded: false, ops: [], nested: NO_PATHS, reads: NO_READS };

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
export function checkRevision(store: Store, revision: number): StoreError | undefined {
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

/** Reports whether all compares of a path, including nested ones, are decided. */
export function isDecided({ undecided, nested }: TxnPath): boolean {
  return undecided === undefined && (nested.size === 0 || [...nested.values()].every(isDecided));
}

/** Runs a checked path. The values that `txnNeeds` names must be loaded. */
export function runTxn(store: Store, write: Write, path: TxnPath): TxnResponse {
  const response = runPath(store, write, path);
  return { ...response, header: header(store.readRevision) };
}

function runPath(store: Store, write: Write, path: TxnPath): TxnResponse {
  const responses: ResponseOp[] = [];
  for (let i = 0; i < path.ops.length; i++) {
    const op = path.ops[i]?.request;
    if (op?.case === 'requestTxn') {
      const responseTxn = runPath(store, write, nestedAt(path, i));
      responses.push({ response: { case: 'responseTxn', responseTxn } });
    } else if (op?.case === 'requestRange' && store.isAnswered) {
      const responseRange = readRange(store, path.reads.get(i) ?? planRange(store, op.requestRange));
      responses.push({ response: { case: 'responseRange', responseRange } });
    } else if (op?.case === 'requestPut') {
      const prevKv = runPut(store, write, op.requestPut);
      responses.push({ response: { case: 'responsePut', responsePut: { header: header(write.main), prevKv } } });
    } else if (op?.case === 'requestDeleteRange') {
      const responseDeleteRange = runDeleteRange(store, write, op.requestDeleteRange);
      responses.push({ response: { case: 'responseDeleteRange', responseDeleteRange } });
    } else responses.push({ response: undefined });
  }
  return { header: header(0), succeeded: path.succeeded, responses };
}

/** Runs a put that passed `checkPut`. Returns the previous KeyValue if the request asks for it. */
export function runPut(store: Store, write: Write, put: PutRequest): Uint8Array | undefined {
  let value = put.value;
  let lease = put.lease;
  let prevKv: Uint8Array | undefined;
  const returnsPrevious = put.prevKv && store.isAnswered;
  if (returnsPrevious || put.ignoreValue || put.ignoreLease) {
    const id = store.keys.findLive(put.key);
    const previous = id === NO_KEY || !(returnsPrevious || put.ignoreValue) ? undefined : store.view(id);
    if (returnsPrevious) prevKv = previous;
    if (put.ignoreValue) value = previous === undefined ? EMPTY_BYTES : valueBytes(previous);
    if (put.ignoreLease) lease = id === NO_KEY ? 0n : store.keys.records.lease(id);
  }
  write.put(put.key, value, lease);
  return prevKv;
}

/** Deletes every key of the range, in key order. */
export function runDeleteRange(store: Store, write: Write, request: DeleteRangeRequest): DeleteRangeResponse {
  const ids = liveKeys(store, request.key, request.rangeEnd, 0);
  const prevKvs = request.prevKv && store.isAnswered ? ids.map((id) => store.view(id)) : [];
  write.willDelete(ids.length);
  write.delete(ids);
  return { header: header(store.readRevision), deleted: ids.length, prevKvs };
}

/** Returns a header with only the revision. The member fills in the rest. */
export function header(revision: number): ResponseHeader {
  return { clusterId: 0n, memberId: 0n, revision, raftTerm: 0 };
}

export function rangeResponse(result: RangeResult, revision: number): RangeResponse {
  return { header: header(revision), kvs: result.kvs, more: result.more, count: result.count };
}

function readRange(store: Store, plan: RangeAnswer): RangeResponse {
  // Unreachable in practice: `checkTxn` has already rejected unreadable revisions.
  if (plan.type === 'error') return { header: header(store.readRevision), kvs: [], more: false, count: 0 };
  assert(plan.type === 'ready', 'the values that needs() names are given to apply()');
  return rangeResponse(plan, store.readRevision);
}

function nestedAt(path: TxnPath, i: number): TxnPath {
  return path.nested.get(i) ?? NO_PATH;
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
