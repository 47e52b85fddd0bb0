import { KeyRanges } from '../../../base/key-ranges.ts';
import type { PutRequest } from '../../../proto/gen/etcd.ts';
import { checkLease, checkPut, runPut } from '../../mvcc/txn.ts';
import type { Outcome } from '../machine.ts';
import type { Effect, State } from '../state.ts';

/** Errors: KEY_EMPTY, KEY_NOT_FOUND (ignoreValue or ignoreLease on a missing key), LEASE_NOT_FOUND. */
export function applyPut({ store, lessor, rows }: State, request: PutRequest): Effect {
  // As in etcd, a plain put checks its lease first, and a put in a transaction checks it last.
  const error = checkLease(lessor, request) ?? checkPut(store, lessor, request, NO_DELETES);
  if (error !== undefined) return { outcome: { type: 'error', error } };
  const write = store.write(rows);
  const prevKv = runPut(store, write, request);
  return { outcome: prevKv === undefined ? DONE : { type: 'put', prevKv }, events: write.end() };
}

/** The outcome of a put without `prevKv`, shared because it is by far the most common. */
const DONE: Outcome = { type: 'put', prevKv: undefined };

/** A plain put has no preceding deletes. */
const NO_DELETES = new KeyRanges();
