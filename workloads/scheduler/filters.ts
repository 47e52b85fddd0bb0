import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { TopologySpreadConstraint } from '../../apiserver/api/core/pod-spec/scheduling.ts';
import { isAmong } from '../../apiserver/scheme/lists.ts';
import { claimsOf } from '../controllers/storage/pod-claims.ts';
import { WORKLOAD_LIMITS } from '../limits.ts';
import { memoize } from '../lookups.ts';
import { type ClusterView, portsOf } from './cluster-view.ts';
import type { ClaimedDevices } from './devices/claims.ts';
import { changeBy, isInhabited, type Moves, type Neighbourhood, neighbourhoodsOf, repellentsOf } from './neighbours.ts';
import type { NodeInfo, PlacedPod } from './node-info.ts';
import { tolerates, untolerated, wantsNode } from './node-match.ts';
import { requestsOf } from './requests.ts';
import { Resources, resourcesOf } from './resources.ts';
import { domainOf, type NamespaceLabels, type Spread, skewOn, spreadOf } from './topology.ts';
import { type ClaimedVolumes, isInZoneOf, volumeRefusals } from './volumes.ts';

/** The state that is computed once for a Pod before the nodes are filtered. */
export interface PodRequirements {
  readonly pod: Pod;
  readonly requests: Resources;
  /** The requests, with small defaults for containers that have none. */
  readonly modestRequests: Resources;
  readonly ports: readonly string[];
  /** Its own spread constraints or the configured ones. Without either, the built-in ones apply. */
  readonly constraints?: readonly TopologySpreadConstraint[] | undefined;
  readonly spreads: readonly Spread[];
  readonly near: readonly Neighbourhood[];
  readonly apart: readonly Neighbourhood[];
  /** The Pods whose anti-affinity rejects this one. */
  readonly repellents: readonly Neighbourhood[];
  readonly volumes: ClaimedVolumes;
  /** The Pods that use one of its ReadWriteOncePod claims. */
  readonly rivals: readonly Pod[];
  readonly devices?: ClaimedDevices | undefined;
  /** The filters that can reject a node for this Pod. */
  readonly filters: readonly Filter[];
}

export function requirementsOf(
  view: ClusterView,
  pod: Pod,
  needs: Pick<PodRequirements, 'volumes' | 'devices' | 'constraints'> & { readonly labelsOf: NamespaceLabels },
): PodRequirements {
  const { labelsOf, volumes, devices, constraints = pod.spec.topologySpreadConstraints } = needs;
  const { near, apart } = neighbourhoodsOf(view, pod, labelsOf);
  const requirements = {
    pod,
    requests: resourcesOf(requestsOf(pod.spec)),
    modestRequests: resourcesOf(requestsOf(pod.spec, { modest: true })),
    ports: portsOf(pod),
    constraints,
    spreads: (constraints ?? [])
      .filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
      .map((constraint, _, all) => spreadOf(view, pod, constraint, all)),
    near,
    apart,
    repellents: repellentsOf(view, pod, labelsOf),
    volumes,
    rivals: volumes.exclusive.length === 0 ? [] : placedPods(view).filter((other) => isRival(other, { pod, volumes })),
    devices,
  };
  const filters = FILTERS.filter(({ concerns: isAsked }) => isAsked?.(requirements) ?? true).map(
    ({ refuses }) => refuses,
  );
  return { ...requirements, filters };
}

const placedPods = ({ nodeInfos }: ClusterView): readonly Pod[] =>
  [...nodeInfos.values()].flatMap(({ pods }) => [...pods.values()].map(({ pod }) => pod));

const isRival = (other: Pod, { pod, volumes }: Pick<PodRequirements, 'pod' | 'volumes'>): boolean =>
  other.metadata.namespace === pod.metadata.namespace &&
  other.metadata.uid !== pod.metadata.uid &&
  claimsOf(other).some(({ name }) => isAmong(volumes.exclusive, name));

/** Why a Pod does not fit a node. `final` means that preemption would not help. */
export interface Refusal {
  readonly reasons: readonly string[];
  readonly final: boolean;
}

type Filter = (requirements: PodRequirements, nodeInfo: NodeInfo, moves: Moves) => Refusal | undefined;

interface FilterEntry {
  /** Reports whether the filter can reject any node for a Pod; default: true. Most Pods need only free capacity. */
  readonly concerns?: (requirements: Omit<PodRequirements, 'filters'>) => boolean;
  readonly refuses: Filter;
}

const refuse = (reason: string, { final }: { readonly final: boolean }): Refusal => ({ reasons: [reason], final });

const CORDON = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };
const EXCLUSIVE_CLAIM = 'PersistentVolumeClaim with ReadWriteOncePod access mode';

