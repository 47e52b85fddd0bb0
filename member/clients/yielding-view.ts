import type { Clock } from '../../io/interfaces.ts';
import type { BackendView } from '../../storage/backend/backend.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { pause } from './deadline.ts';

/** What a reader yields to, and when it ends. */
export interface LongRead {
  readonly clock: Clock;
  /** Whether clients wait for the member. */
  readonly isBusy: () => boolean;
  /** Throws when the result of the reading is not wanted any more: the next scan fails with it. */
  readonly assertWanted: () => void;
}

/**
 * A view for reading all of it: while clients wait for the member, the reader works for a moment and then rests, so
 * that a snapshot of a large store takes longer, and not the writes beside it.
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
