const MIB = 2 ** 20;

/** The division of a member's memory limit, in bytes. Without a limit, every part is infinite. */
export interface MemoryPlan {
  readonly limitBytes: number;
  /** What clients may fill: the limit without the runtime, RocksDB's buffers and uncollected garbage. */
  readonly budgetBytes: number;
  /** The part of the budget that only calls may use, so that a full store can be read, compacted and emptied. */
  readonly callBytes: number;
  /** The rest of the budget, which the stored state may fill. */
  readonly stateBytes: number;
  /** The bound on each of RocksDB's cache, the unapplied log, and the rows that are not yet written. */
  readonly bufferBytes: number;
  /** The bound on the log between two of its compactions, and on one of its files, which a start reads whole. */
  readonly logBytes: number;
  /** The bound on a watch stream's outbox, and on one step of a catch-up. */
  readonly outboxBytes: number;
}

/** Divides a memory limit. docs/operating/sizing.md has the results for common limits. */
export function planMemory(limitBytes = Number.POSITIVE_INFINITY): MemoryPlan {
  const budgetBytes = limitBytes - Math.min(240 * MIB, Math.round(0.36 * limitBytes));
  const callBytes = Math.round(Math.min(0.21 * limitBytes, 80 * MIB + limitBytes / 32));
  return {
    limitBytes,
    budgetBytes,
    callBytes,
    stateBytes: Number.isFinite(limitBytes) ? budgetBytes - callBytes : limitBytes,
    bufferBytes: Math.max(4 * MIB, Math.round(limitBytes / 48)),
    logBytes: Math.max(4 * MIB, Math.round(limitBytes / 32)),
    outboxBytes: Math.max(MIB, Math.round(limitBytes / 256)),
  };
}
