import type { Clock } from '../io/interfaces.ts';
import { MemoryGauge } from '../io/memory-gauge.ts';
import { MEMBER_LIMITS } from './limits.ts';
import type { MemberIo } from './member-io.ts';

/** Returns a function that adds up the bytes of a long task, and passes their sum to `report` at intervals. */
export function progressMeter(
  clock: Pick<Clock, 'nowMs'>,
  report: (doneBytes: number) => void,
): (bytes: number) => void {
  let doneBytes = 0;
  let dueMs = clock.nowMs() + MEMBER_LIMITS.progressMs;
  return (bytes) => {
    doneBytes += bytes;
    if (clock.nowMs() < dueMs) return;
    dueMs = clock.nowMs() + MEMBER_LIMITS.progressMs;
    report(doneBytes);
  };
}

/**
 * Returns the meter of a start or an import that reads about `totalBytes`. It also collects the buffers of those reads,
 * because V8 would let them exceed a small memory limit.
 */
export function loadingMeter(io: MemberIo, totalBytes: number): (bytes: number) => void {
  const { clock, observer, processMemory, memoryLimitBytes = Number.POSITIVE_INFINITY } = io;
  const report = progressMeter(clock, (doneBytes) => observer?.report({ type: 'loading', doneBytes, totalBytes }));
  const gauge = processMemory && new MemoryGauge(processMemory, memoryLimitBytes);
  return (bytes) => {
    gauge?.passed(bytes);
    report(bytes);
  };
}
