import { Cancellation, type CancelSignal, whenAborted } from '../../base/cancel.ts';
import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import { ArchiveError } from '../archive-error.ts';
import { S3_LIMITS } from '../limits.ts';
import { isTemporary, S3Error } from './s3-error.ts';

export const TOO_SLOW = 'the server did not respond in time';

export interface Attempt {
  readonly signal: CancelSignal;
  /** The time without progress after which the attempt should call `onStall`. */
  readonly stallMs: number;
  readonly onStall: () => void;
  /** Whether an earlier attempt is still running. */
  readonly isOverlapping: boolean;
}

export interface AttemptOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly closed: CancelSignal;
  /** Returns the most attempts to make. */
  readonly limit: () => number;
  /** Whether two attempts may run at once. */
  readonly mayOverlap: boolean;
}

/**
 * Returns the result of the first attempt that succeeds. An attempt that fails temporarily is repeated after a growing
 * pause. One that stalls is repeated at once but continues, because a slow link looks the same to the sender. At most
 * two run at a time: the oldest and the newest. Errors: the first permanent one, or else the last.
 */
export function runAttempts<T>(send: (attempt: Attempt) => Promise<T>, options: AttemptOptions): Promise<T> {
  const { clock, random, closed, limit, mayOverlap } = options;
  return new Promise((resolve, reject) => {
    const running = new Set<Cancellation>();
    let count = 0;
    let cancelPause: (() => void) | undefined;
    const end = (): void => {
      closed.removeEventListener('abort', onClose);
      cancelPause?.();
      for (const signal of running) signal.abort();
      running.clear();
    };
    const fail = (error: unknown): void => {
      end();
      reject(error);
    };
    const onClose = (): void => fail(new ArchiveError('UNAVAILABLE', 'the archive is closed'));
    const pauseMs = (error: unknown): number =>
      (error instanceof S3Error && error.status === 429 ? S3_LIMITS.throttledMs : 0) +
      S3_LIMITS.firstRetryMs * 2 ** count * random.unit();
    const start = (): void => {
      const signal = new Cancellation();
      const number = ++count;
      const isRepeated = (): boolean => number === count && count < limit();
      const onStall = (): void => {
        if (!mayOverlap || !running.has(signal) || !isRepeated()) return;
        if (running.size > 1 && running.delete(signal)) signal.abort();
        start();
      };
      cancelPause = undefined;
      running.add(signal);
      const stallMs = S3_LIMITS.stallMs * 2 ** Math.max(0, number - 2);
      withDeadline(clock, signal, send({ signal, onStall, stallMs, isOverlapping: running.size > 1 })).then(
        (result) => {
          running.delete(signal);
          end();
          resolve(result);
        },
        (error: unknown) => {
          if (!running.delete(signal)) return;
          if (!isTemporary(error)) fail(error);
          else if (isRepeated()) cancelPause = clock.after(pauseMs(error), start);
          else if (running.size === 0 && cancelPause === undefined) fail(error);
        },
      );
    };
    whenAborted(closed, onClose);
    if (!closed.aborted) start();
  });
}

/** Cancels an attempt after `attemptMs`. */
async function withDeadline<T>(clock: Clock, signal: Cancellation, attempt: Promise<T>): Promise<T> {
  const cancelTimer = clock.after(S3_LIMITS.attemptMs, () => signal.abort());
  whenAborted(signal, cancelTimer);
  try {
    return await attempt;
  } catch (error) {
    throw signal.aborted ? new Error(TOO_SLOW) : error;
  } finally {
    cancelTimer();
  }
}
