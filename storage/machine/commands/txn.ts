import { assert } from '../../../base/assert.ts';
import type { TxnRequest } from '../../../proto/gen/etcd.ts';
import { checkTxn, choosePath, isDecided, runTxn } from '../../mvcc/txn.ts';
import type { Effect, State } from '../state.ts';

/**
 * Applies the chosen branch atomically, in one revision.
 * Errors: COMPACTED, FUTURE_REVISION, KEY_EMPTY, KEY_NOT_FOUND, LEASE_NOT_FOUND.
 */
export function applyTxn({ store, lessor, rows }: State, request: TxnRequest): Effect {
  const path = choosePath(store, request);
  assert(isDecided(path), 'the values that needs() names are given to apply()');
  const error = checkTxn(store, lessor, path);
  if (error !== undefined) return { outcome: { type: 'error', error } };
  const write = store.write(rows);
  const response = runTxn(store, write, path);
  return { outcome: { type: 'txn', response }, events: write.end() };
}
