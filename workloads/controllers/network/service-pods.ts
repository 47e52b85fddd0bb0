import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { type Service, type ServicePort, service as serviceShape } from '../../../apiserver/api/core/service.ts';
import type { Tools } from '../../../apiserver/client/record.ts';
import { changesOf, keyOf, type Watch } from '../../../apiserver/client/watches.ts';
import { hasEnded, isReady } from '../core/pod-state.ts';

/** Code shared by Endpoints and EndpointSlices. Source: staging/src/k8s.io/endpointslice. */

export const HEADLESS = 'service.kubernetes.io/headless';

/** Services without a selector get their endpoints from elsewhere. */
export const isManaged = ({ spec }: Service): boolean => spec.selector !== undefined && spec.type !== 'ExternalName';
export const isHeadless = ({ spec }: Service): boolean => !spec.clusterIP || spec.clusterIP === 'None';

export const selectsPod = ({ spec }: Service, { metadata }: Pod): boolean =>
  spec.selector !== undefined &&
  Object.entries(spec.selector).every(([key, value]) => metadata.labels?.[key] === value);

/** Pods wake the Services that select them. Only changes that affect endpoints count. */
export const podsOfServices: Watch = changesOf(podShape, (pod, caches, { now, before }) => {
  const services = caches.of(serviceShape)?.list(pod.metadata.namespace ?? '') ?? [];
  if (services.length === 0 || (now !== undefined && before !== undefined && factsOf(now) === factsOf(before)))
    return [];
  return services.filter((service) => selectsPod(service, pod)).map(keyOf);
});

const factsOf = (pod: Pod): string =>
  JSON.stringify([pod.metadata.labels, pod.metadata.deletionTimestamp, isReady(pod), hasEnded(pod), pod.status.podIPs]);

/** Returns all Pods that the Service selects. */
export const selectedPods = (tools: Tools, service: Service): readonly Pod[] =>
  tools.list(podShape, service.metadata.namespace ?? '').filter((pod) => selectsPod(service, pod));

/** Returns the Pods that have an address and run. `terminating`: those that are being deleted, too. */
export const reachablePods = (
  pods: readonly Pod[],
  { terminating }: { readonly terminating: boolean },
): readonly Pod[] =>
  pods.filter(
    (pod) =>
      !hasEnded(pod) &&
      Boolean(pod.status.podIP || pod.status.podIPs?.length) &&
      (terminating || !pod.metadata.deletionTimestamp),
  );

/** Returns the number of a Service's port on a Pod, or undefined if the Pod has none of that name. */
export function portOn({ spec }: Pod, { targetPort, port, protocol = 'TCP' }: ServicePort): number | undefined {
  if (targetPort === undefined || targetPort === 0 || targetPort === '') return port;
  if (typeof targetPort === 'number') return targetPort;
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  return [...(spec.containers ?? []), ...sidecars]
    .flatMap(({ ports = [] }) => ports)
    .find((one) => one.name === targetPort && (one.protocol || 'TCP') === protocol)?.containerPort;
}

export const hostnameOf = ({ spec }: Pod, { metadata }: Service): string | undefined =>
  spec.hostname && spec.subdomain === metadata.name ? spec.hostname : undefined;

export const referenceTo = ({ metadata }: Pod) => ({
  kind: 'Pod',
  namespace: metadata.namespace ?? '',
  name: metadata.name ?? '',
  uid: metadata.uid ?? '',
});

/** Returns the Service's labels without those that the controllers manage. */
export function labelsOf({ metadata }: Service, own: readonly string[]): Record<string, string> {
  return Object.fromEntries(Object.entries(metadata.labels ?? {}).filter(([key]) => !own.includes(key)));
}

/**
 * Reports whether the caches show a Service without its endpoints or without Pods. An undelete writes them all at once,
 * so for a new Service that may only mean that a cache is behind.
 */
export const seemsIncomplete = (tools: Tools, service: Service, endpoints: object | undefined): boolean =>
  isManaged(service) && (endpoints === undefined || selectedPods(tools, service).length === 0);
