import type { Clock } from '../../io/interfaces.ts';
import type { BackendView } from '../../storage/backend/backend.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { pause } from './deadline.ts';

/** Controls when a long read yields and when it is aborted. */
export interface LongRead {
  readonly clock: Clock;
  /** Reports whether clients are waiting for the member. */
  readonly isBusy: () => boolean;
  /** Throws if the read was cancelled, which fails the next scan. */
  readonly assertWanted: () => void;
}

/**
 * Wraps a view for a full scan. While clients are waiting, the reader alternates short bursts with pauses, so that a
 * snapshot of a large store slows down instead of slowing concurrent writes.
 */
export function yieldingView(view: BackendView, { clock, isBusy, assertWanted }: LongRead): BackendView {
  let sinceMs = clock.nowMs();
  return {
    scan: async (space, range) => {
      assertWanted();
      const workedMs = clock.nowMs() - sinceMs;
      if (workedMs >= MEMBER_LIMITS.longReadTurnMs) {
        if (isBusy())
          await pause(clock, Math.min(workedMs * MEMBER_LIMITS.longReadRestShare, MEMBER_LIMITS.longReadRestMs));
        sinceMs = clock.nowMs();
      }
      return view.scan(space, range);
    },
    close: () => view.close(),
  };
}
