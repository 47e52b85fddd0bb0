import type { OnProgress } from '../../backup/read/restore.ts';
import { sizeText } from '../../base/size-text.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { every } from '../../io/timers.ts';

const INTERVAL_MS = 2000;
const WAITING_MS = 5000;

/** Prints a line on standard error. */
export const printProgress = (line: string): void => void process.stderr.write(`${line}\n`);

/** Where progress goes unless the caller has a `Host`. */
export const TERMINAL = { clock: nodeClock, printProgress };

/** Returns a reporter that prints a line to standard error every few seconds. Short work prints nothing. */
export function progressOf(activity: string, { clock, printProgress } = TERMINAL): OnProgress {
  let lastMs = clock.nowMs();
  return (doneBytes, totalBytes) => {
    if (clock.nowMs() - lastMs < INTERVAL_MS) return;
    lastMs = clock.nowMs();
    const percent = Math.min(99, Math.floor((100 * doneBytes) / Math.max(1, totalBytes)));
    printProgress(`${activity}: ${sizeText(doneBytes)} of ${sizeText(totalBytes)} (${percent}%)`);
  };
}

/** Reports every few seconds until work of unknown size is done. */
export function whileWaiting<T>(activity: string, work: Promise<T>, { clock, printProgress } = TERMINAL): Promise<T> {
  const startMs = clock.nowMs();
  const report = (): void => printProgress(`${activity}: ${Math.round((clock.nowMs() - startMs) / 1000)} s`);
  return work.finally(every(clock, WAITING_MS, report));
}
