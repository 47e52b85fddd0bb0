import type { Node, NodeCondition } from '../../apiserver/api/core/node.ts';

const MASTER_TAINT = 'node-role.kubernetes.io/control-plane';
const CLOUD_TAINT = 'node.cloudprovider.kubernetes.io/uninitialized';

/** The parts of a Node that show its health. */
export interface NodeState {
  readonly name: string;
  /** The kubelet of a `silent` node has stopped reporting, and that of an `unused` one has never reported. */
  readonly health: 'ready' | 'silent' | 'unused' | 'no-network' | 'failing';
  /** The message of the condition Ready. */
  readonly detail: string;
  readonly isCordoned: boolean;
  readonly isSimulated: boolean;
  readonly isLinux: boolean;
  /** The keys of the taints that keep ordinary Pods away. */
  readonly taints: readonly string[];
  /** An address that Flannel uses although the node has another one of that family. */
  readonly strayAddress: string | undefined;
  readonly usesVxlan: boolean;
}

/** Summarizes a Node. */
export function nodeStateOf({ metadata, spec, status }: Node): NodeState {
  const { name = '', annotations = {}, labels = {} } = metadata;
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  const own = (status.addresses ?? []).filter(({ type }) => type === 'InternalIP').map(({ address }) => address);
  const used = annotations[`flannel.alpha.coreos.com/public-ip${own[0]?.includes(':') ? 'v6' : ''}`];
  return {
    name,
    health: healthOf(ready),
    detail: ready?.message ?? '',
    isCordoned: spec.unschedulable === true,
    isSimulated: status.nodeInfo?.kubeletVersion?.endsWith('+keelson') === true,
    isLinux: (labels['kubernetes.io/os'] ?? 'linux') === 'linux',
    taints: (spec.taints ?? []).filter(({ effect }) => effect !== 'PreferNoSchedule').map(({ key }) => key),
    strayAddress: used && own.length > 0 && !own.includes(used) ? used : undefined,
    usesVxlan: annotations['flannel.alpha.coreos.com/backend-type'] === 'vxlan',
  };
}

function healthOf(ready: NodeCondition | undefined): NodeState['health'] {
  if (ready === undefined || ready.reason === 'NodeStatusNeverUpdated') return 'unused';
  if (ready.status === 'True') return 'ready';
  if (ready.status === 'Unknown') return 'silent';
  return ready.message?.includes('NetworkPluginNotReady') ? 'no-network' : 'failing';
}

/** Reports whether a node can get a new Pod of the cluster's DNS. */
export const acceptsAddons = ({ health, isCordoned, taints }: NodeState): boolean =>
  health === 'ready' && !isCordoned && !taints.includes(CLOUD_TAINT);

/** Returns a note with its remedy if nodes are ready, but none of them accepts a Pod without tolerations. */
export function describeUnschedulable(nodes: readonly NodeState[]): string | undefined {
  const ready = nodes.filter(({ health }) => health === 'ready');
  if (ready.length === 0 || ready.some(({ isCordoned, taints }) => !isCordoned && taints.length === 0))
    return undefined;
  const note = 'no node accepts ordinary Pods';
  if (ready.every(({ taints }) => taints.includes(CLOUD_TAINT)))
    return `${note} until a cloud-controller-manager initializes the nodes; install that of your provider`;
  if (nodes.every(({ taints }) => taints.includes(MASTER_TAINT)))
    return `${note}, because all are masters; add a worker node, or on each master, run sudo keelson setup master --schedulable`;
  return `${note}, because all are tainted, cordoned or down; see kubectl describe nodes`;
}
