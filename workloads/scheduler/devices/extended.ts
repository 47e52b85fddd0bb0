import type { ContainerExtendedResourceRequest, Pod } from '../../../apiserver/api/core/pod.ts';
import { type DeviceClass, deviceClass } from '../../../apiserver/api/resource/device-class.ts';
import {
  type DeviceRequest,
  type ResourceClaim,
  resourceClaim,
} from '../../../apiserver/api/resource/resource-claim.ts';
import type { Index } from '../../../apiserver/controller-api/informer.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { isAvailable } from '../../../apiserver/scheme/features.ts';
import { amountOf, requestsOf } from '../requests.ts';

/** Extended resources that DeviceClasses provide. Source: pkg/scheduler dynamicresources. */

const MARK = 'resource.kubernetes.io/extended-resource-claim';

/** The class that provides each resource. */
export type Providers = ReadonlyMap<string, DeviceClass>;

const byResource: Index<DeviceClass> = ({ metadata, spec }) => [
  `deviceclass.resource.kubernetes.io/${metadata.name}`,
  ...(spec.extendedResourceName ? [spec.extendedResourceName] : []),
];

const createdMs = ({ metadata }: DeviceClass): number => Date.parse(metadata.creationTimestamp ?? '');

/** Returns the classes for a Pod's requests. Of several, the newest counts, and then the first by name. */
export function providersOf({ spec }: Pod, tools: Tools): Providers {
  const providers = new Map<string, DeviceClass>();
  for (const [name, amount] of requestsOf(spec)) {
    if (amount === 0 || !name.includes('/') || !isAvailable(tools.features, { gate: 'DRAExtendedResource' })) continue;
    const [newest] = tools
      .indexed(deviceClass, byResource, name)
      .toSorted((a, b) => createdMs(b) - createdMs(a) || ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1));
    if (newest !== undefined) providers.set(name, newest);
  }
  return providers;
}

/** Returns the claims that earlier attempts have created for a Pod's extended resources. */
export const extendedClaimsOf = (pod: Pod, tools: Tools): readonly ResourceClaim[] =>
  tools
    .controlledBy(resourceClaim, pod)
    .filter(({ metadata }) => metadata.annotations?.[MARK] === 'true' && !metadata.deletionTimestamp);

/** A claim for extended resources, and the requests in it that serve each container. */
export interface ExtendedClaim {
  readonly type: 'extended';
  readonly claim: ResourceClaim;
  readonly requestMappings: ContainerExtendedResourceRequest[];
}

/** Returns the claim that gets a Pod the resources of `providers`. */
export function extendedClaimFor(pod: Pod, providers: Providers): ExtendedClaim {
  const requests: DeviceRequest[] = [];
  const requestMappings: ContainerExtendedResourceRequest[] = [];
  for (const [resourceName, { metadata }] of providers)
    for (const { name, count, users } of portionsOf(pod, resourceName)) {
      requests.push({ name, exactly: { deviceClassName: metadata.name ?? '', allocationMode: 'ExactCount', count } });
      for (const containerName of users) requestMappings.push({ containerName, resourceName, requestName: name });
    }
  requests.sort((a, b) => (a.name < b.name ? -1 : 1));
  const { namespace = '', name = '', uid = '' } = pod.metadata;
  const metadata = {
    namespace,
    generateName: `${name.slice(0, 200).replace(/\.$/, '')}-extended-resources-`,
    annotations: { [MARK]: 'true' },
    ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid, controller: true }],
  };
  const type = { apiVersion: 'resource.k8s.io/v1', kind: 'ResourceClaim' } as const;
  return {
    type: 'extended',
    claim: { ...type, metadata, spec: { devices: { requests } }, status: {} },
    requestMappings,
  };
}

/** A request for devices, and the containers that get them. */
interface Portion {
  name: string;
  count: number;
  readonly users: string[];
}

/**
 * Each container and sidecar gets devices of its own. An init container borrows those of the containers that start
 * after it, and all init containers share one request for the rest.
 */
function portionsOf({ spec }: Pod, resourceName: string): readonly Portion[] {
  const { initContainers = [] } = spec;
  const later: Portion[] = [];
  const rest: Portion = { name: '', count: 0, users: [] };
  for (const [i, container] of [...[...initContainers, ...(spec.containers ?? [])].entries()].reverse()) {
    const { requests = {} } = container.resources;
    let count = amountOf(requests[resourceName] ?? '0') / 1000;
    if (count === 0) continue;
    const name = `container-${i}-request-${Object.keys(requests).sort().indexOf(resourceName)}`;
    if (i >= initContainers.length || container.restartPolicy === 'Always') {
      later.unshift({ name, count, users: [container.name] });
      continue;
    }
    for (const portion of later) {
      portion.users.push(container.name);
      count -= portion.count;
      if (count <= 0) break;
    }
    if (count > 0) rest.users.push(container.name);
    if (count >= rest.count) Object.assign(rest, { name, count });
  }
  return rest.count > 0 ? [...later, rest] : later;
}
