import { type Node, node as nodeShape } from '../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../apiserver/api/core/pod.ts';
import { same } from '../../apiserver/api/meta/rules.ts';
import type { Informers } from '../../apiserver/controller-api/informer.ts';
import { hasEnded } from '../controllers/core/pod-state.ts';
import { amountsOf, heldSpecOf, mayBeResized, requestsOf } from './requests.ts';
import { Resources, resourcesOf } from './resources.ts';

export const HOST = 'kubernetes.io/hostname';
export const ZONE = 'topology.kubernetes.io/zone';

/** A Pod that has a node. */
export interface PlacedPod {
  readonly pod: Pod;
  readonly requests: Resources;
  readonly modestRequests: Resources;
  readonly ports: readonly string[];
}

/** A node with its remaining capacity. */
export class NodeInfo {
  readonly name: string;
  /** Undefined if Pods name a node that does not exist. */
  node: Node | undefined;
  // Copies of the node's values that are read for every Pod.
  allocatable = new Resources();
  host: string | undefined;
  zone: string | undefined;
  isCordoned = false;
  taints: Node['spec']['taints'];
  images: Node['status']['images'];
  readonly pods = new Map<string, PlacedPod>();
  used = new Resources();
  /** The resources in use, with default requests for Pods that have none. */
  modestlyUsed = new Resources();
  /** How many Pods of each workload stay here, by the uid of their controlling owner. */
  readonly siblings = new Map<string, number>();
  /**
   * Pods, by UID, that wait for lower-priority Pods to leave this node. Their capacity is reserved against less
   * important Pods.
   */
  readonly nominated = new Map<string, PlacedPod>();

  constructor(name: string) {
    this.name = name;
  }

  describe(node: Node | undefined): void {
    this.node = node;
    this.allocatable = new Resources(amountsOf(node?.status.allocatable));
    this.host = node?.metadata.labels?.[HOST];
    this.zone = node?.metadata.labels?.[ZONE];
    this.isCordoned = node?.spec.unschedulable === true;
    this.taints = node?.spec.taints;
    this.images = node?.status.images;
  }

  add(placed: PlacedPod): void {
    this.pods.set(placed.pod.metadata.uid ?? '', placed);
    this.used.add(placed.requests);
    this.modestlyUsed.add(placed.modestRequests);
    this.#countSibling(placed.pod, 1);
  }

  remove(uid: string): void {
    const placed = this.pods.get(uid);
    if (placed === undefined) return;
    this.pods.delete(uid);
    if (placed.requests.isRounded()) {
      const left = [...this.pods.values()];
      this.used = left.reduce((sum, one) => sum.add(one.requests), new Resources());
      this.modestlyUsed = left.reduce((sum, one) => sum.add(one.modestRequests), new Resources());
    } else {
      this.used.add(placed.requests, -1);
      this.modestlyUsed.add(placed.modestRequests, -1);
    }
    this.#countSibling(placed.pod, -1);
  }

  #countSibling({ metadata }: Pod, sign: 1 | -1): void {
    const owner = ownerOf(metadata);
    if (owner === undefined || metadata.deletionTimestamp) return;
    const count = (this.siblings.get(owner) ?? 0) + sign;
    if (count > 0) this.siblings.set(owner, count);
    else this.siblings.delete(owner);
  }
}

/** Returns the uid of the controlling owner. */
export const ownerOf = ({ ownerReferences }: Pod['metadata']): string | undefined =>
  ownerReferences?.find(({ controller }) => controller === true)?.uid;

/**
 * The nodes and the Pods on them, kept as the caches change.
 * Invariant: a Pod is on the node that its spec names, or on the one that was chosen for it until it is bound.
 */
export class ClusterView {
  readonly nodeInfos = new Map<string, NodeInfo>();
  /** Pods with anti-affinity, which must be checked for every new Pod. */
  readonly repellent = new Map<string, { readonly nodeInfo: NodeInfo; readonly placed: PlacedPod }>();
  /** Pods whose affinity or preferred anti-affinity can change the score of nodes for a new Pod. */
  readonly attractive = new Map<string, { readonly nodeInfo: NodeInfo; readonly placed: PlacedPod }>();
  readonly #places = new Map<string, NodeInfo>();
  /** The nominated node of each waiting Pod, by the Pod's UID. */
  readonly #nominations = new Map<string, NodeInfo>();
  /** The nodes as an array; undefined after one was added or removed. */
  #row: readonly NodeInfo[] | undefined;
  #turn = 0;

