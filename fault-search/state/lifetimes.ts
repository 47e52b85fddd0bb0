import { type Finding, warningIf } from '../finding.ts';
import { ETCD_KEY, titleOf } from './entry.ts';
import type { Groups } from './normalize.ts';
import { isReplaceable } from './severity.ts';

/** Two states of one run. */
export interface Interval {
  readonly from: Groups;
  readonly to: Groups;
}

/** Reports the objects that a run has replaced although each baseline run keeps them, and the reverse. */
export function compareLifetimes(usual: readonly Interval[], actual: Interval): readonly Finding[] {
  return [...actual.from].flatMap(([id, [first]]): Finding | [] => {
    if (first === undefined || first.entry.lease !== 0n || ![actual, ...usual].every(({ to }) => to.has(id))) return [];
    const [subject, count] = [titleOf(first), survivors(actual, id)];
    if (usual.every((interval) => interval.from.has(id) && survivors(interval, id) < count))
      return { kind: 'kept', subject, text: `${subject} was not replaced, as it is without faults`, isWarning: true };
    if (usual.some((interval) => survivors(interval, id) <= count)) return [];
    const text = `${subject} was deleted and created again`;
    return warningIf(first.kind === ETCD_KEY || isReplaceable(first), { kind: 'deleted', subject, text });
  });
}

function survivors({ from, to }: Interval, id: string): number {
  const created = new Set(from.get(id)?.map(({ entry }) => entry.createRevision));
  return (to.get(id) ?? []).filter(({ entry }) => created.has(entry.createRevision)).length;
}
