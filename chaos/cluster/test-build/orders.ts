/**
 * The harness's orders to a member of the test build, over the channel between a process and its parent. Properties
 * that are absent keep their value.
 */
export interface IoOrders {
  readonly disk?: DiskFaults;
  readonly clock?: ClockFaults;
}

/** Operations that fail with an I/O error, and how much longer every sync takes, in milliseconds. */
export interface DiskFaults {
  readonly failing: readonly ('read' | 'write' | 'sync')[];
  readonly slowSyncMs: number;
}

/** The calendar is off by `wallOffsetMs`; the monotonic clock runs `rate` times as fast as it should. */
export interface ClockFaults {
  readonly wallOffsetMs: number;
  readonly rate: number;
}

export const GOOD_DISK: DiskFaults = { failing: [], slowSyncMs: 0 };
export const GOOD_CLOCK: ClockFaults = { wallOffsetMs: 0, rate: 1 };
