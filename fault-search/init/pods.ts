import { type Entry, objectsAt, type Snapshot, textAt, titleOf, valueAt } from '../state/entry.ts';

/** Reports whether a Pod has not started. */
export const isStuck = ({ kind, body }: Entry): boolean =>
  kind === 'Pod' && textAt(body, 'status', 'phase') === 'Pending';

const lacksPods = ({ group, kind, body }: Entry): boolean =>
  group === 'apps' &&
  kind !== 'Deployment' &&
  Number(valueAt(body, 'spec', 'replicas')) > 0 &&
  !valueAt(body, 'status', 'replicas');

/** Names a Pod that does not start, or a workload whose Pods cannot be created, with the cluster's reason. */
export function describeStuckPod(objects: Snapshot): string | undefined {
  const stuck = objects.find(isStuck) ?? objects.find(lacksPods);
  if (stuck === undefined) return undefined;
  const { body } = stuck;
  const events = objects
    .map((one) => one.body)
    .filter((one) => one['type'] === 'Warning' && textAt(one, 'involvedObject', 'name') === stuck.name);
  const reasons = [
    ...objectsAt(body, 'status', 'conditions').filter(({ type }) => type === 'PodScheduled'),
    ...['initContainerStatuses', 'containerStatuses']
      .flatMap((field) => objectsAt(body, 'status', field))
      .map((one) => valueAt(one, 'state', 'waiting')),
    events.at(-1),
    ...objectsAt(body, 'status', 'conditions'),
  ];
  return `${titleOf(stuck)}: ${reasons.map((one) => textAt(one, 'message')).find(Boolean) ?? 'pending'}`;
}
