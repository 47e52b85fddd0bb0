import { replicaSet } from '../../apiserver/api/apps/replica-set.ts';
import { statefulSet } from '../../apiserver/api/apps/stateful-set.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { TopologySpreadConstraint } from '../../apiserver/api/core/pod-spec/scheduling.ts';
import { replicationController } from '../../apiserver/api/core/replication-controller.ts';
import { type Service, service as serviceShape } from '../../apiserver/api/core/service.ts';
import { hasLabels } from '../../apiserver/api/meta/label-selector.ts';
import type { Stored } from '../../apiserver/controller-api/informer.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import type { LabelSelector } from '../../apiserver/scheme/meta-v1.ts';
import type { Shape } from '../../apiserver/scheme/shapes.ts';
import { isEmpty } from './topology.ts';

type Constraints = readonly TopologySpreadConstraint[];

/** The kinds that `configuredConstraints` reads besides Services. */
export const SPREAD_OWNERS: readonly Shape<Stored>[] = [replicaSet, statefulSet, replicationController];

/** Returns a Pod's own constraints, or else the defaults, for the Pods that its Services and its controller all select. */
export function configuredConstraints(pod: Pod, defaults: Constraints, tools: Tools): Constraints {
  const own = pod.spec.topologySpreadConstraints ?? [];
  if (own.length > 0) return own;
  return withSelector(defaults, pod, {
    services: tools.list(serviceShape, pod.metadata.namespace),
    owner: ownerSelectorOf(pod, tools),
  });
}

/** Gives default constraints the combined selector. Returns none if that is empty. */
export function withSelector(
  defaults: Constraints,
  { metadata }: Pod,
  { services, owner }: { readonly services: readonly Service[]; readonly owner?: LabelSelector | null | undefined },
): Constraints {
  const labels = services.flatMap(({ spec: { selector = {} } }) =>
    hasLabels(metadata.labels, selector) ? Object.entries(selector) : [],
  );
  const labelSelector = { ...owner, matchLabels: { ...Object.fromEntries(labels), ...owner?.matchLabels } };
  return isEmpty(labelSelector) ? [] : defaults.map((constraint) => ({ ...constraint, labelSelector }));
}

function ownerSelectorOf({ metadata }: Pod, tools: Tools): LabelSelector | null | undefined {
  const { namespace = '', ownerReferences } = metadata;
  const { apiVersion, kind, name = '' } = ownerReferences?.find(({ controller }) => controller) ?? {};
  const type = `${apiVersion} ${kind}`;
  if (type === 'apps/v1 ReplicaSet') return tools.get(replicaSet, namespace, name)?.spec.selector;
  if (type === 'apps/v1 StatefulSet') return tools.get(statefulSet, namespace, name)?.spec.selector;
  if (type !== 'v1 ReplicationController') return undefined;
  return { matchLabels: tools.get(replicationController, namespace, name)?.spec.selector };
}
