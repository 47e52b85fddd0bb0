import type { Job, JobStatus } from '../../../apiserver/api/batch/job.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';

/** The annotation and label with a Pod's number in an indexed Job. */
export const INDEX = 'batch.kubernetes.io/job-completion-index';

/** Returns a Pod's completion index, or -1 if it has none. */
export function indexOf({ metadata }: Pod): number {
  const text = metadata.annotations?.[INDEX] ?? '';
  return /^\d{1,9}$/.test(text) ? Number(text) : -1;
}

/** Reports whether a Pod of an indexed Job has none of its indexes, for example after the Job was scaled down. */
export const hasNoIndex = ({ spec }: Job, pod: Pod): boolean =>
  spec.completionMode === 'Indexed' && (indexOf(pod) < 0 || indexOf(pod) >= (spec.completions ?? 0));

/** Returns the indexes that a status names: `1,3-5`. */
export function readIndexes(text: string): Set<number> {
  const indexes = new Set<number>();
  for (const part of text.split(',').filter((one) => one !== '')) {
    const [first = 0, last = first] = part.split('-').map(Number);
    for (let index = first; index <= last; index++) indexes.add(index);
  }
  return indexes;
}

/** Returns the indexes that get no more Pods: they succeeded, or failed too often. */
export const settledIndexes = ({ completedIndexes = '', failedIndexes = '' }: JobStatus): Set<number> =>
  readIndexes(`${completedIndexes},${failedIndexes}`);

/** Returns the number of indexes in an index list. */
export const countIndexes = (text: string): number =>
  text
    .split(',')
    .filter((part) => part !== '')
    .reduce((sum, part) => {
      const [first = 0, last = first] = part.split('-').map(Number);
      return sum + last - first + 1;
    }, 0);

/** Returns the index list with further indexes added, and without those that the Job no longer has. */
export function addIndexes({ spec: { completions = 0 } }: Job, text: string, more: ReadonlySet<number>): string {
  const all = [...readIndexes(text), ...more].filter((index) => index >= 0 && index < completions);
  const sorted = [...new Set(all)].sort((a, b) => a - b);
  const parts: [first: number, last: number][] = [];
  for (const index of sorted) {
    const part = parts.at(-1);
    if (part !== undefined && part[1] === index - 1) part[1] = index;
    else parts.push([index, index]);
  }
  return parts
    .map(([first, last]) =>
      first === last ? String(first) : last === first + 1 ? `${first},${last}` : `${first}-${last}`,
    )
    .join(',');
}
