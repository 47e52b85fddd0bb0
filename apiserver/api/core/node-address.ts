import { ApiError, notFound } from '../../errors.ts';
import type { ConnectRequest, Destination, ReadObject } from '../../registry/subresource.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { rejectSimulated } from '../simulation.ts';
import type { Node } from './node.ts';

/** The address types of a Node, in order of preference. Source: kube-apiserver --kubelet-preferred-address-types. */
export const ADDRESS_TYPES: readonly string[] = ['Hostname', 'InternalDNS', 'InternalIP', 'ExternalDNS', 'ExternalIP'];
export const KUBELET_PORT = 10250;

/**
 * Returns the address of a node's kubelet. Errors: ApiError 404 if the Node does not exist, 400 if it is simulated, 500
 * if it reports no address. `askedFor`: the resource of the request. Source: kubelet/client GetConnectionInfo.
 */
export async function kubeletOf(
  nodeName: string,
  request: ConnectRequest,
  askedFor: 'pods' | 'nodes' = 'pods',
): Promise<Omit<Destination, 'path'>> {
  const { read, kubeletAddressTypes = ADDRESS_TYPES } = request;
  const node = (await readNode(nodeName, read, askedFor)) as Node;
  rejectSimulated(nodeName, request);
  const { addresses = [], daemonEndpoints, declaredFeatures = [] } = node.status;
  const known = kubeletAddressTypes.map((type) => addresses.find((address) => address.type === type));
  const host = known.find((address) => address !== undefined)?.address;
  if (host === undefined) {
    const list = addresses.map(({ type, address }) => `{${type} ${address}}`).join(' ');
    throw new ApiError(500, '', `no preferred addresses found; known addresses: [${list}]`);
  }
  const port = daemonEndpoints.kubeletEndpoint.Port || KUBELET_PORT;
  const translatesWebSockets = declaredFeatures.includes('ExtendWebSocketsToKubelet');
  return { server: 'kubelet', nodeName, scheme: 'https', host, port: String(port), translatesWebSockets };
}

/** For a missing Node, kube-apiserver names the requested resource. */
async function readNode(name: string, read: ReadObject, resource: string): Promise<KubeObject> {
  try {
    return await read({ group: '', version: 'v1', plural: 'nodes' }, '', name);
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'NotFound') throw notFound({ group: '', resource }, name);
    throw error;
  }
}
