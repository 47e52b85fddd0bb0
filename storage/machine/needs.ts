import type { CommandBody } from '../../proto/command-rules.ts';
import type { RequestOp, TxnRequest } from '../../proto/gen/etcd.ts';
import type { Need } from '../mvcc/loaded-values.ts';
import { Needs } from '../mvcc/needs.ts';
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

function readsThePast({ success, failure }: TxnRequest): boolean {
  return success.some(isOfThePast) || failure.some(isOfThePast);
}

function isOfThePast({ request: op }: RequestOp): boolean {
  if (op?.case === 'requestRange') return op.requestRange.revision > 0;
  return op?.case === 'requestTxn' && readsThePast(op.requestTxn);
}
