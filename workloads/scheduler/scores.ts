import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import { type Features, isAvailable } from '../../apiserver/scheme/features.ts';
import type { ClusterView } from './cluster-view.ts';
import { preferenceOf } from './devices/claims.ts';
import type { PodRequirements } from './filters.ts';
import { attractionOf } from './neighbours.ts';
import type { NodeInfo } from './node-info.ts';
import { fitsTerm, tolerates } from './node-match.ts';
import type { ScoringStrategy } from './profile.ts';
import { spreadPoints } from './spreading.ts';
import { strategyPoints } from './strategy.ts';
import type { NamespaceLabels } from './topology.ts';
import { freeStorageOn } from './volumes.ts';

interface Cluster {
  readonly view: ClusterView;
  readonly features: Features;
  readonly scoring?: ScoringStrategy | undefined;
  readonly labelsOf: NamespaceLabels;
  /** Returns the Services of the Pod's namespace. */
  readonly services: () => readonly Service[];
}

/** An integer from 0 to 100 for each node; empty if the preference does not apply to the Pod. */
type Points = readonly number[];

/**
 * Returns the highest-scoring nodes among those that fit a Pod. Each score is rounded as kube-scheduler rounds it. Of
 * nodes with the same total, only those are returned that suit the scoring strategy best before rounding.
 * Source: the default weights of pkg/scheduler/apis/config/v1/default_plugins.go.
 */
export function bestOf(
  nodeInfos: readonly NodeInfo[],
  requirements: PodRequirements,
  cluster: Cluster,
): readonly NodeInfo[] {
  if (nodeInfos.length < 2) return nodeInfos;
  const { pod } = requirements;
  const totals = resourceTotals(requirements, nodeInfos, cluster);
  for (const [weight, points] of [
    [3, taintPoints(pod, nodeInfos)],
    [2, nodeAffinityPoints(pod, nodeInfos)],
    [2, spreadPoints(requirements, nodeInfos, cluster)],
    [2, podAffinityPoints(pod, nodeInfos, cluster)],
    [2, devicePoints(requirements, nodeInfos, cluster.features)],
    [1, storagePoints(requirements, nodeInfos, cluster.features)],
    [1, imagePoints(pod, nodeInfos, cluster)],
  ] as const)
    for (let i = 0; i < points.length; i++) totals[i] = (totals[i] ?? 0) + weight * (points[i] ?? 0);
  let top = 0;
  for (const total of totals) if (total > top) top = total;
  return nodeInfos.filter((_, i) => (totals[i] ?? 0) > top - 1e-11);
}

/** Returns each node's points for the use and the balance of its resources, and a fraction of a point that breaks ties. */
function resourceTotals(
  requirements: PodRequirements,
  nodeInfos: readonly NodeInfo[],
  { features, scoring }: Cluster,
): Float64Array {
  const { requests } = requirements;
  const isBalanced = requests.cpu + requests.memory > 0;
  const scoresChange = isAvailable(features, { since: '1.36' });
  const totals = new Float64Array(nodeInfos.length);
  nodeInfos.forEach((nodeInfo, i) => {
    const { allocatable, used } = nodeInfo;
    const hasBoth = allocatable.cpu > 0 && allocatable.memory > 0;
    let total = scoring ? strategyPoints(scoring, requirements, nodeInfo) : freePoints(requirements, nodeInfo);
    if (isBalanced) {
      const after = hasBoth ? balance(used.cpu + requests.cpu, used.memory + requests.memory, allocatable) : 100;
      const before = hasBoth && scoresChange ? balance(used.cpu, used.memory, allocatable) : 100;
      total += scoresChange ? 50 + Math.floor((50 + after - before) / 2) : after;
    }
    totals[i] = total;
  });
  return totals;
}

/** The default strategy, `LeastAllocated` for CPU and memory, without the lookups by name of `strategyPoints`. */
function freePoints({ modestRequests }: PodRequirements, { allocatable, modestlyUsed }: NodeInfo): number {
  const cpu = percentFree(modestlyUsed.cpu + modestRequests.cpu, allocatable.cpu);
  const memory = percentFree(modestlyUsed.memory + modestRequests.memory, allocatable.memory);
  const count = allocatable.cpu > 0 && allocatable.memory > 0 ? 2 : 1;
  return Math.floor((Math.floor(cpu) + Math.floor(memory)) / count) + (cpu + memory) / 1000;
}

const percentFree = (used: number, total: number): number => (used < total ? (100 * (total - used)) / total : 0);

/** Returns 100 points if equal shares of CPU and memory are in use, and 50 if they differ the most. */
const balance = (cpu: number, memory: number, total: NodeInfo['allocatable']): number =>
  Math.floor((1 - Math.abs(Math.min(1, cpu / total.cpu) - Math.min(1, memory / total.memory)) / 2) * 100);

/** Scales values so that the highest is 100. */
function relative(values: readonly number[]): Points {
  const most = Math.max(...values);
  return most === 0 ? [] : values.map((value) => Math.floor((100 * value) / most));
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
  const most = Math.max(...values);
  // This plugin divides first, which rounds differently from `relative`.
  return most === least ? [] : values.map((value) => Math.floor(100 * ((value - least) / (most - least))));
}

/** Prefers the nodes on which requests get the first of their alternatives. */
function devicePoints({ devices }: PodRequirements, nodeInfos: readonly NodeInfo[], features: Features): Points {
  if (devices === undefined || !isAvailable(features, { since: '1.35', gate: 'DRAPrioritizedList' })) return [];
  return relative(nodeInfos.map(({ node }) => (node === undefined ? 0 : preferenceOf(devices, node))));
}

function storagePoints({ volumes }: PodRequirements, nodeInfos: readonly NodeInfo[], features: Features): Points {
  if (volumes.delayed.length === 0 || !isAvailable(features, { gate: 'StorageCapacityScoring' })) return [];
  return nodeInfos.map(({ node }) => (node === undefined ? 0 : freeStorageOn(volumes, node)));
}

/** Sizes of images that are already on a node count from the first to the second value, which is for each container. */
const SMALL_BYTES = 23 * 2 ** 20;
const LARGE_BYTES = 1000 * 2 ** 20;

/** Prefers nodes that have the images. One that few nodes have counts less, so that those do not get all Pods. */
function imagePoints({ spec }: Pod, nodeInfos: readonly NodeInfo[], { view, features }: Cluster): Points {
  const containers = [...(spec.initContainers ?? []), ...(spec.containers ?? [])];
  const volumes = isAvailable(features, { since: '1.36' }) ? (spec.volumes ?? []) : [];
  const shares = [...containers.map(({ image }) => image), ...volumes.map(({ image }) => image?.reference)]
    .filter((image) => image !== undefined)
    .map((image) => (image.lastIndexOf(':') > image.lastIndexOf('/') ? image : `${image}:latest`))
    .map((name) => ({ name, share: (view.imageCounts.get(name) ?? 0) / view.nodes.length }))
    .filter(({ share }) => share > 0);
  if (shares.length === 0) return [];
  const range = LARGE_BYTES * containers.length - SMALL_BYTES;
  return nodeInfos.map(({ images }) => {
    let sum = 0;
    for (const { name, share } of shares) sum += Math.floor((images?.get(name) ?? 0) * share);
    return Math.floor((100 * Math.max(0, Math.min(range, sum - SMALL_BYTES))) / range);
  });
}