/** The only field of a new Pod that needs a declared feature. Source: component-helpers nodedeclaredfeatures. */
const restartsAllContainers = ({ spec }: Pod): boolean =>
  [spec.initContainers, spec.containers].some((containers) =>
    containers?.some((one) => one.restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers')),
  );

/** In kube-scheduler's order; the first rejection wins. Source: pkg/scheduler/framework/plugins. */
const FILTERS: readonly FilterEntry[] = [
  {
    refuses: ({ pod }, { isCordoned }) =>
      isCordoned && !tolerates(pod.spec.tolerations, CORDON)
        ? refuse('node(s) were unschedulable', { final: true })
        : undefined,
  },
  {
    refuses: ({ pod }, { node, taints }) =>
      taints !== undefined &&
      node !== undefined &&
      untolerated(pod.spec, node, ['NoSchedule', 'NoExecute']) !== undefined
        ? refuse('node(s) had untolerated taint(s)', { final: true })
        : undefined,
  },
  {
    concerns: ({ pod: { spec } }) => spec.nodeSelector !== undefined || spec.affinity?.nodeAffinity !== undefined,
    refuses: ({ pod }, { node }) =>
      node !== undefined && !wantsNode(pod.spec, node)
        ? refuse("node(s) didn't match Pod's node affinity/selector", { final: true })
        : undefined,
  },
  {
    concerns: ({ ports }) => ports.length > 0,
    refuses: ({ pod, ports }, nodeInfo) =>
      [...nodeInfo.pods.values(), ...goingFirst(pod, nodeInfo)].some((placed) => clash(ports, placed.ports))
        ? refuse("node(s) didn't have free ports for the requested pod ports", { final: false })
        : undefined,
  },
  { refuses: fitsIn },
  {
    concerns: ({ volumes }) => volumes.exclusive.length > 0,
    refuses: (requirements, _, moves) =>
      requirements.rivals.length + changeBy(moves, (other) => isRival(other, requirements)) > 0
        ? refuse(`node(s) unavailable due to ${EXCLUSIVE_CLAIM} already in-use by another pod`, { final: false })
        : undefined,
  },
  {
    concerns: ({ volumes }) => volumes.checkDrivers !== undefined,
    refuses: ({ volumes }, nodeInfo) => {
      const reason = volumes.checkDrivers?.(nodeInfo);
      return reason === undefined ? undefined : refuse(reason, { final: false });
    },
  },
  {
    concerns: ({ volumes }) => volumes.bound.length + volumes.delayed.length > 0,
    refuses: ({ volumes }, { node }) => {
      const reasons = node === undefined ? [] : volumeRefusals(volumes, node);
      return reasons.length === 0 ? undefined : { reasons, final: true };
    },
  },
  {
    concerns: ({ volumes }) => volumes.bound.length > 0,
    refuses: ({ volumes }, { node }) =>
      node !== undefined && !volumes.bound.every((volume) => isInZoneOf(node, volume))
        ? refuse('node(s) had no available volume zone', { final: true })
        : undefined,
  },
  {
    concerns: ({ spreads }) => spreads.length > 0,
    refuses: ({ spreads }, nodeInfo, moves) => {
      const text = "node(s) didn't match pod topology spread constraints";
      for (const spread of spreads) {
        const skew = skewOn(spread, nodeInfo, changeBy(moves, spread.matches));
        if (skew === undefined) return refuse(`${text} (missing required label)`, { final: true });
        if (skew > spread.constraint.maxSkew) return refuse(text, { final: false });
      }
      return undefined;
    },
  },
  {
    concerns: ({ near }) => near.length > 0,
    // A nominated Pod may never arrive, so it satisfies no affinity.
    refuses: ({ near }, { node }, { leaving }) =>
      near.every((one) => isInhabited(one, node, { leaving, arriving: [] })) ||
      near.every((one) => one.isFirst(leaving) && domainOf(node, one.topologyKey) !== undefined)
        ? undefined
        : refuse("node(s) didn't match pod affinity rules", { final: true }),
  },
  {
    concerns: ({ apart }) => apart.length > 0,
    refuses: ({ apart }, { node }, moves) =>
      apart.some((one) => isInhabited(one, node, moves))
        ? refuse("node(s) didn't match pod anti-affinity rules", { final: false })
        : undefined,
  },
  {
    concerns: ({ repellents }) => repellents.length > 0,
    refuses: ({ repellents }, { node }, moves) =>
      repellents.some((one) => isInhabited(one, node, moves))
        ? refuse("node(s) didn't satisfy existing pods anti-affinity rules", { final: false })
        : undefined,
  },
  {
    concerns: ({ pod }) => restartsAllContainers(pod),
    refuses: (_, { node }) =>
      node?.status.declaredFeatures?.includes('RestartAllContainersOnContainerExits')
        ? undefined
        : refuse("node(s) didn't match Pod's required features", { final: true }),
  },
  {
    concerns: ({ devices }) => devices !== undefined,
    refuses: ({ devices }, { node }) => {
      const found = node && devices?.on(node);
      return found && found.type !== 'fit' ? refuse(found.message, { final: true }) : undefined;
    },
  },
];

/**
 * Returns the nodes that fit a Pod, and why the others do not. If the node that was `meant` for it fits, it is the only
 * one. In a large cluster the search ends when there are enough to choose from, and the next one starts where it ended.
 * Source: pkg/scheduler/schedule_one.go findNodesThatFitPod.
 */
export function filterNodes(
  view: ClusterView,
  requirements: PodRequirements,
  meant?: string,
): { readonly free: readonly NodeInfo[]; readonly refusals: ReadonlyMap<NodeInfo, Refusal> } {
  const free: NodeInfo[] = [];
  const refusals = new Map<NodeInfo, Refusal>();
  const own = meant && view.nodeInfos.get(meant);
  if (own && own.node !== undefined && refusalOf(requirements, own) === undefined) return { free: [own], refusals };
  const { nodes } = view;
  const { comparedNodes, sampledNodes } = WORKLOAD_LIMITS;
  const { affinity, resourceClaims } = requirements.pod.spec;
  const enough = nodes.length <= comparedNodes || affinity || resourceClaims ? comparedNodes : sampledNodes;
  for (let seen = 0; seen < nodes.length && free.length < enough; seen++) {
    if (view.turn >= nodes.length) view.turn = 0;
    const nodeInfo = nodes[view.turn++] as NodeInfo;
    const refusal = refusalOf(requirements, nodeInfo);
    if (refusal === undefined) free.push(nodeInfo);
    // The reasons matter only if no node fits.
    else if (free.length === 0) refusals.set(nodeInfo, refusal);
  }
  return { free, refusals };
}

const NO_MOVES: Moves = { leaving: [], arriving: [] };

/**
 * Returns undefined if the Pod fits the node. `leaving` lists the Pods that were removed from the node after
 * `requirementsOf`.
 */
export function refusalOf(
  requirements: PodRequirements,
  nodeInfo: NodeInfo,
  leaving: readonly Pod[] = NO_MOVES.leaving,
): Refusal | undefined {
  const first = goingFirst(requirements.pod, nodeInfo);
  const moves = first.length + leaving.length === 0 ? NO_MOVES : { leaving, arriving: first.map(({ pod }) => pod) };
  for (const refuses of requirements.filters) {
    const refusal = refuses(requirements, nodeInfo, moves);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

/**
 * Returns the Pods nominated for this node with at least this Pod's priority. Source:
 * RunFilterPluginsWithNominatedPods.
 */
const goingFirst = ({ metadata, spec }: Pod, { nominated }: NodeInfo): readonly PlacedPod[] =>
  nominated.size === 0
    ? NONE
    : [...nominated.values()].filter(
        ({ pod }) => pod.metadata.uid !== metadata.uid && (pod.spec.priority ?? 0) >= (spec.priority ?? 0),
      );
const NONE: readonly PlacedPod[] = [];

function fitsIn({ pod, requests, devices }: PodRequirements, nodeInfo: NodeInfo): Refusal | undefined {
  const { allocatable, pods } = nodeInfo;
  const first = goingFirst(pod, nodeInfo);
  const used =
    first.length === 0
      ? nodeInfo.used
      : first.reduce((sum, placed) => sum.add(placed.requests), new Resources().add(nodeInfo.used));
  const isFull = (pods.size + first.length + 1) * 1000 > allocatable.pods;
  let refusal = isFull ? { reasons: ['Too many pods'], final: false } : undefined;
  refusal = withShortage(refusal, 'cpu', requests.cpu, used.cpu, allocatable.cpu);
  refusal = withShortage(refusal, 'memory', requests.memory, used.memory, allocatable.memory);
  if (requests.others === undefined) return refusal;
  for (const [name, amount] of requests.others)
    if (allocatable.other(name) > 0 || !devices?.providers.has(name))
      refusal = withShortage(refusal, name, amount, used.other(name), allocatable.other(name));
  return refusal;
}

interface Shortage {
  readonly reasons: string[];
  final: boolean;
}

/** Adds a reason to a refusal, in place, if less than `amount` of a resource is free. */
function withShortage(
  refusal: Shortage | undefined,
  name: string,
  amount: number,
  used: number,
  total: number,
): Shortage | undefined {
  if (amount === 0 || amount <= total - used) return refusal;
  const shortage = refusal ?? { reasons: [], final: false };
  if (shortage.reasons.length < WORKLOAD_LIMITS.reportedShortages) shortage.reasons.push(`Insufficient ${name}`);
  shortage.final ||= amount > total;
  return shortage;
}

/** Reports whether two lists of host ports conflict. An empty address conflicts with every address. */
export const clash = (own: readonly string[], others: readonly string[]): boolean =>
  own.length > 0 &&
  others.some((port) => isAmong(own, port) || isAmong(own, onEveryAddress(port)) || widened(own).has(port));

const onEveryAddress = (port: string): string =>
  `${port.slice(0, port.indexOf('/'))}/${port.slice(port.lastIndexOf('/'))}`;

const widened = memoize((ports: readonly string[]) => new Set(ports.map(onEveryAddress)));
