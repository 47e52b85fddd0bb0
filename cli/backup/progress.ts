import type { OnProgress } from '../../backup/read/restore.ts';
import { sizeText } from '../run/size-text.ts';

const INTERVAL_MS = 2000;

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
