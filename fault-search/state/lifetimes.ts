import type { Finding } from '../finding.ts';
import { type Entry, ETCD_KEY, titleOf } from './entry.ts';
import type { Groups } from './normalize.ts';

/** Two states of one run. */
export interface Interval {
  readonly from: Groups;
  readonly to: Groups;
}

const REPLACEABLE = new Set(['Pod', 'ReplicaSet', 'Job', 'Endpoints', 'EndpointSlice', ETCD_KEY]);

/** Reports whether nothing is lost if an entry is deleted and created again, as in a rollout. */
export const isReplaceable = ({ kind }: Pick<Entry, 'kind'>): boolean => REPLACEABLE.has(kind);

/** Reports the objects that a run has replaced, although they last through the same steps of each undisturbed run. */
export function findReplaced(usual: readonly Interval[], actual: Interval): readonly Finding[] {
  return [...actual.from].flatMap(([id, [first]]): Finding[] => {
    if (first === undefined || isReplaceable(first) || !actual.to.has(id)) return [];
    if (usual.some((interval) => survivors(interval, id) <= survivors(actual, id))) return [];
    const subject = titleOf(first);
    return [{ kind: 'deleted', subject, text: `${subject} was deleted and created again` }];
  });
}

function survivors({ from, to }: Interval, id: string): number {
  const created = new Set(from.get(id)?.map(({ entry }) => entry.createRevision));
  return (to.get(id) ?? []).filter(({ entry }) => created.has(entry.createRevision)).length;
}
