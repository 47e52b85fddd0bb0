/**
 * Decides which names and addresses belong to a node. A kubelet writes its own status, so an entry there is only a
 * claim, which counts if nothing else in the cluster has that name or address.
 */

import type { Endpoints } from '../../../apiserver/api/core/endpoints.ts';
import type { Node } from '../../../apiserver/api/core/node.ts';
import type { Service } from '../../../apiserver/api/core/service.ts';
import { isGlobalUnicast } from '../../../apiserver/api/core/workload-address.ts';
import { contains, formatIp, parseCidr, parseIp } from '../../../apiserver/api/meta/ip.ts';
import { dns1123Subdomain } from '../../../apiserver/scheme/names.ts';
import type { AlternativeName } from '../../../pki/alternative-names.ts';

/** A kubelet may not give its Node this label. */
const MASTER_LABEL = 'node-role.kubernetes.io/control-plane';
const RESERVED_NAME = /^(?:kubernetes|localhost)(?:\.|$)|\.(?:svc|pod)(?:\.|$)|\.(?:cluster\.local|localhost)$/;

/** Everything else that has names or addresses. */
export interface Neighbors {
  readonly nodes: readonly Node[];
  readonly services: readonly Service[];
  /** Those of the Service `kubernetes`. */
  readonly apiServers: Endpoints | undefined;
  /** The further names in the API's certificate, such as a balancer's. */
  readonly apiHosts: readonly string[];
  /** The ranges of Pods and Services. */
  readonly ranges: readonly string[];
}

/** Returns why one of the names does not belong to the node, or undefined if all do. */
export function findForeignName(names: readonly AlternativeName[], own: Node, others: Neighbors): string | undefined {
  const owners = ownersOf(own, others);
  const claimed = servingHostsOf(own);
  for (const { kind, value } of names) {
    const host = kind === 'ip' ? addressOf(value) : value.toString().toLowerCase();
    if (!claimed.includes(host)) return `${JSON.stringify(host.slice(0, 253))} is not in the node's status`;
    const problem = owners.get(host) ?? (kind === 'ip' ? addressProblem(host, others) : nameProblem(host, own));
    if (problem !== undefined) return `${JSON.stringify(host.slice(0, 253))} ${problem}`;
  }
  return undefined;
}

/** Returns the names and addresses in a Node's status, for which its kubelet requests a certificate. */
export const servingHostsOf = ({ status }: Node): readonly string[] => [
  ...new Set((status.addresses ?? []).map(({ address }) => canonical(address)).filter(Boolean)),
];

function canonical(host: string): string {
  const ip = parseIp(host);
  return ip === undefined ? host.toLowerCase() : formatIp(ip.family, ip.value);
}

const addressOf = (bytes: Buffer): string =>
  canonical(formatIp(bytes.length === 4 ? 'IPv4' : 'IPv6', BigInt(`0x${bytes.toString('hex')}`)));

/** Returns a clause for each name and address that another object has. */
function ownersOf(own: Node, { nodes, services, apiServers, apiHosts }: Neighbors): ReadonlyMap<string, string> {
  const owners = new Map<string, string>();
  const add = (owner: string, hosts: readonly (string | undefined)[]): void => {
    for (const host of hosts) if (host) owners.set(canonical(host), `belongs to ${owner}`);
  };
  for (const { metadata, spec, status } of services) {
    const balancers = (status.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => [ip, hostname]);
    const addresses = [...(spec.clusterIPs ?? []), ...(spec.externalIPs ?? []), ...balancers];
    add(`the Service ${metadata.namespace}/${metadata.name}`, [`${metadata.name}.${metadata.namespace}`, ...addresses]);
  }
  // A master has the CA's key, and its own addresses are among these.
  if (own.metadata.labels?.[MASTER_LABEL] === undefined) {
    const masters = (apiServers?.subsets ?? []).flatMap(({ addresses = [] }) => addresses.map(({ ip }) => ip));
    add('the API', [...masters, ...apiHosts]);
  }
  for (const other of nodes)
    if (other.metadata.name !== own.metadata.name)
      add(`the node ${other.metadata.name}`, [other.metadata.name, ...servingHostsOf(other)]);
  return owners;
}

function addressProblem(host: string, { ranges }: Neighbors): string | undefined {
  const ip = parseIp(host);
  if (ip === undefined || !isGlobalUnicast(host)) return 'is not an address of a single machine';
  const isInside = ranges.map(parseCidr).some((range) => range !== undefined && contains(range, ip));
  return isInside ? 'is in the range of Pods or Services' : undefined;
}

/** Accepts the node's name. A cloud adds others, which begin like that name, or with one of the node's addresses. */
function nameProblem(host: string, own: Node): string | undefined {
  if (dns1123Subdomain(host).length > 0 || RESERVED_NAME.test(host)) return 'is not a name of a machine';
  const { name = '' } = own.metadata;
  const [first = ''] = host.split('.');
  const isDerived =
    first === name.split('.')[0] || servingHostsOf(own).some((each) => first.endsWith(`-${each.replaceAll('.', '-')}`));
  return host === name || (own.spec.providerID && isDerived) ? undefined : "is not the node's name";
}
