import type { Job, JobStatus } from '../../../apiserver/api/batch/job.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { IndexSet } from './index-set.ts';

/** The annotation and label with a Pod's number in an indexed Job. */
export const INDEX = 'batch.kubernetes.io/job-completion-index';

/** Returns a Pod's completion index, or -1 if it has none. */
export function indexOf({ metadata }: Pod): number {
  const text = metadata.annotations?.[INDEX] ?? '';
  return /^\d{1,10}$/.test(text) ? Number(text) : -1;
}

/** Reports whether a Pod of an indexed Job has none of its indexes, for example after the Job was scaled down. */
export const hasNoIndex = ({ spec }: Job, pod: Pod): boolean =>
  spec.completionMode === 'Indexed' && (indexOf(pod) < 0 || indexOf(pod) >= (spec.completions ?? 0));

/** Returns the indexes that get no more Pods: they succeeded, or failed too often. */
export const settledIndexes = ({ completedIndexes = '', failedIndexes = '' }: JobStatus): IndexSet =>
  IndexSet.parse(`${completedIndexes},${failedIndexes}`);

/** Returns the number of indexes in an index list. */
export const countIndexes = (text: string): number => IndexSet.parse(text).size;

/** Returns the index list with further indexes added, and without those that the Job no longer has. */
export const addIndexes = ({ spec: { completions = 0 } }: Job, text: string, more: ReadonlySet<number>): string =>
  IndexSet.parse(text).with(more).below(completions).toString();
