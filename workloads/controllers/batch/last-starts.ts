import type { CronJob } from '../../../apiserver/api/batch/cron-job.ts';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { type Key, keyOf, keyText } from '../../../apiserver/controller-api/watches.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';

/**
 * Finds the time after which a CronJob's schedule is unserved. If a clock that was ahead has stored that time, the
 * schedule continues from when this was noticed. The status keeps the time until the next run, because the present clock
 * may be the wrong one, and its correction must repeat no run.
 */
export class LastStarts {
  /** The CronJobs whose stored time was in the future. `noticedMs` is on the monotonic clock. */
  readonly #ahead = new Map<string, { readonly stored: string; readonly noticedMs: number }>();

  /** Warns once about a time in the future. Returns NaN if the CronJob has no time. */
  of(cron: CronJob, tools: Tools): number {
    const { metadata, status } = cron;
    const lastMs = Date.parse(status.lastScheduleTime ?? metadata.creationTimestamp ?? '');
    const wallMs = tools.clock.wallMs();
    const key = keyText(keyOf(cron));
    const stored = `${metadata.uid} ${lastMs}`;
    const known = this.#ahead.get(key);
    if (known?.stored === stored) return Math.min(lastMs, wallMs - (tools.clock.nowMs() - known.noticedMs));
    this.#ahead.delete(key);
    if (!(lastMs > wallMs + WORKLOAD_LIMITS.clockSkewMs)) return lastMs;
    this.#ahead.set(key, { stored, noticedMs: tools.clock.nowMs() });
    const what = status.lastScheduleTime ? 'last schedule time' : 'creation time';
    const message = `The ${what} ${timestamp(lastMs)} is in the future, so a clock is or was wrong. The schedule continues from the present.`;
    tools.event(cron, { type: 'Warning', reason: 'TimeInFuture', message });
    return wallMs;
  }

  /** Called after a run, which may be for the stored time itself, and when the CronJob is gone. */
  forget(key: Key): void {
    this.#ahead.delete(keyText(key));
  }

  forgetAll(): void {
    this.#ahead.clear();
  }
}
