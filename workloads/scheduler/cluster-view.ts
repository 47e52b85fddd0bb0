import { type Node, node as nodeShape } from '../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../apiserver/api/core/pod.ts';
import { same } from '../../apiserver/api/meta/rules.ts';
import { resourceClaim } from '../../apiserver/api/resource/resource-claim.ts';
import { resourceSlice } from '../../apiserver/api/resource/resource-slice.ts';
import type { Informers } from '../../apiserver/controller-api/informer.ts';
import { groupBy } from '../../apiserver/scheme/lists.ts';
import { hasEnded } from '../controllers/core/pod-state.ts';
import { Inventory } from './devices/inventory.ts';
import { NodeInfo, type PlacedPod } from './node-info.ts';
import { heldRequestsOf, mayBeResized } from './requests.ts';
import { resourcesOf } from './resources.ts';
import { Siblings, workloadOf } from './siblings.ts';

/**
 * The nodes with their Pods and devices, kept as the caches change.
 * Invariant: a Pod is on the node that its spec names, or on the one that was chosen for it until it is bound.
 */
export class ClusterView {
  readonly nodeInfos = new Map<string, NodeInfo>();
  /** Pods with anti-affinity, which must be checked for every new Pod. */
  readonly repellent = new Map<string, { readonly nodeInfo: NodeInfo; readonly placed: PlacedPod }>();
  /** Pods whose affinity or preferred anti-affinity can change the score of nodes for a new Pod. */
  readonly attractive = new Map<string, { readonly nodeInfo: NodeInfo; readonly placed: PlacedPod }>();
  /** The Pods that are not being deleted, by the UID of their workload. */
  readonly siblings = new Map<string, Siblings>();
  /** The number of nodes that have each image. */
  readonly imageCounts = new Map<string, number>();
  readonly devices = new Inventory();
  /** The index in `nodes` at which the next search starts. */
  turn = 0;
  readonly #places = new Map<string, NodeInfo>();
  /** The nominated node of each waiting Pod, by the Pod's UID. */
  readonly #nominations = new Map<string, NodeInfo>();
  #nodes: readonly NodeInfo[] | undefined;
  #layout = 0;

  /** The nodes that exist, with those of each zone spread evenly, so that every range represents all zones. */
  get nodes(): readonly NodeInfo[] {
    return (this.#nodes ??= interleaveZones([...this.nodeInfos.values()].filter(({ node }) => node !== undefined)));
  }

  /** Changes when a node is added or removed, or gets other labels. */
  get layout(): number {
    return this.#layout;
  }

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
    const nodes = caches.of(nodeShape);
    const pods = caches.of(podShape);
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
      caches.of(resourceSlice)?.listen((change) => this.devices.applySlice(change)),
      caches.of(resourceClaim)?.listen((change) => this.devices.applyClaim(change)),
    ];
    return () => {
      for (const stop of stops) stop?.();
    };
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
    this.#countSibling(pod, nodeInfo, 1);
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
    const placed = nodeInfo?.pods.get(uid);
    if (nodeInfo === undefined || placed === undefined) return;
    nodeInfo.remove(uid);
    this.#countSibling(placed.pod, nodeInfo, -1);
    this.#places.delete(uid);
    this.repellent.delete(uid);
    this.attractive.delete(uid);
    if (nodeInfo.node === undefined && nodeInfo.pods.size === 0) this.nodeInfos.delete(nodeInfo.name);
  }

  #countSibling(pod: Pod, nodeInfo: NodeInfo, change: 1 | -1): void {
    const workload = workloadOf(pod);
    if (workload === undefined || pod.metadata.deletionTimestamp) return;
    const siblings = this.siblings.get(workload) ?? new Siblings();
    siblings.add(nodeInfo, change);
    if (siblings.byNode.size > 0) this.siblings.set(workload, siblings);
    else this.siblings.delete(workload);
  }

  #setPod(pod: Pod): void {
    if (hasEnded(pod)) this.release(pod);
    const isPlaced = Boolean(pod.spec.nodeName) || this.#places.has(pod.metadata.uid ?? '');
    this.nominate(pod, isPlaced || hasEnded(pod) ? undefined : pod.status.nominatedNodeName);
    if (pod.spec.nodeName && !hasEnded(pod)) {
      const nodeInfo = this.#places.get(pod.metadata.uid ?? '');
      const placed = nodeInfo?.pods.get(pod.metadata.uid ?? '');
      // Most changes affect only the status, which uses no capacity. Preemption reads the start time from it.
      if (nodeInfo?.name === pod.spec.nodeName && placed !== undefined && isAlike(placed.pod, pod)) placed.pod = pod;
      else this.place(pod, pod.spec.nodeName);
    }
  }

  #setNode(name: string, node: Node | undefined): void {
    const nodeInfo = this.#nodeInfo(name);
    const before = nodeInfo.node;
    if (before === undefined || node === undefined || !same(before.metadata.labels, node.metadata.labels)) {
      this.#nodes = undefined;
      this.#layout++;
    }
    this.#countImages(nodeInfo, -1);
    nodeInfo.describe(node);
    this.#countImages(nodeInfo, 1);
    if (node === undefined && nodeInfo.pods.size === 0) this.nodeInfos.delete(name);
  }

  #countImages({ images }: NodeInfo, change: 1 | -1): void {
    for (const name of images?.keys() ?? []) {
      const count = (this.imageCounts.get(name) ?? 0) + change;
      if (count > 0) this.imageCounts.set(name, count);
      else this.imageCounts.delete(name);
    }
  }

  #nodeInfo(name: string): NodeInfo {
    let nodeInfo = this.nodeInfos.get(name);
    if (nodeInfo === undefined) {
      nodeInfo = new NodeInfo(name);
      this.nodeInfos.set(name, nodeInfo);
    }
    return nodeInfo;
  }
}

const interleaveZones = (nodeInfos: readonly NodeInfo[]): readonly NodeInfo[] =>
  [...groupBy(nodeInfos, ({ zone = '' }) => zone).values()]
    .flatMap((zone) => zone.map((nodeInfo, i) => ({ nodeInfo, position: (i + 0.5) / zone.length })))
    .sort((a, b) => a.position - b.position)
    .map(({ nodeInfo }) => nodeInfo);

const placedOf = (pod: Pod): PlacedPod => ({
  pod,
  requests: resourcesOf(heldRequestsOf(pod)),
  modestRequests: resourcesOf(heldRequestsOf(pod, { modest: true })),
  ports: portsOf(pod),
});

/** Reports whether two states of a Pod are the same to the scheduler. */
function isAlike(one: Pod, other: Pod): boolean {
  const a = one.metadata;
  const b = other.metadata;
  if (a.generation !== b.generation || a.deletionTimestamp !== b.deletionTimestamp) return false;
  if (!same(a.labels, b.labels) || workloadOf(one) !== workloadOf(other)) return false;
  return !mayBeResized(one) || same([...heldRequestsOf(one)], [...heldRequestsOf(other)]);
}

/** Heartbeats change nothing for Pods. */
function hasChanged(before: Node, now: Node): boolean {
  const facts = ({ metadata, spec, status }: Node): string =>
    JSON.stringify([
      metadata.labels,
      spec.taints,
      spec.unschedulable,
      spec.podPreemptionPolicy,
      status.allocatable,
      status.declaredFeatures,
    ]);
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
