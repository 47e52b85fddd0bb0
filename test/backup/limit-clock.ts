import { S3_LIMITS } from '../../backup/limits.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { HandClock } from '../member/hand-clock.ts';

/** A clock on which the pauses between S3's attempts end at once, and its limits only when a test passes the time. */
export class LimitClock extends HandClock {
  override after(delayMs: number, fire: () => void): () => void {
    return delayMs < S3_LIMITS.stallMs ? nodeClock.after(0, fire) : super.after(delayMs, fire);
  }
}
