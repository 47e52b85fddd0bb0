import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import { memoize } from '../lookups.ts';
import type { ClusterView, NodeInfo } from './cluster-view.ts';
import type { PodRequirements } from './filters.ts';
import { attractionOf } from './neighbours.ts';
import { fitsTerm, tolerates } from './node-match.ts';
import { spreadPoints } from './spreading.ts';
import type { NamespaceLabels } from './topology.ts';

interface Cluster {
  readonly view: ClusterView;
  readonly labelsOf: NamespaceLabels;
  /** Returns the Services of the Pod's namespace. */
  readonly services: () => readonly Service[];
}

/** From 0 to 100 for each node; empty if the preference does not apply to the Pod. */
type Points = readonly number[];

/**
 * Returns the highest-scoring nodes among those that fit a Pod.
 * Source: the default weights of pkg/scheduler/apis/config/v1/default_plugins.go.
 */
export function bestOf(
  nodeInfos: readonly NodeInfo[],
  requirements: PodRequirements,
  cluster: Cluster,
): readonly NodeInfo[] {
  if (nodeInfos.length < 2) return nodeInfos;
  const { pod } = requirements;
  const totals = nodeInfos.map((nodeInfo) => freeShare(requirements, nodeInfo) + balance(requirements, nodeInfo));
  for (const [weight, points] of [
    [3, taintPoints(pod, nodeInfos)],
    [2, nodeAffinityPoints(pod, nodeInfos)],
    [2, spreadPoints(pod, nodeInfos, cluster)],
    [2, podAffinityPoints(pod, nodeInfos, cluster)],
    [1, imagePoints(pod, nodeInfos)],
  ] as const)
    for (let i = 0; i < points.length; i++) totals[i] = (totals[i] ?? 0) + weight * (points[i] ?? 0);
  const top = Math.max(...totals);
  return nodeInfos.filter((_, i) => (totals[i] ?? 0) > top - 1e-9);
}

/** Returns the percentage of CPU and memory that stays free. */
const freeShare = ({ modestRequests }: PodRequirements, { allocatable, modestlyUsed }: NodeInfo): number =>
  (percentFree(modestlyUsed.cpu + modestRequests.cpu, allocatable.cpu) +
    percentFree(modestlyUsed.memory + modestRequests.memory, allocatable.memory)) /
  2;

const percentFree = (used: number, total: number): number => (used < total ? (100 * (total - used)) / total : 0);

/** Returns up to 25 points, or takes as many, as the Pod evens out or skews the shares of CPU and memory in use. */
function balance({ requests }: PodRequirements, { allocatable, used }: NodeInfo): number {
  if (allocatable.cpu === 0 || allocatable.memory === 0) return 0;
  const before = gap(used.cpu / allocatable.cpu, used.memory / allocatable.memory);
  const after = gap((used.cpu + requests.cpu) / allocatable.cpu, (used.memory + requests.memory) / allocatable.memory);
  return 25 * (before - after);
}

const gap = (share: number, other: number): number => Math.abs(Math.min(1, share) - Math.min(1, other));

/** Scales values so that the highest is 100. */
function relative(values: readonly number[]): Points {
  const most = Math.max(...values);
  return most === 0 ? [] : values.map((value) => (100 * value) / most);
}

function taintPoints({ spec }: Pod, nodeInfos: readonly NodeInfo[]): Points {
  if (nodeInfos.every(({ taints }) => taints === undefined)) return [];
  const countOn = ({ taints }: NodeInfo): number =>
    taints?.filter((one) => one.effect === 'PreferNoSchedule' && !tolerates(spec.tolerations, one)).length ?? 0;
  return relative(nodeInfos.map(countOn)).map((points) => 100 - points);
}

function nodeAffinityPoints({ spec }: Pod, nodeInfos: readonly NodeInfo[]): Points {
  const terms = spec.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution;
  if (terms === undefined) return [];
  const weightOn = ({ node }: NodeInfo): number =>
    terms.reduce((sum, { weight, preference }) => sum + (node && fitsTerm(preference, node) ? weight : 0), 0);
  return relative(nodeInfos.map(weightOn));
}

function podAffinityPoints(pod: Pod, nodeInfos: readonly NodeInfo[], { view, labelsOf }: Cluster): Points {
  const attraction = attractionOf(view, pod, labelsOf);
  if (attraction === undefined) return [];
  const values = nodeInfos.map(({ node }) => attraction(node));
  const least = Math.min(...values);
  return relative(values.map((value) => value - least));
}

/** Sizes of images that are already on a node count from the first to the second value, which is for each container. */
const [SMALL_BYTES, LARGE_BYTES] = [23 * 2 ** 20, 1000 * 2 ** 20];

/** Prefers nodes that have the images. One that few nodes have counts less, so that those do not get all Pods. */
function imagePoints({ spec }: Pod, nodeInfos: readonly NodeInfo[]): Points {
  if (nodeInfos.every(({ images }) => images === undefined)) return [];
  const containers = [...(spec.initContainers ?? []), ...(spec.containers ?? [])];
  const sums = nodeInfos.map(() => 0);
  for (const { image = '' } of containers) {
    const name = image.lastIndexOf(':') > image.lastIndexOf('/') ? image : `${image}:latest`;
    const sizes = nodeInfos.map((nodeInfo) => imageBytes(nodeInfo, name));
    const share = sizes.filter((size) => size > 0).length / sizes.length;
    for (const [i, size] of sizes.entries()) sums[i] = (sums[i] ?? 0) + size * share;
  }
  const range = LARGE_BYTES * containers.length - SMALL_BYTES;
  return sums.map((sum) => 100 * Math.max(0, Math.min(1, (sum - SMALL_BYTES) / range)));
}

const imageBytes = ({ images }: NodeInfo, name: string): number => (images && sizesByName(images).get(name)) ?? 0;

const sizesByName = memoize(
  (images: NonNullable<NodeInfo['images']>) =>
    new Map(
      images.flatMap(({ names, sizeBytes = 0 }) => (names ?? []).map((name) => [name, Number(sizeBytes)] as const)),
    ),
);
