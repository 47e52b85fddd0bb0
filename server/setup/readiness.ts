import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';

/** Returns what a node still lacks, or undefined if it and the Pods that it cannot work without are ready. */
export function findAwaited(node: Node, pods: readonly Pod[]): string | undefined {
  const pod = pods.find((each) => isCritical(each) && !isReady(each));
  if (pod !== undefined) {
    const { initContainerStatuses = [], containerStatuses = [] } = pod.status;
    const reason = [...initContainerStatuses, ...containerStatuses]
      .map(({ state }) => state?.waiting?.reason)
      .find(Boolean);
    const isFailing = /Err|BackOff|Invalid/.test(reason ?? '');
    return `the Pod ${pod.metadata.namespace}/${pod.metadata.name}${isFailing ? ` (${reason})` : ''}`;
  }
  const ready = readyCondition(node.status);
  if (ready?.status === 'True') return undefined;
  return /NetworkPluginNotReady/.test(JSON.stringify(ready))
    ? NETWORK
    : `the kubelet (${ready?.message ?? 'no status'})`;
}

/** The result of `findAwaited` while a node has no Pod network. */
export const NETWORK = 'the network plugin';

/** Reports whether a Pod may be that of a network plugin. */
export const mayBePlugin = ({ spec, metadata }: Pod): boolean =>
  spec.hostNetwork === true && metadata.labels?.['k8s-app'] !== 'kube-proxy';

export const isReady = ({ status }: Node | Pod): boolean => readyCondition(status)?.status === 'True';

const isCritical = ({ spec, metadata }: Pod): boolean =>
  spec.priorityClassName === 'system-node-critical' && metadata.deletionTimestamp === undefined;

const readyCondition = ({ conditions = [] }: Node['status'] | Pod['status']) =>
  conditions.find(({ type }) => type === 'Ready');
