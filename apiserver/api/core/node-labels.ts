const DEPRECATED: Readonly<Record<string, string>> = {
  'beta.kubernetes.io/arch': 'deprecated since v1.14; use "kubernetes.io/arch" instead',
  'beta.kubernetes.io/os': 'deprecated since v1.14; use "kubernetes.io/os" instead',
  'failure-domain.beta.kubernetes.io/region': 'deprecated since v1.17; use "topology.kubernetes.io/region" instead',
  'failure-domain.beta.kubernetes.io/zone': 'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
  'beta.kubernetes.io/instance-type': 'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead',
  'app.kubernetes.io/created-by': 'deprecated since v1.9',
  'scheduler.alpha.kubernetes.io/preferAvoidPods': 'deprecated since v1.22; use Taints and Tolerations instead',
  'node-role.kubernetes.io/master': 'use "node-role.kubernetes.io/control-plane" instead',
};

/**
 * Returns the deprecation message for a node label, or undefined if it is not deprecated. Source: Kubernetes
 * api/node/util.go.
 */
export const deprecatedNodeLabel = (label: string): string | undefined =>
  Object.hasOwn(DEPRECATED, label) ? DEPRECATED[label] : undefined;

const TOPOLOGY: readonly string[] = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region'];

/**
 * Returns the topology labels of a node, which are copied to its Pods. Source: plugin/pkg/admission/podtopologylabels.
 */
export const topologyOf = (labels: Readonly<Record<string, string>> = {}): readonly [string, string][] =>
  Object.entries(labels).filter(([label]) => TOPOLOGY.includes(label));
