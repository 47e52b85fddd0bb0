/** Reads the cluster's own objects. Errors: those of `Read`. */

import { authorityOf } from '../../apiserver/admission/extensions/service-endpoint.ts';
import type { Endpoints } from '../../apiserver/api/core/endpoints.ts';
import type { Event } from '../../apiserver/api/core/event.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import { listAll, type Read } from '../../kube-client/list.ts';
import { acceptsAddons, type NodeState } from '../nodes/node-state.ts';
import { findPodError, isCritical, isKubeProxy, isReady, mayBePlugin, podName } from '../nodes/pod-state.ts';
import { CHECK_LIMITS } from './limits.ts';
import type { Dns, FailingPod, Probe, Residents } from './model.ts';

const SYSTEM = '/api/v1/namespaces/kube-system';
const OF_DNS = 'labelSelector=k8s-app%3Dkube-dns';

/** Returns the Pods of a node. */
export const readPodsOn = (read: Read, node: string): Promise<readonly Pod[]> =>
  listAll(read, `/api/v1/pods?fieldSelector=spec.nodeName%3D${node}`);

/** Returns the error of a Pod, from its status or its events. */
export async function readPodError(read: Read, pod: Pod): Promise<string | undefined> {
  const { namespace, name } = pod.metadata;
  const events = `/api/v1/namespaces/${namespace}/events?fieldSelector=involvedObject.name%3D${name}`;
  return findPodError(pod) ?? findPodError(pod, await listAll<Event>(read, events));
}

/** Summarizes the Pods of a node. */
export async function readResidents(read: Read, node: string): Promise<Residents> {
  const pods = await readPodsOn(read, node);
  return {
    hasKubeProxy: pods.some(isKubeProxy),
    showNetwork: pods.some((pod) => mayBePlugin(pod) || (!pod.spec.hostNetwork && Boolean(pod.status.podIP))),
    failing: await readFailing(read, pods.filter(isCritical)),
  };
}

async function readFailing(read: Read, pods: readonly Pod[]): Promise<readonly FailingPod[]> {
  const failing: FailingPod[] = [];
  for (const pod of pods.filter((each) => !isReady(each)).slice(0, CHECK_LIMITS.endpoints)) {
    const error = await readPodError(read, pod);
    if (error !== undefined) failing.push({ name: podName(pod), error });
  }
  return failing;
}

/** Returns the state of the cluster's DNS, which all common installers label as kube-dns. */
export async function readDns(read: Read, nodes: readonly NodeState[]): Promise<Dns> {
  const servers = await readDnsServers(read);
  if (servers?.length) return { state: 'up', servers };
  const pods = await listAll<Pod>(read, `${SYSTEM}/pods?${OF_DNS}`);
  if (servers === undefined) return { state: pods.length === 0 ? 'absent' : 'no-service' };
  if (!nodes.some(acceptsAddons) && !pods.some(({ spec }) => spec.nodeName)) return { state: 'waiting' };
  const failing = await readFailing(read, pods);
  return { state: failing.length < pods.length ? 'starting' : 'down', pod: failing[0] };
}

/** Returns the ready servers of DNS, or undefined without its Service. A kubelet may read them. */
export async function readDnsServers(read: Read): Promise<readonly Probe[] | undefined> {
  const services = await listAll<Service>(read, `${SYSTEM}/services?${OF_DNS}`);
  for (const { metadata, spec } of services) {
    const port = spec.ports?.find((each) => each.port === 53);
    if (port !== undefined)
      return probesOf(await read(`${SYSTEM}/endpoints/${metadata.name}`), 'dns-server', port.name);
  }
  return undefined;
}

/** Returns the Service `kubernetes` and its servers. A kubelet may read them. */
export async function readApiProbes(read: Read): Promise<readonly Probe[]> {
  const service = await read<Service>('/api/v1/namespaces/default/services/kubernetes');
  return [
    { kind: 'api', address: authorityOf({ host: service?.spec.clusterIP ?? '', port: 443 }) },
    ...probesOf(await read('/api/v1/namespaces/default/endpoints/kubernetes'), 'api-server', 'https'),
  ];
}

function probesOf(
  endpoints: Endpoints | undefined,
  kind: Probe['kind'],
  portName: string | undefined,
): readonly Probe[] {
  const probes = (endpoints?.subsets ?? []).flatMap(({ addresses = [], ports = [] }) => {
    const port = ports.find(({ name }) => name === portName)?.port;
    if (port === undefined) return [];
    return addresses.map(({ ip, nodeName }) => ({ kind, address: authorityOf({ host: ip, port }), node: nodeName }));
  });
  return probes.slice(0, CHECK_LIMITS.endpoints);
}
