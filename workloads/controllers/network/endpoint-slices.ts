import { type Node, node as nodeShape } from '../../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { type Service, service as serviceShape } from '../../../apiserver/api/core/service.ts';
import {
  type Endpoint,
  type EndpointPort,
  type EndpointSlice,
  endpointSlice as sliceShape,
} from '../../../apiserver/api/discovery/endpoint-slice.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, type Key, type Watch } from '../../../apiserver/controller-api/watches.ts';
import { sortedJson } from '../../../apiserver/scheme/exact-json.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import { groupBy } from '../../../apiserver/scheme/lists.ts';
import { controllerReference, isControlledBy } from '../claim.ts';
import { byNode, isReady } from '../core/pod-state.ts';
import { selectedBy } from '../selection.ts';
import {
  groupByPorts,
  HEADLESS,
  hostnameOf,
  isHeadless,
  isManaged,
  labelsOf,
  podsOfServices,
  reachablePods,
  referenceTo,
  seemsIncomplete,
  selectedPods,
  servicesOf,
} from './service-pods.ts';
import { TriggerTimes, withTriggerTime } from './trigger-times.ts';
import { addZoneHints, hasTopologyMode, zoneChanges } from './zone-hints.ts';

/** Labels of every EndpointSlice that a controller keeps: the Service, and the controller. */
export const SERVICE = 'kubernetes.io/service-name';
export const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by';
const MANAGER = 'endpointslice-controller.k8s.io';
/** Source: --max-endpoints-per-slice. */
const MAX_ENDPOINTS = 100;

/** The endpoints of one address family with the same ports. */
interface Group {
  readonly family: 'IPv4' | 'IPv6';
  readonly ports: EndpointPort[];
  /** The endpoints by Pod uid. */
  readonly endpoints: Map<string, Endpoint>;
}

/** Lists the addresses behind each Service in EndpointSlices of up to a hundred. Source: staging/src/k8s.io/endpointslice. */
export function endpointSliceController(): ControllerRecord {
  const triggers = new TriggerTimes();
  return defineController({
    name: 'endpointslice',
    component: 'endpoint-slice-controller',
    watches: [
      each(serviceShape),
      podsOfServices,
      zoneChanges,
      newNodes,
      changesOf(sliceShape, ({ metadata }) => {
        const name = metadata.labels?.[MANAGED_BY] === MANAGER ? metadata.labels[SERVICE] : undefined;
        return name === undefined ? [] : [{ namespace: metadata.namespace ?? '', name }];
      }),
    ],
    begin: () => triggers.forgetAll(),
    async reconcile(key, tools) {
      const first = triggers.isNew(key) ? tools.get(serviceShape, key.namespace, key.name) : undefined;
      if (first !== undefined && seemsIncomplete(tools, first, tools.controlledBy(sliceShape, first)[0]))
        await tools.fresh(sliceShape, podShape);
      const service = tools.get(serviceShape, key.namespace, key.name);
      if (service === undefined) triggers.forget(key);
      // A deleted Service's slices are garbage collected.
      if (service === undefined || !isManaged(service)) return;
      const slices = slicesOf(tools, key);
      const pods = selectedPods(tools, service);
      const own = slices.filter((slice) => isControlledBy(slice, service));
      await publish(tools, service, { pods, own, triggerTime: triggers.next(service, pods) });
      // The Service's deletion may be orphaning its slices.
      if (service.metadata.deletionTimestamp) return;
      // Others, such as restored ones, are replaced and not adopted: the garbage collector may be about to delete them.
      for (const slice of slices) if (!isControlledBy(slice, service)) await tools.remove(sliceShape, slice);
    },
  });
}

/** A Node that registers after its Pods were bound to it wakes their Services. */
const newNodes: Watch = changesOf(nodeShape, ({ metadata: { name = '' } }, caches, { before }) =>
  before === undefined
    ? (caches.of(podShape)?.indexed(byNode, name) ?? []).flatMap((pod) => servicesOf(pod, caches))
    : [],
);

