import { configMap } from '../../apiserver/api/core/config-map.ts';
import { node } from '../../apiserver/api/core/node.ts';
import { type Pod, pod } from '../../apiserver/api/core/pod.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import { isNodeReady, readyCondition } from '../controllers/core/node-state.ts';
import { isReady } from '../controllers/core/pod-state.ts';
import { type Inputs, NAMESPACE } from './addon.ts';

/** Longer than it takes to notice that a node has failed, whose Pods keep their last status. */
const UNREACHABLE_MS = 120_000;

/**
 * Returns the `balancer` of the kubelets as HOST:PORT, or '' if kube-proxy must use the masters. The cluster records only
 * the address for the latest token, and older nodes may lack that balancer. It is therefore `rejected` as soon as one
 * working node cannot connect to it, unless it is `proven`: it has worked on all nodes.
 * `sharedHosts` are the hosts that can be a balancer, besides loopback addresses.
 */
export function chooseBalancer(
  tools: Tools,
  { applied, sharedHosts }: { readonly applied: Inputs; readonly sharedHosts: readonly string[] },
): Record<'balancer' | 'rejected' | 'proven', string> {
  const { balancer: used = '', rejected = '', proven = '' } = applied;
  const published = publishedBalancer(tools, sharedHosts);
  if (published === proven) return { balancer: proven, rejected: '', proven };
  // A later token with a master's own address does not remove the nodes' balancers, but its nodes may have none.
  const balancer = published ?? used;
  if (balancer === '' || balancer === rejected) return { balancer: '', rejected, proven: '' };
  const pods = tools.list(pod, NAMESPACE).filter((one) => probedBy(one) === balancer);
  const stuck = pods.find((one) => isStuck(tools, one));
  const worksOnAll = pods.filter(isReady).length >= Math.max(1, tools.list(node).length);
  if (stuck === undefined) return { balancer, rejected: '', proven: worksOnAll ? balancer : '' };
  const message = `The node ${stuck.spec.nodeName} cannot connect to ${balancer}, so kube-proxy uses the masters' addresses on all nodes. To try again, delete the ConfigMap keelson-addon-kube-proxy`;
  tools.event(stuck, { type: 'Warning', reason: 'BalancerUnreachable', message });
  return { balancer: '', rejected: balancer, proven: '' };
}

function publishedBalancer(tools: Tools, sharedHosts: readonly string[]): string | undefined {
  const kubeconfig = tools.get(configMap, 'kube-public', 'cluster-info')?.data?.['kubeconfig'] ?? '';
  const [, v6, other, port = '443'] =
    /\bserver"?: *["']?https:\/\/(?:\[([\da-f:]+)\]|([\w.-]+))(?::(\d+))?/.exec(kubeconfig) ?? [];
  const host = v6 ?? other ?? '';
  return ['127.0.0.1', '::1', 'localhost', ...sharedHosts].includes(host) ? `${host}:${port}` : undefined;
}

function probedBy({ metadata, spec }: Pod): string | undefined {
  if (metadata.labels?.['k8s-app'] !== 'kube-proxy' || metadata.deletionTimestamp) return undefined;
  const socket = spec.containers?.find(({ name }) => name === 'kube-proxy')?.startupProbe?.tcpSocket;
  return socket && `${socket.host}:${socket.port}`;
}

/** Reports whether the Pod's startup probe keeps failing on a ready node. Schedules another call while it may. */
function isStuck(tools: Tools, pod: Pod): boolean {
  const { spec, status } = pod;
  const container = status.containerStatuses?.find(({ name }) => name === 'kube-proxy');
  const since = container?.state?.running?.startedAt;
  if (container?.started !== false || !since) return false;
  const host = tools.get(node, '', spec.nodeName ?? '');
  if (host === undefined || !isNodeReady(host)) return false;
  // A node that has just returned has not yet reported its Pods.
  const readySince = readyCondition(host)?.lastTransitionTime ?? since;
  const leftMs = UNREACHABLE_MS - Math.min(tools.ageMs(pod, since), tools.ageMs(host, readySince));
  if (leftMs > 0) tools.again(leftMs);
  return leftMs <= 0;
}
