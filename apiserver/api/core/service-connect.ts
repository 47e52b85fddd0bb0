import { isIP } from 'node:net';
import { ApiError, badRequest, notFound, serviceUnavailable } from '../../errors.ts';
import type { ConnectRequest, Destination, Subresource } from '../../registry/subresource.ts';
import { rejectSimulated } from '../simulation.ts';
import { type OptionsKindName, optionsKind } from './connect-options.ts';
import type { EndpointAddress, Endpoints } from './endpoints.ts';
import { kubeletOf } from './node-address.ts';
import type { Pod } from './pod.ts';
import type { Service } from './service.ts';
import { addressOf, proxiedPath, splitPortName } from './workload-address.ts';

/**
 * The proxies of Services and Nodes. Source: Kubernetes registry/core/service and registry/core/node ResourceLocation.
 */
const proxy = (kind: OptionsKindName, locate: (request: ConnectRequest) => Promise<Destination>): Subresource => ({
  type: 'connect',
  name: 'proxy',
  verbs: ['create', 'delete', 'get', 'patch', 'update'],
  kind: optionsKind(kind),
  connect: { type: 'proxy', parameters: { path: 'string' }, locate },
});

export const serviceProxy = (): Subresource => proxy('ServiceProxyOptions', locateService);
export const nodeProxy = (): Subresource => proxy('NodeProxyOptions', locateNode);

/** Returns one of the Pods that back a Service port. */
async function locateService(request: ConnectRequest): Promise<Destination> {
  const { name: id, namespace, read } = request;
  const { scheme, name, port = '' } = splitPortName(id) ?? {};
  if (name === undefined) throw badRequest(`invalid service request ${JSON.stringify(id)}`);
  const portName = /^\d+$/.test(port) ? await nameOfPort(request, name, Number(port)) : port;
  const endpoints = (await read({ group: '', version: 'v1', plural: 'endpoints' }, namespace, name).catch(
    (error: unknown) => {
      // kube-apiserver names the requested resource.
      throw isNotFound(error) ? notFound({ group: '', resource: 'services' }, name) : error;
    },
  )) as Endpoints;
  const candidates = (endpoints.subsets ?? []).flatMap(({ addresses = [], ports = [] }) => {
    const target = ports.find((one) => (one.name ?? '') === portName)?.port;
    return target === undefined ? [] : addresses.map((address) => ({ address, target }));
  });
  while (candidates.length > 0) {
    const at = request.random.between(0, candidates.length - 1);
    const [chosen] = candidates.splice(at, 1);
    const pod = chosen && (await podAt(chosen.address, request));
    if (chosen === undefined || pod === undefined) continue;
    rejectSimulated(pod.spec.nodeName, request);
    return {
      server: 'workload',
      scheme: scheme === 'https' ? 'https' : 'http',
      host: addressOf(chosen.address.ip),
      port: String(chosen.target),
      path: proxiedPath(request),
      isProxied: true,
    };
  }
  throw serviceUnavailable(`no endpoints available for service ${JSON.stringify(id)}`);
}

async function nameOfPort({ namespace, read }: ConnectRequest, name: string, port: number): Promise<string> {
  const service = (await read({ group: '', version: 'v1', plural: 'services' }, namespace, name)) as Service;
  const found = service.spec.ports?.find((one) => one.port === port);
  if (found === undefined)
    throw serviceUnavailable(`no service port ${port} found for service ${JSON.stringify(name)}`);
  return found.name ?? '';
}

/**
 * Requests are proxied only to Pods of the namespace, because any user who can write Endpoints could name any address.
 */
async function podAt(
  { ip, targetRef }: EndpointAddress,
  { namespace, read }: ConnectRequest,
): Promise<Pod | undefined> {
  if (targetRef?.name === undefined || targetRef.namespace !== namespace) return undefined;
  try {
    const pod = (await read({ group: '', version: 'v1', plural: 'pods' }, namespace, targetRef.name)) as Pod;
    return pod.status.podIPs?.some((one) => one.ip === ip) ? pod : undefined;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

const isNotFound = (error: unknown): boolean => error instanceof ApiError && error.code === 404;

/** The kubelet of a node, or another port of its machine. */
async function locateNode(request: ConnectRequest): Promise<Destination> {
  const { scheme, name, port = '' } = splitPortName(request.name) ?? {};
  if (name === undefined) throw badRequest(`invalid node request ${JSON.stringify(request.name)}`);
  const kubelet = await kubeletOf(name, request, 'nodes');
  // The address of a hostname is checked at connection time.
  if (isIP(kubelet.host) !== 0) addressOf(kubelet.host);
  const place = { host: kubelet.host, path: proxiedPath(request), isProxied: true };
  if (port === '' || port === kubelet.port) return { ...kubelet, ...place };
  return { server: 'workload', scheme: scheme === 'https' ? 'https' : 'http', port, ...place };
}
