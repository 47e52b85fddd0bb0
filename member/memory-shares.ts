import { sizeText } from '../base/size-text.ts';
import { StoreError } from '../base/store-error.ts';
import type { MemoryBudget } from '../io/memory-budget.ts';
import type { MemoryPlan } from '../io/memory-plan.ts';
import type { MachineMemory } from '../storage/machine/memory-size.ts';
import { MVCC_LIMITS } from '../storage/mvcc/limits.ts';
import type { MemberConfig } from './config.ts';

/**
 * Returns the limit of the value cache, given the member's other bytes. The cache takes what those leave of the memory
 * for the state, apart from a second share for calls.
 */
export function cacheLimitOf(
  plan: MemoryPlan,
  config: Pick<MemberConfig, 'valueCacheBytes'>,
  otherBytes: number,
): number {
  const freeBytes = Number.isFinite(plan.limitBytes) ? plan.stateBytes - plan.callBytes - otherBytes : plan.limitBytes;
  return Math.floor(
    Math.min(config.valueCacheBytes ?? Number.POSITIVE_INFINITY, Math.max(plan.outboxBytes, freeBytes)),
  );
}

/**
 * Returns the memory that a follower needs for a second index while it receives a snapshot. The cache uses it
 * meanwhile. It counts for at most the size of the values, so that a store of small values does not lose half its limit.
 */
export function secondIndexBytes({ keys }: MachineMemory, liveBytes: number): number {
  return Math.min(keys, Math.round(liveBytes * (1 + MVCC_LIMITS.maxDeadShare)));
}

/**
 * Returns the most events of one revision that this member can hold. It admits no larger deletion, but a member with
 * more memory may.
 */
export function maxEventsOf({ headroomBytes, heapBytes }: MemoryBudget): number {
  return Math.min(headroomBytes, heapBytes) / MVCC_LIMITS.eventBytes;
}

/** Errors: INTERNAL with a message for the operator, if the process would be killed for holding this state. */
export function assertIndexFits(plan: MemoryPlan, indexBytes: number): void {
  if (indexBytes <= plan.budgetBytes) return;
  throw new StoreError(
    'INTERNAL',
    `the index of the store's keys and history needs more than the ${sizeText(plan.budgetBytes)} that the memory limit of ${sizeText(plan.limitBytes)} leaves for it. The data is unchanged. Raise the limit, or compact and delete keys on a machine with more memory`,
  );
}
