import type { CancelSignal } from '../../base/cancel.ts';
import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { HANDLER_LIMITS } from './limits.ts';

interface Timing {
  readonly clock: Clock;
  readonly random: Random;
  /** When the watch times out. */
  readonly deadlineMs: number;
  readonly stop: CancelSignal;
}

/**
 * Calls `send` about once a minute, and shortly before the deadline, at which the client or a proxy may close the
 * connection itself. Source: cacher nextBookmarkTime.
 */
export async function atBookmarkTimes(
  send: () => Promise<void>,
  { clock, random, deadlineMs, stop }: Timing,
): Promise<void> {
  for (;;) {
    const leftMs = deadlineMs - clock.nowMs() - HANDLER_LIMITS.beforeTimeoutMs;
    // Add 10% jitter, so that a server's watchers do not all wake together.
    const intervalMs = HANDLER_LIMITS.bookmarkIntervalMs * (0.95 + random.unit() / 10);
    if (leftMs <= 0) return;
    await sleep(clock, Math.min(intervalMs, leftMs), stop);
    if (stop.aborted) return;
    await send();
    if (leftMs <= intervalMs) return;
  }
}
