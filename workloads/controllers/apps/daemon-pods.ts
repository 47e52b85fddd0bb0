import { type DaemonSet, daemonSet } from '../../../apiserver/api/apps/daemon-set.ts';
import type { Node } from '../../../apiserver/api/core/node.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { PodSpec } from '../../../apiserver/api/core/pod-spec/pod-spec.ts';
import type { Toleration } from '../../../apiserver/api/core/pod-spec/scheduling.ts';
import type { New } from '../../../apiserver/controller-api/record.ts';
import { memoize } from '../../lookups.ts';
import { untolerated, wantsNode } from '../../scheduler/node-match.ts';
import { podOf } from '../core/pod-control.ts';
import { REVISION_HASH } from './revision-history.ts';

/**
 * Pods of a DaemonSet: bound to one node by name, and tolerant of its conditions. Source: pkg/controller/daemon/util.
 */

const GENERATION = 'deprecated.daemonset.template.generation';
const GENERATION_LABEL = 'pod-template-generation';

const stands = (condition: string, effect: string): Toleration => ({
  key: `node.kubernetes.io/${condition}`,
  operator: 'Exists',
  effect,
});
const TOLERATIONS: readonly Toleration[] = [
  stands('not-ready', 'NoExecute'),
  stands('unreachable', 'NoExecute'),
  stands('disk-pressure', 'NoSchedule'),
  stands('memory-pressure', 'NoSchedule'),
  stands('pid-pressure', 'NoSchedule'),
  stands('unschedulable', 'NoSchedule'),
];

/** Adds the tolerations of every daemon. They replace the template's own, so that those have no time limit. */
const tolerationsOf = memoize(({ tolerations = [], hostNetwork }: PodSpec): Toleration[] => {
  const own = hostNetwork === true ? [...TOLERATIONS, stands('network-unavailable', 'NoSchedule')] : TOLERATIONS;
  const isSame = (a: Toleration, b: Toleration): boolean =>
    a.key === b.key && a.effect === b.effect && a.operator === b.operator;
  const replaced = tolerations.map((one) => own.find((other) => isSame(one, other)) ?? one);
  return [...replaced, ...own.filter((one) => !replaced.includes(one))];
});

/** Reports whether a node is to have a Pod. */
export const mayRunOn = (set: DaemonSet, node: Node): boolean => fits(set, node, ['NoSchedule', 'NoExecute']);

/** Reports whether an existing Pod may stay on a node. A NoSchedule taint does not evict it. */
export const mayStayOn = (set: DaemonSet, node: Node): boolean => fits(set, node, ['NoExecute']);

function fits(set: DaemonSet, node: Node, effects: readonly string[]): boolean {
  const { spec } = set.spec.template;
  if ((spec.nodeName && spec.nodeName !== node.metadata.name) || !wantsNode(spec, node)) return false;
  if (node.spec.taints === undefined) return true;
  return untolerated({ ...spec, tolerations: tolerationsOf(spec) }, node, effects) === undefined;
}

/**
 * Reports whether a Pod has the current template. Its generation counts too, because another controller may have
 * recorded the same template under a second hash. Source: IsPodUpdated.
 */
export function isUpdated(set: DaemonSet, { metadata: { labels = {} } }: Pod, hash: string): boolean {
  const generation = set.metadata.annotations?.[GENERATION];
  return labels[REVISION_HASH] === hash || (generation !== undefined && labels[GENERATION_LABEL] === generation);
}

export function daemonPod(set: DaemonSet, { node, hash }: { readonly node: Node; readonly hash: string }): New<Pod> {
  const { template } = set.spec;
  const generation = set.metadata.annotations?.[GENERATION];
  const labels = {
    ...template.metadata.labels,
    [REVISION_HASH]: hash,
    ...(generation === undefined ? {} : { [GENERATION_LABEL]: generation }),
  };
  const pod = podOf(daemonSet, set, { ...template, metadata: { ...template.metadata, labels } });
  const matchFields = [{ key: 'metadata.name', operator: 'In', values: [node.metadata.name ?? ''] }];
  const { affinity = {} } = template.spec;
  const required = { nodeSelectorTerms: [{ matchFields }] };
  const nodeAffinity = { ...affinity.nodeAffinity, requiredDuringSchedulingIgnoredDuringExecution: required };
  return {
    ...pod,
    spec: { ...pod.spec, affinity: { ...affinity, nodeAffinity }, tolerations: tolerationsOf(template.spec) },
  };
}

/** Returns the node that a Pod is on or is meant for. */
export function homeOf({ spec }: Pod): string | undefined {
  if (spec.nodeName) return spec.nodeName;
  const terms = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  return terms?.[0]?.matchFields?.find(({ key }) => key === 'metadata.name')?.values?.[0];
}

/** Pods by the name of the node that they are for. */
export function byHomeOf(pods: readonly Pod[]): ReadonlyMap<string | undefined, readonly Pod[]> {
  const byHome = new Map<string | undefined, Pod[]>();
  for (const pod of pods) {
    const home = homeOf(pod);
    const own = byHome.get(home);
    if (own === undefined) byHome.set(home, [pod]);
    else own.push(pod);
  }
  return byHome;
}