  /** The number of Pods that have a node. */
  get placedCount(): number {
    return this.#places.size;
  }

  /** Adds the existing nodes and Pods. */
  load(nodes: readonly Node[], pods: readonly Pod[]): void {
    for (const node of nodes) this.#setNode(node.metadata.name ?? '', node);
    for (const pod of pods) this.#setPod(pod);
  }

  /**
   * Follows the caches, and calls `onChance` when an unschedulable Pod may fit: because capacity `isFreed`, or because
   * its neighbours have changed. Returns a function that stops it.
   */
  follow(caches: Informers, onChance: (change: { readonly isFreed: boolean }) => void): () => void {
    const [nodes, pods] = [caches.of(nodeShape), caches.of(podShape)];
    if (nodes === undefined || pods === undefined) return () => undefined;
    const stops = [
      nodes.listen(({ now, before }) => {
        const name = (now ?? before)?.metadata.name ?? '';
        this.#setNode(name, now);
        // Pods that are to be spread evenly may have waited for a node that is gone.
        if (now === undefined || before === undefined || hasChanged(before, now)) onChance({ isFreed: true });
      }),
      pods.listen(({ now, before }) => {
        if (now !== undefined) this.#setPod(now);
        else if (before !== undefined) {
          this.release(before);
          this.nominate(before, undefined);
        }
        const isFreed = hasLeft(before, now);
        if (isFreed || isNewlyPlaced(before, now) || isOtherNeighbour(before, now)) onChance({ isFreed });
      }),
    ];
    return () => {
      for (const stop of stops) stop();
    };
  }

  /** Yields all nodes, starting after the one where the last search ended. */
  *inTurn(): Iterable<NodeInfo> {
    const row = (this.#row ??= [...this.nodeInfos.values()]);
    for (let seen = 0; seen < row.length; seen++) {
      this.#turn = (this.#turn + 1) % row.length;
      const nodeInfo = row[this.#turn];
      if (nodeInfo !== undefined) yield nodeInfo;
    }
  }

  /** Reserves capacity for this Pod on a node where Pods are being preempted. Undefined clears the nomination. */
  nominate(pod: Pod, nodeName: string | undefined): void {
    const { uid = '' } = pod.metadata;
    const before = this.#nominations.get(uid);
    if (before?.name === nodeName) return;
    before?.nominated.delete(uid);
    this.#nominations.delete(uid);
    const nodeInfo = nodeName === undefined ? undefined : this.nodeInfos.get(nodeName);
    if (nodeInfo === undefined) return;
    nodeInfo.nominated.set(uid, placedOf(pod));
    this.#nominations.set(uid, nodeInfo);
  }

  /** Returns the Pods that wait for their victims to leave. */
  nominees(): readonly Pod[] {
    return [...this.#nominations].flatMap(([uid, nodeInfo]) => nodeInfo.nominated.get(uid)?.pod ?? []);
  }

  /** Puts a Pod on a node. */
  place(pod: Pod, nodeName: string): void {
    this.release(pod);
    const nodeInfo = this.#nodeInfo(nodeName);
    const placed = placedOf(pod);
    const uid = pod.metadata.uid ?? '';
    nodeInfo.add(placed);
    this.#places.set(uid, nodeInfo);
    const { podAffinity, podAntiAffinity } = pod.spec.affinity ?? {};
    if (podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.length)
      this.repellent.set(uid, { nodeInfo, placed });
    if (podAffinity !== undefined || podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution?.length)
      this.attractive.set(uid, { nodeInfo, placed });
  }

  /** Takes a Pod off its node. */
  release({ metadata: { uid = '' } }: Pod): void {
    const nodeInfo = this.#places.get(uid);
    if (nodeInfo === undefined) return;
    nodeInfo.remove(uid);
    this.#places.delete(uid);
    this.repellent.delete(uid);
    this.attractive.delete(uid);
    if (nodeInfo.node === undefined && nodeInfo.pods.size === 0) this.#forget(nodeInfo.name);
  }

  #setPod(pod: Pod): void {
    if (hasEnded(pod)) this.release(pod);
    const isPlaced = Boolean(pod.spec.nodeName) || this.#places.has(pod.metadata.uid ?? '');
    this.nominate(pod, isPlaced || hasEnded(pod) ? undefined : pod.status.nominatedNodeName);
    if (pod.spec.nodeName && !hasEnded(pod)) {
      const nodeInfo = this.#places.get(pod.metadata.uid ?? '');
      const placed = nodeInfo?.pods.get(pod.metadata.uid ?? '')?.pod;
      // Most changes affect only the status, which uses no capacity.
      if (nodeInfo?.name !== pod.spec.nodeName || placed === undefined || !isAlike(placed, pod))
        this.place(pod, pod.spec.nodeName);
    }
  }

  #setNode(name: string, node: Node | undefined): void {
    const nodeInfo = this.#nodeInfo(name);
    nodeInfo.describe(node);
    if (node === undefined && nodeInfo.pods.size === 0) this.#forget(name);
  }

  #forget(name: string): void {
    this.nodeInfos.delete(name);
    this.#row = undefined;
  }

