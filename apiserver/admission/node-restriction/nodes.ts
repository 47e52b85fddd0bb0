import type { Node } from '../../api/core/node.ts';
import { same } from '../../api/meta/rules.ts';
import type { NodeWrite } from './node-write.ts';

/** Restricts a kubelet to its own Node, and to the fields that do not attract other Pods to it. */
export function restrictNode({ node, request }: NodeWrite): string | undefined {
  const { operation, name } = request;
  const who = `node ${JSON.stringify(node)}`;
  if (name !== node) return `${who} is not allowed to modify node ${JSON.stringify(name)}`;
  if (operation === 'DELETE') return undefined;
  const now = request.object as Node;
  const before = request.oldObject as Node | undefined;
  const { configSource } = now.spec;
  const labels = changedLabels(now, before).filter((label) => !mayLabel(label));
  if (before === undefined) {
    if (configSource !== undefined) return `${who} is not allowed to create pods with a non-nil configSource`;
    return labels.length === 0 ? undefined : `${who} is not allowed to set the following labels: ${labels.join(', ')}`;
  }
  if (configSource !== undefined && !same(configSource, before.spec.configSource))
    return `${who} is not allowed to update configSource to a new non-nil configSource`;
  if (!same(now.spec.taints, before.spec.taints)) return `${who} is not allowed to modify taints`;
  if (!same(now.metadata.ownerReferences, before.metadata.ownerReferences))
    return `${who} is not allowed to modify ownerReferences`;
  return labels.length === 0 ? undefined : `is not allowed to modify labels: ${labels.join(', ')}`;
}

function changedLabels(object: Node, old: Node | undefined): readonly string[] {
  const now = object.metadata.labels ?? {};
  const before = old?.metadata.labels ?? {};
  return [...new Set([...Object.keys(now), ...Object.keys(before)])].filter((key) => now[key] !== before[key]).sort();
}

const KUBELET_LABELS: ReadonlySet<string> = new Set([
  ...[
    'kubernetes.io/hostname',
    'kubernetes.io/os',
    'kubernetes.io/arch',
    'beta.kubernetes.io/os',
    'beta.kubernetes.io/arch',
  ],
  ...['topology.kubernetes.io/zone', 'topology.kubernetes.io/region', 'node.kubernetes.io/instance-type'],
  ...[
    'failure-domain.beta.kubernetes.io/zone',
    'failure-domain.beta.kubernetes.io/region',
    'beta.kubernetes.io/instance-type',
  ],
]);

/** Labels in Kubernetes' own domains steer Pods to nodes, so a kubelet may set only those that describe its machine. */
export function mayLabel(label: string): boolean {
  const slash = label.indexOf('/');
  const isIn = (domain: string): boolean => `.${label.slice(0, Math.max(slash, 0))}`.endsWith(`.${domain}`);
  if (isIn('node-restriction.kubernetes.io')) return false;
  if (!isIn('kubernetes.io') && !isIn('k8s.io')) return true;
  return KUBELET_LABELS.has(label) || isIn('kubelet.kubernetes.io') || isIn('node.kubernetes.io');
}
