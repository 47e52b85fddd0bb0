import type { Node, NodeCondition, Taint } from '../../../apiserver/api/core/node.ts';

export const NOT_READY = 'node.kubernetes.io/not-ready';
export const UNREACHABLE = 'node.kubernetes.io/unreachable';

export const readyCondition = ({ status }: Node): NodeCondition | undefined =>
  status.conditions?.find(({ type }) => type === 'Ready');

export const isNodeReady = (node: Node): boolean => readyCondition(node)?.status === 'True';

/** Reports whether a taint evicts Pods because their node is not ready or unreachable. */
export const isEvictionTaint = ({ key, effect }: Taint): boolean =>
  effect === 'NoExecute' && (key === NOT_READY || key === UNREACHABLE);

/** Returns the key of the eviction taint that matches the Ready condition, or undefined if none does. */
export function evictionKey(node: Node): string | undefined {
  const status = readyCondition(node)?.status;
  if (status === 'False') return NOT_READY;
  return status === 'Unknown' ? UNREACHABLE : undefined;
}

/** Replaces the taints of a node that is being updated. */
export function setTaints({ spec }: Node, taints: Taint[]): void {
  if (taints.length > 0) spec.taints = taints;
  else delete spec.taints;
}
