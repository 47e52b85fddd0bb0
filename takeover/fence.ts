import { StoreError } from '../base/store-error.ts';
import type { CallOptions, KvClient } from '../etcd-client/kv-client.ts';
import type { Member } from '../member/member.ts';
import { AlarmAction, type AlarmMember, AlarmType } from '../proto/gen/etcd.ts';

/**
 * Fences etcd for an epoch, with a CORRUPT alarm. The alarm is in etcd's log and database, and makes every member reject
 * puts, deletions, transactions, compactions, grants and revocations. Source: etcd, applierV3Corrupt.
 * Errors: StoreError, after which the fence may still take effect.
 */
export async function raiseFence(kv: KvClient, id: bigint, options: CallOptions): Promise<void> {
  await kv.alarm({ action: AlarmAction.ACTIVATE, memberID: id, alarm: AlarmType.CORRUPT }, options);
}

/** Returns the member id under which an epoch raises its alarm: half of the cluster's id, then the epoch. */
export function fenceId({ clusterId }: Member, epoch: number): bigint {
  return ((clusterId >> 32n) << 32n) | BigInt(epoch);
}

/**
 * Lifts the fences of the epochs that have ended. They can never switch, so this is safe on any member, however far
 * behind it is and however late the requests arrive. Errors: StoreError.
 */
export async function liftOldFences(kv: KvClient, member: Member, options: CallOptions): Promise<void> {
  const current = fenceId(member, member.machine.takeover.epoch);
  for (const alarm of await listAlarms(kv, options))
    if (isFenceOf(member, alarm) && alarm.memberID < current)
      await kv.alarm({ ...alarm, action: AlarmAction.DEACTIVATE }, options);
}

/**
 * Throws if etcd has an alarm besides this cluster's fences. Of two clusters that check after fencing, at most one
 * passes. NOSPACE counts too, because clearing it disables a CORRUPT alarm in etcd 3.5. Errors: StoreError.
 */
export async function assertNoOtherAlarm(kv: KvClient, member: Member, options: CallOptions): Promise<void> {
  const other = (await listAlarms(kv, options)).find((alarm) => !isFenceOf(member, alarm));
  if (other !== undefined) throw new StoreError('UNKNOWN', describeAlarm(other));
}

/** Returns all alarms. Errors: StoreError. */
export async function listAlarms(kv: KvClient, options: CallOptions): Promise<readonly AlarmMember[]> {
  return (await kv.alarm({ action: AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE }, options)).alarms;
}

/** Returns why an alarm prevents a takeover. */
export function describeAlarm({ alarm }: AlarmMember): string {
  return alarm === AlarmType.CORRUPT
    ? 'etcd has a CORRUPT alarm: it is damaged, or another takeover has fenced it'
    : 'etcd has a NOSPACE alarm: free space and disarm it';
}

function isFenceOf({ clusterId }: Member, { memberID, alarm }: AlarmMember): boolean {
  return alarm === AlarmType.CORRUPT && memberID >> 32n === clusterId >> 32n;
}
