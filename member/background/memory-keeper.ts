import type { MemoryBudget } from '../../io/memory-budget.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { indexBytesOf } from '../../storage/machine/memory-size.ts';
import type { MemberConfig } from '../config.ts';
import { MEMORY_LIMITS } from '../limits.ts';
import { cacheLimitOf } from '../memory-shares.ts';
import type { MemberEvent } from '../observer.ts';

export interface MemoryKeeperOptions {
  readonly budget: MemoryBudget;
  readonly config: Pick<MemberConfig, 'valueCacheBytes'>;
  readonly readLimit: (() => number) | undefined;
  readonly machine: () => Machine;
  /** Returns the memory that the member holds besides its machine. */
  readonly otherBytes: () => number;
  /** Reports whether the index is being saved. */
  readonly isSaving: () => boolean;
  readonly onEvent: (event: MemberEvent) => void;
}

const BUSY_ADVICE = 'read in pages, send fewer large requests at once, or raise the memory limit';

/**
 * Drives the memory budget, and logs what it rejects. It gives the value cache the memory that is left, and returns to
 * the budget what a compaction has freed.
 */
export class MemoryKeeper {
  readonly #options: MemoryKeeperOptions;
  #reported = { rejected: 0, cutOff: 0 };
  #nextReportMs = 0;
  #nextLimitMs = 0;

  constructor(options: MemoryKeeperOptions) {
    this.#options = options;
  }

  tick(nowMs: number): void {
    if (nowMs >= this.#nextLimitMs) this.#followLimit(nowMs);
    this.#options.budget.tick(nowMs);
    this.sizeCache();
    if (!this.#options.isSaving()) this.#repack();
    if (nowMs >= this.#nextReportMs) this.#report(nowMs);
  }

  sizeCache(): void {
    const { budget, config, machine, otherBytes } = this.#options;
    const memory = machine().memory();
    const usedBytes = indexBytesOf(memory) + memory.spare + otherBytes() + budget.used.connections;
    machine().limitCache(cacheLimitOf(budget.plan, config, usedBytes));
  }

  #followLimit(nowMs: number): void {
    const { budget, readLimit, onEvent } = this.#options;
    this.#nextLimitMs = nowMs + MEMORY_LIMITS.limitCheckMs;
    const limitBytes = readLimit?.() ?? budget.plan.limitBytes;
    if (limitBytes === budget.plan.limitBytes) return;
    budget.setLimit(limitBytes);
    onEvent({ type: 'memoryLimitChanged', limitBytes });
  }

  #repack(): void {
    const { budget, machine } = this.#options;
    if (machine().repackStep(MEMORY_LIMITS.repackKeys)) return;
    const plan = machine().planRepack();
    if (plan === undefined || plan.freedBytes < MEMORY_LIMITS.repackShare * budget.plan.budgetBytes) return;
    if (budget.fits('responses', plan.copiedBytes)) plan.begin();
  }

  #report(nowMs: number): void {
    const { budget, onEvent } = this.#options;
    const rejected = budget.counts.rejected - this.#reported.rejected;
    const cutOff = budget.counts.cutOff - this.#reported.cutOff;
    if (rejected + cutOff === 0) return;
    this.#reported = { ...budget.counts };
    this.#nextReportMs = nowMs + MEMORY_LIMITS.busyRepeatMs;
    onEvent({ type: 'memoryBusy', rejected, cutOff, claimedBytes: { ...budget.used }, advice: BUSY_ADVICE });
  }
}
