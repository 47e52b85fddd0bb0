import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { type Service, type ServicePort, service as serviceShape } from '../../../apiserver/api/core/service.ts';
import { hasLabels } from '../../../apiserver/api/meta/label-selector.ts';
import type { Informers } from '../../../apiserver/controller-api/informer.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, type Key, keyOf, type Watch } from '../../../apiserver/controller-api/watches.ts';
import { groupBy } from '../../../apiserver/scheme/lists.ts';
import { hasEnded, isReady } from '../core/pod-state.ts';
import { selectedBy } from '../selection.ts';

/** Code shared by Endpoints and EndpointSlices. Source: staging/src/k8s.io/endpointslice. */

export const HEADLESS = 'service.kubernetes.io/headless';

/** Services without a selector get their endpoints from elsewhere. */
export const isManaged = ({ spec }: Service): boolean => spec.selector !== undefined && spec.type !== 'ExternalName';
export const isHeadless = ({ spec }: Service): boolean => !spec.clusterIP || spec.clusterIP === 'None';

export const selectsPod = ({ spec }: Service, { metadata }: Pod): boolean =>
  spec.selector !== undefined && hasLabels(metadata.labels, spec.selector);

/** Pods wake the Services that select them. Only changes that affect endpoints count. */
export const podsOfServices: Watch = changesOf(podShape, (pod, caches, { now, before }) =>
  now !== undefined && before !== undefined && factsOf(now) === factsOf(before) ? [] : servicesOf(pod, caches),
);

/** Returns the keys of the Services that select a Pod. */
export const servicesOf = (pod: Pod, caches: Informers): readonly Key[] =>
  (caches.of(serviceShape)?.list(pod.metadata.namespace ?? '') ?? []).filter((one) => selectsPod(one, pod)).map(keyOf);

const factsOf = (pod: Pod): string =>
  JSON.stringify([pod.metadata.labels, pod.metadata.deletionTimestamp, isReady(pod), hasEnded(pod), pod.status.podIPs]);

/** Returns all Pods that the Service selects. */
export const selectedPods = (tools: Tools, { metadata, spec: { selector } }: Service): readonly Pod[] =>
  selectedBy(tools, podShape, metadata.namespace ?? '', selector && { matchLabels: selector });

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

/** A port of a Service, with the number that it has on a Pod. */
export interface ResolvedPort {
  readonly name: string;
  readonly protocol: string;
  readonly port: number;
  readonly appProtocol?: string;
}

/**
 * Groups Pods by the ports that they offer for a Service. A port whose name a Pod lacks is left out. The Service's ports
 * are visited once for each group, not for each Pod.
 */
export function groupByPorts(
  { spec: { ports = [] } }: Service,
  pods: readonly Pod[],
): readonly { readonly ports: ResolvedPort[]; readonly pods: readonly Pod[] }[] {
  const wanted = new Set(ports.flatMap((port) => targetNameOf(port) ?? []));
  const members = pods.map((pod) => ({ pod, numbers: namedPortsOf(pod, wanted) }));
  return [...groupBy(members, ({ numbers }) => [...numbers].sort().join()).values()].map((group) => ({
    pods: group.map(({ pod }) => pod),
    ports: ports.flatMap((one) => {
      const { name = '', protocol = 'TCP', appProtocol } = one;
      const target = targetNameOf(one);
      const port = target === undefined ? Number(one.targetPort || one.port) : group[0]?.numbers.get(target);
      return port === undefined ? [] : { name, protocol, port, ...(appProtocol === undefined ? {} : { appProtocol }) };
    }),
  }));
}

const targetNameOf = ({ targetPort, protocol = 'TCP' }: ServicePort): string | undefined =>
  typeof targetPort === 'string' && targetPort !== '' ? `${protocol}/${targetPort}` : undefined;

/** Returns the numbers of the wanted ports, by `protocol/name`. The first container with such a port counts. */
function namedPortsOf({ spec }: Pod, wanted: ReadonlySet<string>): ReadonlyMap<string, number> {
  const numbers = new Map<string, number>();
  if (wanted.size === 0) return numbers;
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  for (const { ports = [] } of [...(spec.containers ?? []), ...sidecars])
    for (const { name = '', protocol, containerPort } of ports) {
      const key = `${protocol || 'TCP'}/${name}`;
      if (wanted.has(key) && !numbers.has(key)) numbers.set(key, containerPort);
    }
  return numbers;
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