/** Finds a Service's slices by their labels, as proxies do, whatever their owner. */
const slicesOf = (tools: Tools, { namespace, name }: Key): readonly EndpointSlice[] =>
  selectedBy(tools, sliceShape, namespace, { matchLabels: { [MANAGED_BY]: MANAGER, [SERVICE]: name } }).filter(
    ({ metadata }) => !metadata.deletionTimestamp,
  );

/** Updates, creates and deletes the Service's own slices so that they list its Pods. */
async function publish(
  tools: Tools,
  service: Service,
  {
    pods,
    own,
    triggerTime,
  }: {
    readonly pods: readonly Pod[];
    readonly own: readonly EndpointSlice[];
    readonly triggerTime: string | undefined;
  },
): Promise<void> {
  const labels = {
    ...labelsOf(service, [HEADLESS, SERVICE, MANAGED_BY]),
    ...(isHeadless(service) ? { [HEADLESS]: '' } : {}),
    [SERVICE]: service.metadata.name ?? '',
    [MANAGED_BY]: MANAGER,
  };
  const groups = groupsOf(tools, service, reachablePods(pods, { terminating: true }));
  if (hasTopologyMode(service))
    for (const [family, some] of groupBy(groups, (group) => group.family)) {
      const endpoints = some.flatMap((group) => [...group.endpoints.values()]);
      addZoneHints(tools, service, { family, endpoints, slices: own });
    }
  const byPorts = groupBy(own, ({ addressType, ports }) => portsKey(addressType, ports));
  const wanted = new Set(groups.map(({ family, ports }) => portsKey(family, ports)));
  const unwanted = [...byPorts].flatMap(([key, slices]) => (wanted.has(key) ? [] : slices));
  const spare = groupBy(unwanted, ({ addressType }) => addressType);
  for (const group of groups) {
    const slices = byPorts.get(portsKey(group.family, group.ports)) ?? spare.get(group.family)?.splice(0, 1) ?? [];
    await fill(tools, service, { group, slices, labels, triggerTime });
  }
  for (const slice of [...spare.values()].flat()) await tools.remove(sliceShape, slice);
}

/** Returns a key that is equal for slices that can hold the same endpoints. */
export const portsKey = (addressType: string, ports: EndpointSlice['ports']): string =>
  sortedJson([addressType, ports ?? []] as Json);

/** Groups the endpoints. Without Pods, each family gets an empty group, so that an empty slice exists. */
function groupsOf(tools: Tools, service: Service, pods: readonly Pod[]): readonly Group[] {
  const families = (service.spec.ipFamilies ?? ['IPv4']) as Group['family'][];
  const groups = new Map<string, Group>();
  for (const [i, { ports, pods: members }] of groupByPorts(service, pods).entries())
    for (const pod of members) {
      const home = tools.get(nodeShape, '', pod.spec.nodeName ?? '');
      // No kubelet is left to report that the Pod of a deleted Node is not ready.
      if (home === undefined && service.spec.publishNotReadyAddresses !== true) continue;
      for (const family of families) {
        const addresses = (pod.status.podIPs ?? [])
          .map(({ ip }) => ip)
          .filter((ip) => ip.includes(':') === (family === 'IPv6'));
        if (addresses.length === 0) continue;
        const key = `${family} ${i}`;
        const group = groups.get(key) ?? { family, ports, endpoints: new Map() };
        groups.set(key, group);
        group.endpoints.set(pod.metadata.uid ?? '', endpointOf(service, pod, { addresses, home }));
      }
    }
  const empty = families.filter((family) => ![...groups.values()].some((group) => group.family === family));
  return [...groups.values(), ...empty.map((family) => ({ family, ports: [], endpoints: new Map() }))];
}

