import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import { dataBytes, ownData } from '../../base/own-text.ts';
import { SHORT_LIST } from '../lookups.ts';
import { portsOf } from '../scheduler/cluster-view.ts';
import { clash } from '../scheduler/filters.ts';
import { untolerated, wantsNode } from '../scheduler/node-match.ts';
import { type Amounts, amountOf, requestsOf } from '../scheduler/requests.ts';
import { NODE_LIMITS } from './limits.ts';

/** The reason why a node does not run a Pod or a new size of it. */
export interface Rejection {
  readonly reason: string;
  readonly message: string;
}

interface Allocation {
  readonly requests: Amounts;
  readonly ports: readonly string[];
}

/** The resources and host ports of the Pods that one node has accepted and that have not ended. */
export class Allocations {
  readonly #byPod = new Map<string, Allocation>();

  has({ metadata }: Pod): boolean {
    return this.#byPod.has(metadata.uid ?? '');
  }

  /** Records a Pod with the resources in its spec. */
  set(pod: Pod): void {
    this.#byPod.set(pod.metadata.uid ?? '', allocationOf(pod));
  }

  /** Removes a Pod, and reports whether it was recorded. */
  release({ metadata }: Pod): boolean {
    return this.#byPod.delete(metadata.uid ?? '');
  }

  /** Returns the reason why a kubelet would reject a new Pod. Source: pkg/kubelet/lifecycle/predicate.go. */
  rejectionOf(pod: Pod, node: Node): Rejection | undefined {
    const { metadata, spec } = pod;
    const os = node.status.nodeInfo.operatingSystem || 'linux';
    if ((metadata.labels?.['kubernetes.io/os'] ?? os) !== os) return WRONG_OS_LABEL;
    if ((spec.os?.name ?? os) !== os) return WRONG_OS;
    const shortage = this.shortageOf(pod, node);
    if (shortage !== undefined) return shortage;
    if (!wantsNode(spec, node)) return failed('NodeAffinity', "node(s) didn't match Pod's node affinity/selector");
    const ports = portsOf(pod);
    if (ports.length > 0 && this.#others(pod).some((other) => clash(ports, other.ports)))
      return failed('NodePorts', "node(s) didn't have free ports for the requested pod ports");
    if (untolerated(spec, node, ['NoExecute']) !== undefined)
      return failed('TaintToleration', "node(s) had taints that the pod didn't tolerate");
    return undefined;
  }

  /** Returns the first resource that is too scarce for a Pod's spec beside the other Pods. */
  shortageOf(pod: Pod, { status: { allocatable = {} } }: Node): Rejection | undefined {
    const others = this.#others(pod);
    const requests = requestsOf(pod.spec);
    const claimed = new Set(pod.status.extendedResourceClaimStatus?.requestMappings?.map((one) => one.resourceName));
    for (const name of new Set(['pods', 'cpu', 'memory', 'ephemeral-storage', ...requests.keys()])) {
      const requested = name === 'pods' ? 1000 : (requests.get(name) ?? 0);
      // An extended resource that the node does not advertise may be managed by the cluster.
      if (requested === 0 || (allocatable[name] === undefined && name.includes('/'))) continue;
      if (claimed.has(name)) continue;
      const used = others.reduce((sum, one) => sum + (name === 'pods' ? 1000 : (one.requests.get(name) ?? 0)), 0);
      const capacity = amountOf(allocatable[name] ?? '0');
      if (requested + used <= capacity) continue;
      const shown = (amount: number): number => Math.ceil(name === 'cpu' ? amount : amount / 1000);
      const amounts = `requested: ${shown(requested)}, used: ${shown(used)}, capacity: ${shown(capacity)}`;
      return { reason: `OutOf${name}`, message: `Node didn't have enough resource: ${name}, ${amounts}` };
    }
    return undefined;
  }

  #others({ metadata }: Pod): readonly Allocation[] {
    const others: Allocation[] = [];
    for (const [uid, allocation] of this.#byPod) if (uid !== metadata.uid) others.push(allocation);
    return others;
  }
}

const WRONG_OS_LABEL: Rejection = {
  reason: 'PodOSSelectorNodeLabelDoesNotMatch',
  message: "Failed to admit pod as the `kubernetes.io/os` label doesn't match node label",
};
const WRONG_OS: Rejection = {
  reason: 'PodOSNotSupported',
  message: "Failed to admit pod as the OS field doesn't match node OS",
};

const failed = (reason: string, why: string): Rejection => ({ reason, message: `Predicate ${reason} failed: ${why}` });

/** The replicas of a workload share one record. */
const shared = new BoundedMap<Allocation>(NODE_LIMITS.sharedRequestsBytes);

function allocationOf(pod: Pod): Allocation {
  const own = { requests: requestsOf(pod.spec), ports: portsOf(pod) };
  if (own.requests.size + own.ports.length > SHORT_LIST) return own;
  const key = `${[...own.requests]} ${own.ports}`;
  return shared.derive(
    key,
    () => ({ ...own, ports: ownData(own.ports) }),
    () => dataBytes([[...own.requests], own.ports]),
  );
}
