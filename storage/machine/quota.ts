import { StoreError } from '../../base/store-error.ts';
import type { CommandBody } from '../../proto/command.ts';
import type { PutRequest, RequestOp, TxnRequest } from '../../proto/gen/etcd.ts';
import { changesCopy, followsEtcd } from './commands/takeover.ts';
import type { State } from './state.ts';

/** The quota overhead per key and the quota cost of a lease. Source: etcd server/storage/quota.go. */
const KEY_OVERHEAD_BYTES = 256;
const LEASE_BYTES = 64;

/**
 * Returns the bytes that a command may add: key, value and overhead for a put, and the larger branch (including nested
 * ones) for a transaction. A command that costs 0 is never rejected for lack of space.
 * Source: etcd server/storage/quota.go (3.6.14).
 */
export function costOf(body: CommandBody): number {
  if (body.case === 'put') return costOfPut(body.put);
  if (body.case === 'txn') return costOfTxn(body.txn);
  return body.case === 'leaseGrant' ? LEASE_BYTES : 0;
}

/** Returns the bytes that count towards the quota: live data only, not history that a compaction will free. */
export function usedBytes({ store, lessor }: Pick<State, 'store' | 'lessor'>): number {
  return store.slabs.liveBytes + LEASE_BYTES * lessor.size;
}

/**
 * Returns the error for a command that must not be applied: CORRUPT under a cluster-wide corruption alarm; NO_SPACE
 * under a NOSPACE alarm or if the command would exceed its proposer's quota. Unlike in etcd, a rejected write has no
 * effect. UNKNOWN for a change to a copy of etcd.
 * Source: etcd's applierV3Corrupt, applierV3Capped and quotaApplierV3.
 */
export function refusalOf(state: State, body: CommandBody, quotaBytes: number): StoreError | undefined {
  const { alarms } = state;
  if (followsEtcd(state.takeover) && changesCopy(body))
    return new StoreError('UNKNOWN', 'until the takeover has switched, make this change in etcd');
  if (alarms.isCorrupt && KEY_VALUE_COMMANDS.has(body.case)) return new StoreError('CORRUPT');
  if (!alarms.isFull && quotaBytes === 0) return undefined;
  const cost = costOf(body);
  if (cost === 0) return undefined;
  const exceeds = quotaBytes > 0 && usedBytes(state) + cost >= quotaBytes;
  return alarms.isFull || exceeds ? new StoreError('NO_SPACE') : undefined;
}

const KEY_VALUE_COMMANDS: ReadonlySet<CommandBody['case']> = new Set([
  'put',
  'deleteRange',
  'txn',
  'compaction',
  'leaseGrant',
  'leaseRevoke',
]);

function costOfPut({ key, value }: PutRequest): number {
  return KEY_OVERHEAD_BYTES + key.length + value.length;
}

function costOfTxn({ success, failure }: TxnRequest): number {
  const sum = (ops: readonly RequestOp[]): number => ops.reduce((total, op) => total + costOfOp(op), 0);
  return Math.max(sum(success), sum(failure));
}

function costOfOp({ request }: RequestOp): number {
  if (request?.case === 'requestPut') return costOfPut(request.requestPut);
  return request?.case === 'requestTxn' ? costOfTxn(request.requestTxn) : 0;
}