/** Distributes endpoints: existing ones stay in their slice, and new ones go to slices with free space. */
async function fill(
  tools: Tools,
  service: Service,
  {
    group,
    slices,
    labels,
    triggerTime,
  }: {
    readonly group: Group;
    readonly slices: readonly EndpointSlice[];
    readonly labels: Record<string, string>;
    readonly triggerTime: string | undefined;
  },
): Promise<void> {
  const missing = new Map(group.endpoints);
  const contents = slices.map((slice) => {
    const kept: Endpoint[] = [];
    for (const { targetRef } of slice.endpoints ?? []) {
      const uid = targetRef?.uid ?? '';
      const endpoint = missing.get(uid);
      if (endpoint !== undefined) kept.push(endpoint);
      missing.delete(uid);
    }
    return { slice, endpoints: kept };
  });
  const rest = [...missing.values()];
  for (const { endpoints } of contents)
    endpoints.push(...rest.splice(0, Math.max(0, MAX_ENDPOINTS - endpoints.length)));
  const isNeeded = (endpoints: readonly Endpoint[], i: number): boolean =>
    endpoints.length > 0 || (group.endpoints.size === 0 && i === 0);
  for (const [i, { slice, endpoints }] of contents.entries()) {
    if (!isNeeded(endpoints, i)) await tools.remove(sliceShape, slice);
    else if (
      !same(slice.endpoints ?? [], endpoints) ||
      !same(slice.ports ?? [], group.ports) ||
      !same(slice.metadata.labels, labels)
    )
      await tools.update<EndpointSlice>(sliceShape, slice, (draft) => {
        draft.endpoints = endpoints;
        draft.ports = group.ports;
        draft.metadata.labels = labels;
        draft.metadata.annotations = withTriggerTime(draft.metadata.annotations, triggerTime);
      });
  }
  // A new slice would block a deletion in the foreground again.
  if (service.metadata.deletionTimestamp) return;
  const isFirst = slices.length === 0 && group.endpoints.size === 0;
  for (let at = 0; at < rest.length || (isFirst && at === 0); at += MAX_ENDPOINTS)
    await tools.create<EndpointSlice>(sliceShape, {
      metadata: {
        namespace: service.metadata.namespace ?? '',
        generateName: `${service.metadata.name}-`,
        labels,
        annotations: withTriggerTime(undefined, triggerTime),
        ownerReferences: [controllerReference(serviceShape, service)],
      },
      addressType: group.family,
      endpoints: rest.slice(at, at + MAX_ENDPOINTS),
      ports: group.ports,
    });
}

function endpointOf(
  service: Service,
  pod: Pod,
  { addresses, home }: { readonly addresses: string[]; readonly home: Node | undefined },
): Endpoint {
  const serving = isReady(pod);
  const terminating = Boolean(pod.metadata.deletionTimestamp);
  const ready = service.spec.publishNotReadyAddresses === true || (serving && !terminating);
  const hostname = hostnameOf(pod, service);
  const zone = home?.metadata.labels?.['topology.kubernetes.io/zone'];
  return {
    addresses,
    conditions: { ready, serving, terminating },
    ...(hostname === undefined ? {} : { hostname }),
    targetRef: referenceTo(pod),
    ...(pod.spec.nodeName ? { nodeName: pod.spec.nodeName } : {}),
    ...(zone ? { zone } : {}),
    ...(ready && !hasTopologyMode(service) ? hintsOf(service, { zone, nodeName: pod.spec.nodeName }) : {}),
  };
}

/** Returns the hints by which kube-proxy follows `trafficDistribution`. Source: endpointslice/trafficdist. */
function hintsOf(
  { spec: { trafficDistribution } }: Service,
  { zone, nodeName }: { readonly zone: string | undefined; readonly nodeName: string | undefined },
): Pick<Endpoint, 'hints'> {
  if (!['PreferClose', 'PreferSameZone', 'PreferSameNode'].includes(trafficDistribution ?? '')) return {};
  const hints = {
    ...(zone ? { forZones: [{ name: zone }] } : {}),
    ...(nodeName && trafficDistribution === 'PreferSameNode' ? { forNodes: [{ name: nodeName }] } : {}),
  };
  return Object.keys(hints).length === 0 ? {} : { hints };
}
