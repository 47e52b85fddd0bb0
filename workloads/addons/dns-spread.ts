import { type Node, node } from '../../apiserver/api/core/node.ts';
import { type Pod, pod } from '../../apiserver/api/core/pod.ts';
import { type ControllerRecord, defineController } from '../../apiserver/controller-api/record.ts';
import { ALL, relatedByName, together } from '../../apiserver/controller-api/watches.ts';
import { isNodeReady } from '../controllers/core/node-state.ts';
import { isActive, isReady } from '../controllers/core/pod-state.ts';
import { untolerated, wantsNode } from '../scheduler/node-match.ts';
import { NAMESPACE } from './addon.ts';

/** The pause before another attempt among the same number of nodes, since the others may be full. */
const RETRY_MS = 3_600_000;

/**
 * Deletes one Pod of the cluster's DNS if all share a node although they ask not to. Anti-affinity counts only when a
 * Pod is scheduled, which is as soon as the first node is ready. A required one would leave a Pod pending on a cluster
 * of one node, and block its rollouts. This also covers kubeadm's CoreDNS in an adopted cluster.
 */
export function dnsSpreadController(): ControllerRecord {
  let last: { readonly choices: number; readonly atMs: number } | undefined;
  return defineController({
    name: 'dns-spread',
    gatherMs: 1_000,
    watches: [relatedByName(pod, ({ labels }) => (isDns(labels) ? [ALL] : [])), together(node)],
    async reconcile(_, tools) {
      const pods = tools.list(pod, NAMESPACE).filter((one) => isDns(one.metadata.labels) && isActive(one));
      const [, moved] = pods;
      if (moved === undefined || !pods.every(isReady) || !pods.every(isMovable)) return;
      if (pods.some(({ spec }) => spec.nodeName !== moved.spec.nodeName)) {
        last = undefined;
        return;
      }
      const choices = tools.list(node).filter((one) => canMove(moved, one)).length;
      if (choices === 0) return;
      const atMs = tools.clock.nowMs();
      if (last !== undefined && choices <= last.choices && atMs < last.atMs + RETRY_MS)
        return tools.again(last.atMs + RETRY_MS - atMs);
      await tools.remove(pod, moved);
      last = { choices, atMs };
      const message = `Deleted, because all Pods of the cluster's DNS ran on the node ${moved.spec.nodeName}`;
      tools.event(moved, { type: 'Normal', reason: 'Spreading', message });
    },
  });
}

const isDns = (labels: Readonly<Record<string, string>> | undefined): boolean => labels?.['k8s-app'] === 'kube-dns';

const isMovable = ({ metadata, spec }: Pod): boolean =>
  spec.affinity?.podAntiAffinity !== undefined &&
  (metadata.ownerReferences ?? []).some(({ kind }) => kind === 'ReplicaSet');

const canMove = ({ spec }: Pod, to: Node): boolean =>
  to.metadata.name !== spec.nodeName &&
  isNodeReady(to) &&
  !to.spec.unschedulable &&
  wantsNode(spec, to) &&
  untolerated(spec, to, ['NoSchedule', 'NoExecute']) === undefined;
