import { type Node, node as nodeShape } from '../../../apiserver/api/core/node.ts';
import { type Service, service as serviceShape } from '../../../apiserver/api/core/service.ts';
import type { Endpoint, EndpointSlice } from '../../../apiserver/api/discovery/endpoint-slice.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import type { Index } from '../../../apiserver/controller-api/informer.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, keyOf, type Watch } from '../../../apiserver/controller-api/watches.ts';
import { groupBy } from '../../../apiserver/scheme/lists.ts';
import { ZONE } from '../../scheduler/node-info.ts';
import { amountOf } from '../../scheduler/requests.ts';
import { isNodeReady } from '../core/node-state.ts';

/** Topology-aware routing: each zone gets endpoints in proportion to its CPUs. Source: endpointslice/topologycache. */

/** No endpoint may expect more than this multiple of the mean traffic. */
const MAX_LOAD = 1.2;

/** Reports whether a Service asks for it. The annotation overrides `trafficDistribution`. */
export const hasTopologyMode = ({ metadata: { annotations = {} } }: Service): boolean =>
  ['Auto', 'auto'].includes(
    annotations['service.kubernetes.io/topology-aware-hints'] ??
      annotations['service.kubernetes.io/topology-mode'] ??
      '',
  );

const byTopologyMode: Index<Service> = (service) => (hasTopologyMode(service) ? '' : undefined);

/** Wakes those Services when the CPUs of a zone change. */
export const zoneChanges: Watch = changesOf(nodeShape, (_, caches, { now, before }) =>
  same(now && weightOf(now), before && weightOf(before))
    ? []
    : (caches.of(serviceShape)?.indexed(byTopologyMode, '') ?? []).map(keyOf),
);

/** Returns undefined for a node from which no traffic is expected. */
function weightOf(node: Node): { readonly zone: string; readonly cpu: number } | undefined {
  const { labels = {} } = node.metadata;
  const isMaster = ['control-plane', 'master'].some((role) => `node-role.kubernetes.io/${role}` in labels);
  if (isMaster || !isNodeReady(node)) return undefined;
  return { zone: labels[ZONE] ?? '', cpu: amountOf(node.status.allocatable?.['cpu'] ?? '0') };
}

/** Sets the hints of the new endpoints of one address family, or records why it cannot. `slices` are the stored ones. */
export function addZoneHints(
  tools: Tools,
  service: Service,
  {
    family,
    endpoints,
    slices,
  }: { readonly family: string; readonly endpoints: readonly Endpoint[]; readonly slices: readonly EndpointSlice[] },
): void {
  const ready = endpoints.filter(({ conditions }) => conditions.ready);
  const problem = assignZones(ready, tools.list(nodeShape));
  const message = `${problem ?? 'Topology Aware Hints has been enabled'}, addressType: ${family}`;
  if (problem !== undefined) tools.event(service, { type: 'Warning', reason: 'TopologyAwareHintsDisabled', message });
  else if (!slices.some((slice) => slice.addressType === family && slice.endpoints?.some(({ hints }) => hints)))
    tools.event(service, { type: 'Normal', reason: 'TopologyAwareHintsEnabled', message });
}

/** Gives each endpoint a hint, or changes nothing and returns the reason. */
function assignZones(endpoints: readonly Endpoint[], nodes: readonly Node[]): string | undefined {
  const weights = nodes.flatMap((node) => weightOf(node) ?? []);
  const byZone = groupBy(weights, ({ zone }) => zone);
  if (byZone.size < 2 || weights.some(({ zone, cpu }) => zone === '' || cpu === 0))
    return 'Insufficient Node information: allocatable CPU or zone not specified on one or more nodes';
  const sizes = `(${endpoints.length} endpoints, ${byZone.size} zones)`;
  if (endpoints.length < byZone.size) return `Insufficient number of endpoints ${sizes}`;
  const cpuOf = (some: typeof weights): number => some.reduce((sum, { cpu }) => sum + cpu, 0);
  const totalCpu = cpuOf(weights);
  // A fixed order keeps the hints the same from one call to the next.
  const ordered = endpoints.toSorted((a, b) => ((a.targetRef?.name ?? '') < (b.targetRef?.name ?? '') ? -1 : 1));
  const members = groupBy(ordered, ({ zone = '' }) => zone);
  const zones = [...byZone].map(([name, own]): Zone => {
    const fair = (cpuOf(own) / totalCpu) * endpoints.length;
    const least = Math.ceil(fair * (1 / MAX_LOAD));
    return { name, least, wanted: Math.max(fair, least), endpoints: members.get(name) ?? [] };
  });
  if (zones.reduce((sum, { least }) => sum + least, 0) > endpoints.length)
    return `Unable to allocate minimum required endpoints to each zone without exceeding overload threshold ${sizes}`;
  if (members.has('')) return 'One or more endpoints do not have a zone specified';
  for (const endpoint of endpoints) endpoint.hints = { forZones: [{ name: endpoint.zone ?? '' }] };
  rebalance(zones);
  return undefined;
}

interface Zone {
  readonly name: string;
  readonly least: number;
  readonly wanted: number;
  readonly endpoints: Endpoint[];
}

/** Lends endpoints to other zones while one side is off by a whole endpoint, and the other by half of one. */
function rebalance(zones: readonly Zone[]): void {
  const excess = ({ endpoints, wanted }: Zone): number => endpoints.length - wanted;
  for (;;) {
    const from = zones.reduce((a, b) => (excess(b) > excess(a) ? b : a));
    const to = zones.reduce((a, b) => (excess(b) < excess(a) ? b : a));
    const gaps = [excess(from), -excess(to)];
    const moved = Math.max(...gaps) >= 1 && Math.min(...gaps) >= 0.5 && from.endpoints.pop();
    if (!moved) return;
    moved.hints = { forZones: [{ name: to.name }] };
    to.endpoints.push(moved);
  }
}
