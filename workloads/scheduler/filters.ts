import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { PodAffinityTerm } from '../../apiserver/api/core/pod-spec/scheduling.ts';
import { type ClusterView, type NodeRoom, type PlacedPod, portsOf } from './cluster-view.ts';
import { untolerated, wantsNode } from './node-match.ts';
import { type Amounts, requestsOf } from './requests.ts';
import { concerns, countByDomain, domainOf, type NamespaceLabels, type Spread, skewOn, spreadOf } from './topology.ts';
import { type ClaimedVolumes, volumeRefusals } from './volumes.ts';

/** What is worked out once for a Pod before the nodes are looked at. */
export interface Wishes {
  readonly pod: Pod;
  readonly requests: Amounts;
  /** The same, with a little for containers that ask for nothing. */
  readonly modestRequests: Amounts;
  readonly ports: readonly string[];
  readonly spreads: readonly Spread[];
  readonly near: readonly Neighbourhood[];
  readonly apart: readonly Neighbourhood[];
  /** Domains, as `key=value`, that Pods which stand there keep this one away from. */
  readonly forbidden: ReadonlySet<string>;
  readonly volumes: ClaimedVolumes;
  /** Those that can refuse a node for this Pod. */
  readonly filters: readonly Filter[];
}

interface Neighbourhood {
  readonly term: PodAffinityTerm;
  readonly counts: ReadonlyMap<string, number>;
  /** No Pod anywhere is meant, and this one is: the first of a group may go anywhere. */
  readonly isFirst: boolean;
}

