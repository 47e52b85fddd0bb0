import type { CommandBody } from '../../proto/command-rules.ts';
import type { DeleteRangeRequest, RequestOp, TxnRequest } from '../../proto/gen/etcd.ts';
import type { Need } from '../mvcc/loaded-values.ts';
import { Needs } from '../mvcc/needs.ts';
import { countAt } from '../mvcc/range.ts';
import type { Store } from '../mvcc/store.ts';
import type { State } from './state.ts';

const NOTHING: readonly Need[] = [];

/** Returns the values that a command reads, and that are neither cached nor in the store's input. */
export function needsOf({ store, lessor }: State, body: CommandBody): readonly Need[] {
  if (store.slabs.uncachedBytes === 0 && !(body.case === 'txn' && readsThePast(body.txn))) return NOTHING;
  const needs = new Needs(store);
  if (body.case === 'put') needs.put(body.put);
  else if (body.case === 'deleteRange') needs.deleteRange(body.deleteRange);
  else if (body.case === 'txn') needs.txn(body.txn, lessor);
  else if (store.input.wantsPrevious === undefined) return NOTHING;
  else if (body.case === 'leaseRevoke') {
    const keys = lessor.keysOf(body.leaseRevoke.ID);
    if (keys !== undefined && store.hasEvents(keys.size)) for (const key of keys) needs.change(key);
  } else if (body.case === 'takeover' && body.takeover.step?.case === 'revision')
    for (const { key } of body.takeover.step.revision.changes) needs.change(key);
  return needs.list;
}

/** Returns about how many keys a command deletes by a range or a lease. Both branches of a transaction count. */
export function deletedKeysOf({ store, lessor }: State, body: CommandBody): number {
  if (body.case === 'leaseRevoke') return lessor.keysOf(body.leaseRevoke.ID)?.size ?? 0;
  if (body.case === 'deleteRange') return keysOfRange(store, body.deleteRange);
  return body.case === 'txn' ? keysOfTxn(store, body.txn) : 0;
}

function keysOfRange(store: Store, { key, rangeEnd }: DeleteRangeRequest): number {
  return rangeEnd === '' ? 0 : countAt(store, key, rangeEnd, undefined);
}

function keysOfTxn(store: Store, { success, failure }: TxnRequest): number {
  const add = (keys: number, { request: op }: RequestOp): number => {
    if (op?.case === 'requestDeleteRange') return keys + keysOfRange(store, op.requestDeleteRange);
    return op?.case === 'requestTxn' ? keys + keysOfTxn(store, op.requestTxn) : keys;
  };
  return success.reduce(add, failure.reduce(add, 0));
}

function readsThePast({ success, failure }: TxnRequest): boolean {
  return success.some(isOfThePast) || failure.some(isOfThePast);
}

function isOfThePast({ request: op }: RequestOp): boolean {
  if (op?.case === 'requestRange') return op.requestRange.revision > 0;
  return op?.case === 'requestTxn' && readsThePast(op.requestTxn);
}
