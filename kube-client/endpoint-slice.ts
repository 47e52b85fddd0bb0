import { isIP } from 'node:net';

/** The EndpointSlice in which running API servers list their addresses. */
export const API_SERVERS_SLICE = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes';

export interface Slice {
  readonly ports?: readonly { readonly port?: number }[] | null;
  readonly endpoints?: readonly { readonly addresses?: readonly string[] }[] | null;
}

/** Returns the URLs of the API servers in that slice. It has one port for all of them. */
export function serversIn({ ports, endpoints }: Slice): readonly string[] {
  const port = ports?.[0]?.port;
  if (!Number.isInteger(port)) return [];
  const addresses = (endpoints ?? []).flatMap((endpoint) => endpoint.addresses ?? []).filter((ip) => isIP(ip) !== 0);
  return addresses.map((ip) => `https://${ip.includes(':') ? `[${ip}]` : ip}:${port}`);
}