export function wishesOf(
  view: ClusterView,
  pod: Pod,
  { labelsOf, volumes }: { readonly labelsOf: NamespaceLabels; readonly volumes: ClaimedVolumes },
): Wishes {
  const { affinity, topologySpreadConstraints = [] } = pod.spec;
  const neighbours = (terms: readonly PodAffinityTerm[] | undefined): readonly Neighbourhood[] =>
    (terms ?? []).map((term) => {
      const counts = countByDomain(view, term.topologyKey, ({ pod: other }) =>
        concerns(term, pod, { other, labelsOf }),
      );
      const isNobody = [...counts.values()].every((count) => count === 0);
      return { term, counts, isFirst: isNobody && concerns(term, pod, { other: pod, labelsOf }) };
    });
  const wishes = {
    pod,
    requests: requestsOf(pod.spec),
    modestRequests: requestsOf(pod.spec, { modest: true }),
    ports: portsOf(pod),
    spreads: topologySpreadConstraints
      .filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
      .map((constraint) => spreadOf(view, pod, constraint)),
    near: neighbours(affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    apart: neighbours(affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    forbidden: forbiddenFor(view, pod, labelsOf),
    volumes,
  };
  const filters = FILTERS.filter(({ concerns: isAsked }) => isAsked?.(wishes) ?? true).map(({ refuses }) => refuses);
  return { ...wishes, filters };
}

function forbiddenFor(view: ClusterView, pod: Pod, labelsOf: NamespaceLabels): ReadonlySet<string> {
  const forbidden = new Set<string>();
  for (const { room, placed } of view.repellent.values()) {
    const terms = placed.pod.spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    for (const term of terms) {
      const domain = domainOf(room.node, term.topologyKey);
      if (domain !== undefined && concerns(term, placed.pod, { other: pod, labelsOf }))
        forbidden.add(`${term.topologyKey}=${domain}`);
    }
  }
  return forbidden;
}

/** Why a Pod cannot go to a node. `final`: deleting other Pods would not help. */
export interface Refusal {
  readonly reasons: readonly string[];
  readonly final: boolean;
}

type Filter = (wishes: Wishes, room: NodeRoom) => Refusal | undefined;

interface FilterEntry {
  /** Whether it can refuse any node for a Pod; default: it can. Thousands of Pods wish for nothing but room. */
  readonly concerns?: (wishes: Omit<Wishes, 'filters'>) => boolean;
  readonly refuses: Filter;
}

const refuse = (reason: string, { final }: { readonly final: boolean }): Refusal => ({ reasons: [reason], final });

/** In the order of the real scheduler's; the first refusal counts. Source: pkg/scheduler/framework/plugins. */
const FILTERS: readonly FilterEntry[] = [
  {
    refuses: ({ pod }, { node }) =>
      node?.spec.unschedulable === true &&
      !(pod.spec.tolerations ?? []).some(
        ({ key, operator }) => operator === 'Exists' && (!key || key === 'node.kubernetes.io/unschedulable'),
      )
        ? refuse('node(s) were unschedulable', { final: true })
        : undefined,
  },
  {
    refuses: ({ pod }, { node }) =>
      node?.spec.taints !== undefined && untolerated(pod.spec, node, ['NoSchedule', 'NoExecute']) !== undefined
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
    refuses: ({ pod, ports }, room) =>
      [...room.pods.values(), ...goingFirst(pod, room)].some((placed) =>
        placed.ports.some((port) => ports.some((own) => clash(own, port))),
      )
        ? refuse("node(s) didn't have free ports for the requested pod ports", { final: false })
        : undefined,
  },
  { refuses: fitsIn },
  {
    concerns: ({ volumes }) => volumes.bound.length + volumes.delayed.length > 0,
    refuses: ({ volumes }, { node }) => {
      const reasons = node === undefined ? [] : volumeRefusals(volumes, node);
      return reasons.length === 0 ? undefined : { reasons, final: true };
    },
  },
  {
    concerns: ({ spreads }) => spreads.length > 0,
    refuses: ({ spreads }, room) => {
      const final = spreads.some((spread) => skewOn(spread, room) === undefined);
      const text = "node(s) didn't match pod topology spread constraints";
      if (final) return refuse(`${text} (missing required label)`, { final });
      const isUneven = spreads.some((spread) => (skewOn(spread, room) ?? 0) > spread.constraint.maxSkew);
      return isUneven ? refuse(text, { final }) : undefined;
    },
  },
  {
    concerns: ({ near }) => near.length > 0,
    refuses: ({ near }, { node }) =>
      near.every(({ term, counts, isFirst }) => {
        const domain = domainOf(node, term.topologyKey);
        return domain !== undefined && (isFirst || (counts.get(domain) ?? 0) > 0);
      })
        ? undefined
        : refuse("node(s) didn't match pod affinity rules", { final: true }),
  },
  {
    concerns: ({ apart }) => apart.length > 0,
    refuses: ({ apart }, { node }) =>
      apart.some(({ term, counts }) => (counts.get(domainOf(node, term.topologyKey) ?? '') ?? 0) > 0)
        ? refuse("node(s) didn't match pod anti-affinity rules", { final: false })
        : undefined,
  },
  {
    concerns: ({ forbidden }) => forbidden.size > 0,
    refuses: ({ forbidden }, { node }) =>
      Object.entries(node?.metadata.labels ?? {}).some(([key, value]) => forbidden.has(`${key}=${value}`))
        ? refuse("node(s) didn't satisfy existing pods anti-affinity rules", { final: false })
        : undefined,
  },
];

/** Undefined: the Pod may go to the node. */
export function refusalOf(wishes: Wishes, room: NodeRoom): Refusal | undefined {
  for (const refuses of wishes.filters) {
    const refusal = refuses(wishes, room);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

/** Pods that this node is being emptied for, and that are no less important. Source: RunFilterPluginsWithNominatedPods. */
const goingFirst = ({ metadata, spec }: Pod, { nominated }: NodeRoom): readonly PlacedPod[] =>
  nominated.size === 0
    ? NONE
    : [...nominated.values()].filter(
        ({ pod }) => pod.metadata.uid !== metadata.uid && (pod.spec.priority ?? 0) >= (spec.priority ?? 0),
      );
const NONE: readonly PlacedPod[] = [];

function fitsIn({ pod, requests }: Wishes, room: NodeRoom): Refusal | undefined {
  const { allocatable, used, pods } = room;
  const first = goingFirst(pod, room);
  let reasons: string[] | undefined;
  if ((pods.size + first.length + 1) * 1000 > (allocatable.get('pods') ?? 0)) reasons = ['Too many pods'];
  let final = false;
  for (const [name, amount] of requests) {
    const total = allocatable.get(name) ?? 0;
    const kept = first.length === 0 ? 0 : first.reduce((sum, { requests: own }) => sum + (own.get(name) ?? 0), 0);
    if (amount === 0 || amount <= total - (used.get(name) ?? 0) - kept) continue;
    (reasons ??= []).push(`Insufficient ${name}`);
    final ||= amount > total;
  }
  return reasons && { reasons, final };
}

/** An empty address is every address. */
function clash(a: string, b: string): boolean {
  const [protocol, address, port] = a.split('/');
  const [otherProtocol, otherAddress, otherPort] = b.split('/');
  if (protocol !== otherProtocol || port !== otherPort) return false;
  return address === otherAddress || address === '' || otherAddress === '';
}
