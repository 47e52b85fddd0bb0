import type { Node } from '../../api/core/node.ts';
import type { Pod } from '../../api/core/pod.ts';
import type { Service } from '../../api/core/service.ts';
import { isSimulatedAddress, SIMULATED } from '../../api/core/simulated-node.ts';
import type { EndpointSlice } from '../../api/discovery/endpoint-slice.ts';
import type { ClusterObjects } from '../services.ts';

interface ServiceName {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}

/** On a Service: the port on 127.0.0.1 that serves all of its ports, or pairs such as `443=9443,80=8080`. */
export const LOCAL_PORT = 'simulation.keelson/local-port';

/**
 * Reports whether only simulated Pods can be behind a Service: it selects at least one Pod or workload, it has no real
 * endpoint, ready or not, and no local port, and the cluster has no real node. Without the last condition, a user who
 * may create a Pod next to a real webhook could disable that webhook while its own Pods are gone.
 */
export async function isSimulatedService(
  { namespace = '', name = '' }: ServiceName,
  objects: ClusterObjects,
): Promise<boolean> {
  const { metadata, spec } = (await objects.find<Service>('services', namespace, name)) ?? {};
  const selector = Object.entries(spec?.selector ?? {});
  if (selector.length === 0 || spec?.type === 'ExternalName' || metadata?.annotations?.[LOCAL_PORT]) return false;
  const endpoints = (await slicesOf({ namespace, name }, objects)).flatMap((slice) => slice.endpoints ?? []);
  if (!endpoints.every(({ addresses }) => (addresses ?? []).every(isSimulatedAddress))) return false;
  const isSelected = (pod: Labelled): boolean =>
    selector.every(([key, value]) => pod.metadata?.labels?.[key] === value);
  return (await hasPods(namespace, isSelected, objects)) && hasOnlySimulatedNodes(objects);
}

interface Labelled {
  readonly metadata?: Pick<Pod['metadata'], 'labels'>;
}

interface Workload {
  readonly spec: { readonly replicas?: number; readonly template: Labelled };
}

/** The Pods of a workload count before they exist, because a chart creates objects for its webhook right away. */
async function hasPods(
  namespace: string,
  isSelected: (pod: Labelled) => boolean,
  objects: ClusterObjects,
): Promise<boolean> {
  if ((await objects.list<Pod>('pods', namespace)).some(isSelected)) return true;
  for (const kind of ['deployments.apps', 'statefulsets.apps', 'daemonsets.apps']) {
    const workloads = await objects.list<Workload>(kind, namespace);
    if (workloads.some(({ spec }) => spec.replicas !== 0 && isSelected(spec.template))) return true;
  }
  return false;
}

/** Reports whether the cluster has nodes and all of them are simulated. */
export async function hasOnlySimulatedNodes(objects: ClusterObjects): Promise<boolean> {
  const nodes = await objects.list<Node>('nodes');
  return nodes.length > 0 && nodes.every(isSimulatedNode);
}

/** Reports whether a host is a simulated address. A cluster without simulated nodes may use these ranges for real. */
export async function isSimulatedHost(host: string, objects: ClusterObjects): Promise<boolean> {
  return isSimulatedAddress(host) && (await objects.list<Node>('nodes')).some(isSimulatedNode);
}

/** Returns the EndpointSlices of a Service. */
export async function slicesOf(
  { namespace = '', name }: ServiceName,
  objects: ClusterObjects,
): Promise<readonly EndpointSlice[]> {
  const all = await objects.list<EndpointSlice>('endpointslices.discovery.k8s.io', namespace);
  return all.filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name);
}

/** Returns the reason why a Service is not called. */
export const simulatedServiceText = ({ namespace, name }: ServiceName): string =>
  `the Pods of service ${namespace}/${name} are simulated, so no server runs there`;

const isSimulatedNode = ({ metadata }: Node): boolean => metadata.labels?.[SIMULATED] !== undefined;
