import { type ClusterObjects, type ServiceName, slicesOf } from '../../apiserver/api/cluster-objects.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import { LOCAL_PORT } from '../../apiserver/api/simulation.ts';
import { isSimulatedAddress } from './addresses.ts';

/**
 * Reports whether only simulated Pods can be behind a Service in a cluster without real nodes: it selects at least one
 * Pod or workload, and has no real endpoint, ready or not, and no local port.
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
  return hasPods(namespace, isSelected, objects);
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