  #nodeInfo(name: string): NodeInfo {
    let nodeInfo = this.nodeInfos.get(name);
    if (nodeInfo === undefined) {
      nodeInfo = new NodeInfo(name);
      this.nodeInfos.set(name, nodeInfo);
      this.#row = undefined;
    }
    return nodeInfo;
  }
}

function placedOf(pod: Pod): PlacedPod {
  const spec = heldSpecOf(pod);
  return {
    pod,
    requests: resourcesOf(requestsOf(spec)),
    modestRequests: resourcesOf(requestsOf(spec, { modest: true })),
    ports: portsOf(pod),
  };
}

/** Reports whether two states of a Pod are the same to the scheduler. */
function isAlike(one: Pod, other: Pod): boolean {
  const [a, b] = [one.metadata, other.metadata];
  if (a.generation !== b.generation || a.deletionTimestamp !== b.deletionTimestamp) return false;
  return same(a.labels, b.labels) && (!mayBeResized(one) || same(heldSpecOf(one), heldSpecOf(other)));
}

/** Heartbeats change nothing for Pods. */
function hasChanged(before: Node, now: Node): boolean {
  const facts = ({ metadata, spec, status }: Node): string =>
    JSON.stringify([metadata.labels, spec.taints, spec.unschedulable, status.allocatable]);
  return facts(before) !== facts(now);
}

/** Returns the node where a Pod uses capacity: its own, or its nominated one. */
const placeOf = ({ spec, status }: Pod): string | undefined => spec.nodeName || status.nominatedNodeName;

/** Reports whether a Pod has freed the capacity that it used. */
const hasLeft = (before: Pod | undefined, now: Pod | undefined): boolean =>
  before !== undefined &&
  !hasEnded(before) &&
  Boolean(placeOf(before)) &&
  (now === undefined || hasEnded(now) || placeOf(now) !== placeOf(before));

/**
 * Reports whether a Pod's requests, or the labels that affinities and constraints match, have changed. Source:
 * pkg/scheduler/framework PodSchedulingPropertiesChange.
 */
const isOtherNeighbour = (before: Pod | undefined, now: Pod | undefined): boolean =>
  before !== undefined &&
  now !== undefined &&
  Boolean(now.spec.nodeName) &&
  now.metadata.deletionTimestamp === before.metadata.deletionTimestamp &&
  !isAlike(before, now);

/** Other Pods may want to be near it. */
const isNewlyPlaced = (before: Pod | undefined, now: Pod | undefined): boolean =>
  Boolean(now?.spec.nodeName) && !before?.spec.nodeName;

/** Returns the host ports of containers and sidecars as `protocol/address/port`. */
export const portsOf = ({ spec }: Pod): readonly string[] =>
  [
    ...(spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always'),
    ...(spec.containers ?? []),
  ].flatMap(({ ports = [] }) =>
    ports
      .filter(({ hostPort }) => hostPort)
      .map(
        ({ protocol = 'TCP', hostIP = '', hostPort }) =>
          `${protocol}/${hostIP === '0.0.0.0' ? '' : hostIP}/${hostPort}`,
      ),
  );
