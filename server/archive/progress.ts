import type { OnProgress } from '../../backup/read/restore.ts';
import { sizeText } from '../../base/size-text.ts';

const INTERVAL_MS = 2000;
const WAITING_MS = 5000;

/** Returns a reporter that prints a line to standard error every few seconds. Short work prints nothing. */
export function progressOf(activity: string): OnProgress {
  let lastMs = performance.now();
  return (doneBytes, totalBytes) => {
    if (performance.now() - lastMs < INTERVAL_MS) return;
    lastMs = performance.now();
    const percent = Math.min(99, Math.floor((100 * doneBytes) / Math.max(1, totalBytes)));
    process.stderr.write(`${activity}: ${sizeText(doneBytes)} of ${sizeText(totalBytes)} (${percent}%)\n`);
  };
}

/** Prints a line to standard error every few seconds until work of unknown size is done. */
export async function whileWaiting<T>(activity: string, work: Promise<T>): Promise<T> {
  const startMs = performance.now();
  const report = (): boolean =>
    process.stderr.write(`${activity}: ${Math.round((performance.now() - startMs) / 1000)} s\n`);
  const timer = setInterval(report, WAITING_MS);
  return work.finally(() => clearInterval(timer));
}
