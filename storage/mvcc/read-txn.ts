import type { StoreError } from '../../base/store-error.ts';
import type { RequestOp, ResponseOp, TxnRequest, TxnResponse } from '../../proto/gen/etcd.ts';
import { planCompares } from './compare.ts';
import type { RevisionPair } from './loaded-values.ts';
import { planRange, type RangeFetch, type RangeResult } from './range.ts';
import type { Store } from './store.ts';
import { checkRevision, header, rangeResponse } from './txn.ts';

/** The plan of a read-only transaction. It may need one fetch for its compares, and another for its ranges. */
export type TxnPlan =
  | { readonly type: 'error'; readonly error: StoreError }
  | { readonly type: 'ready'; readonly response: TxnResponse }
  | {
      readonly type: 'fetch';
      readonly revisions: readonly RevisionPair[];
      /** Continues with the encoded KeyValues of `revisions`, in their order. */
      readonly finish: (values: readonly Uint8Array[]) => TxnPlan;
    };

/** Reads without a log entry; `isReadOnlyTxn` must hold. Errors: COMPACTED, FUTURE_REVISION. */
export function planTxn(store: Store, request: TxnRequest): TxnPlan {
  const branch = (succeeded: boolean): TxnPlan =>
    planBranch(store, succeeded ? request.success : request.failure, { succeeded });
  const compares = planCompares(store, request.compare);
  if (typeof compares === 'boolean') return branch(compares);
  // Plan both branches now, so that a write before `finish` is not visible.
  const success = branch(true);
  const failure = branch(false);
  return {
    type: 'fetch',
    revisions: compares.revisions,
    finish: (values) => (compares.finish(values) ? success : failure),
  };
}

function planBranch(store: Store, ops: readonly RequestOp[], { succeeded }: { readonly succeeded: boolean }): TxnPlan {
  const { revision } = store;
  const reads: (RangeResult | RangeFetch)[] = [];
  for (const { request: op } of ops) {
    if (op?.case !== 'requestRange') continue;
    const error = checkRevision(store, op.requestRange.revision);
    const read = error === undefined ? planRange(store, op.requestRange) : ({ type: 'error', error } as const);
    if (read.type === 'error') return read;
    reads.push(read);
  }
  const finish = (values: readonly Uint8Array[]): TxnPlan => {
    let next = 0;
    const responses = reads.map((read): ResponseOp => {
      const result = read.type === 'ready' ? read : read.finish(values.slice(next, (next += read.revisions.length)));
      return { response: { case: 'responseRange', responseRange: rangeResponse(result, revision) } };
    });
    return { type: 'ready', response: { header: header(revision), succeeded, responses } };
  };
  const revisions = reads.flatMap((read) => (read.type === 'fetch' ? read.revisions : []));
  return revisions.length === 0 ? finish([]) : { type: 'fetch', revisions, finish };
}
