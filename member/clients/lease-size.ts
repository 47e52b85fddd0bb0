import type { MemoryPlan } from '../../io/memory-plan.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import type { PutRequest, RequestOp, TxnRequest } from '../../proto/gen/etcd.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { MVCC_LIMITS } from '../../storage/mvcc/limits.ts';

/**
 * Reports whether a command may attach a key to a lease whose expiry would then exceed the memory for calls. An expiry
 * deletes all keys in one entry, which no member can reject.
 */
export function overfillsLease(body: CommandBody, machine: Machine, { callBytes }: MemoryPlan): boolean {
  const isFull = ({ key, lease }: PutRequest): boolean => {
    const keys = lease === 0n ? undefined : machine.leaseKeys(lease);
    return keys !== undefined && keys.size * MVCC_LIMITS.deletedKeyBytes >= callBytes && !keys.has(key);
  };
  const inOp = ({ request }: RequestOp): boolean =>
    request?.case === 'requestPut'
      ? isFull(request.requestPut)
      : request?.case === 'requestTxn' && inTxn(request.requestTxn);
  const inTxn = ({ success, failure }: TxnRequest): boolean => success.some(inOp) || failure.some(inOp);
  return body.case === 'put' ? isFull(body.put) : body.case === 'txn' && inTxn(body.txn);
}
