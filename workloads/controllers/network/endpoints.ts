import {
  type EndpointAddress,
  type EndpointPort,
  type EndpointSubset,
  type Endpoints,
  endpoints as endpointsShape,
} from '../../../apiserver/api/core/endpoints.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { type Service, service as serviceShape } from '../../../apiserver/api/core/service.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { type ControllerRecord, defineController } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, existing, keyOf } from '../../../apiserver/controller-api/watches.ts';
import { isReady } from '../core/pod-state.ts';
import { type PortGroup, repackSubsets } from './repack-subsets.ts';
import {
  groupByPorts,
  HEADLESS,
  hostnameOf,
  isHeadless,
  isManaged,
  labelsOf,
  podsOfServices,
  type ResolvedPort,
  reachablePods,
  referenceTo,
  seemsIncomplete,
  selectedPods,
} from './service-pods.ts';
import { TriggerTimes, withTriggerTime } from './trigger-times.ts';

const MANAGED_BY = 'endpoints.kubernetes.io/managed-by';
const OVER_CAPACITY = 'endpoints.kubernetes.io/over-capacity';
/** Maximum number of addresses in an Endpoints object. Source: pkg/controller/endpoint maxCapacity. */
const MAX_ADDRESSES = 1_000;

/** Lists the addresses behind each Service in an Endpoints object with its name. Source: pkg/controller/endpoint. */
export function endpointsController(): ControllerRecord {
  const triggers = new TriggerTimes();
  return defineController({
    name: 'endpoints',
    component: 'endpoint-controller',
    watches: [
      each(serviceShape),
      podsOfServices,
      // Endpoints without a Service are left over if they exist at the start. Later, a restore may be under way.
      existing(endpointsShape),
      changesOf(endpointsShape, (one, caches, { before }) => {
        const key = keyOf(one);
        return before !== undefined && caches.of(serviceShape)?.get(key.namespace, key.name) ? [key] : [];
      }),
    ],
    begin: () => triggers.forgetAll(),
    async reconcile(key, tools) {
      const { namespace, name } = key;
      const first = tools.get(serviceShape, namespace, name);
      const seen = tools.get(endpointsShape, namespace, name);
      if (triggers.isNew(key) && (first === undefined ? seen !== undefined : seemsIncomplete(tools, first, seen)))
        await tools.fresh(serviceShape, endpointsShape, podShape);
      const service = tools.get(serviceShape, namespace, name);
      const current = tools.get(endpointsShape, namespace, name);
      if (service === undefined) {
        triggers.forget(key);
        if (current?.metadata.labels?.[MANAGED_BY] !== undefined) await tools.remove(endpointsShape, current);
        return;
      }
      if (!isManaged(service)) return;
      const selected = selectedPods(tools, service);
      const triggerTime = triggers.next(service, selected);
      const pods = reachablePods(selected, { terminating: service.spec.publishNotReadyAddresses === true });
      const labels = {
        ...labelsOf(service, [HEADLESS, MANAGED_BY]),
        [MANAGED_BY]: 'endpoint-controller',
        ...(isHeadless(service) ? { [HEADLESS]: '' } : {}),
      };
      const subsets = subsetsOf(service, pods.slice(0, MAX_ADDRESSES));
      const capacity = pods.length > MAX_ADDRESSES ? { [OVER_CAPACITY]: 'truncated' } : {};
      if (current === undefined) {
        const annotations = withTriggerTime(capacity, triggerTime);
        await tools.create<Endpoints>(endpointsShape, { metadata: { namespace, name, labels, annotations }, subsets });
        return;
      }
      if (same(current.subsets ?? [], subsets) && same(current.metadata.labels, labels)) return;
      await tools.update<Endpoints>(endpointsShape, current, (draft) => {
        draft.subsets = subsets;
        draft.metadata.labels = labels;
        const { [OVER_CAPACITY]: _, ...others } = draft.metadata.annotations ?? {};
        draft.metadata.annotations = withTriggerTime({ ...others, ...capacity }, triggerTime);
      });
    },
  });
}

/** Ports that the same addresses offer are one subset. */
function subsetsOf(service: Service, pods: readonly Pod[]): EndpointSubset[] {
  const needsNoPorts = isHeadless(service) && (service.spec.ports ?? []).length === 0;
  const isIn = (pod: Pod): boolean => service.spec.publishNotReadyAddresses === true || isReady(pod);
  const addressed = pods.filter((pod) => ipOf(service, pod) !== undefined);
  const subsets = groupByPorts(service, addressed)
    .filter(({ ports }) => ports.length > 0 || needsNoPorts)
    .map((group) => {
      const addresses = group.pods.map((pod) => ({ address: addressOf(service, pod), isReady: isIn(pod) }));
      return [JSON.stringify(group.ports), subsetOf({ ports: group.ports.map(portOf), addresses })] as const;
    })
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, subset]) => subset);
  return subsets.length > 1 ? repackSubsets(subsets).map(subsetOf) : subsets;
}

function subsetOf({ ports, addresses }: PortGroup): EndpointSubset {
  const sorted = addresses.toSorted((a, b) => (a.address.ip < b.address.ip ? -1 : 1));
  const ready = sorted.flatMap((one) => (one.isReady ? one.address : []));
  const notReady = sorted.flatMap((one) => (one.isReady ? [] : one.address));
  return {
    ...(ready.length === 0 ? {} : { addresses: ready }),
    ...(notReady.length === 0 ? {} : { notReadyAddresses: notReady }),
    ...(ports.length === 0 ? {} : { ports: [...ports] }),
  };
}

const portOf = ({ name, port, ...rest }: ResolvedPort): EndpointPort => ({
  ...(name === '' ? {} : { name }),
  port,
  ...rest,
});

/** Returns the Pod's address in the Service's primary family. */
const ipOf = ({ spec }: Service, { status }: Pod): string | undefined =>
  [status.podIP, ...(status.podIPs ?? []).map(({ ip }) => ip)].find(
    (ip) => ip && (spec.ipFamilies === undefined || ip.includes(':') === (spec.ipFamilies[0] === 'IPv6')),
  );

function addressOf(service: Service, pod: Pod): EndpointAddress {
  const hostname = hostnameOf(pod, service);
  const { nodeName } = pod.spec;
  return {
    ip: ipOf(service, pod) ?? '',
    ...(hostname === undefined ? {} : { hostname }),
    ...(nodeName ? { nodeName } : {}),
    targetRef: referenceTo(pod),
  };
}
