import { StoreError } from '../../base/store-error.ts';
import { COMMAND_RULES, type CommandBody, changesCopy, costOf, LEASE_BYTES } from '../../proto/command-rules.ts';
import { followsEtcd } from './commands/takeover.ts';
import type { State } from './state.ts';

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
  if (alarms.isCorrupt && COMMAND_RULES[body.case].ifCorrupt === 'rejected') return new StoreError('CORRUPT');
  if (!alarms.isFull && quotaBytes === 0) return undefined;
  const cost = costOf(body);
  if (cost === 0) return undefined;
  const exceeds = quotaBytes > 0 && usedBytes(state) + cost >= quotaBytes;
  return alarms.isFull || exceeds ? new StoreError('NO_SPACE') : undefined;
}
