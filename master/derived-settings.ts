import { isIP } from 'node:net';
import { join } from 'node:path';
import { APISERVER_FLAGS, PREFIX_FLAG } from '../config/apiserver/flags.ts';
import { FlagReader, type Given } from '../config/flag.ts';
import { isLoopback } from '../config/member/exposure.ts';
import { MEMBER_FLAGS } from '../config/member/flags.ts';
import { UsageError } from '../config/usage-error.ts';
import { formatAddress } from '../io/node/address.ts';
import { WORKLOADS } from '../workloads/names.ts';
import type { MasterPaths, MasterRecord } from './directory.ts';
import { MEMBER_NAME } from './pki/credentials.ts';

/** The member and API server flags of `keelson server`. */
export interface ServerGiven {
  readonly member: Given;
  readonly apiServer: Given;
}

/** The addresses at which a master is reachable. */
export type Addresses = Pick<MasterRecord, 'address' | 'apiUrl' | 'clientUrl' | 'peerUrl'>;

/** The flags for settings that a master manages itself. */
const MANAGED =
  /^(?:initial-cluster.*|(?:peer-)?(?:auto-tls|(?:client-)?(?:cert|key)-file|trusted-ca-file|client-cert-auth)|peer-cert-allowed-.*|cert-dir|admin-kubeconfig|tls-cert-file|tls-private-key-file|client-ca-file|service-account-signing-key-file|wal-dir)$/;
const URL_FLAGS = [
  'listen-client-urls',
  'listen-client-http-urls',
  'advertise-client-urls',
  'listen-peer-urls',
  'initial-advertise-peer-urls',
];
/** The flags that must be equal on all masters, and that a joining master takes from the cluster. */
const SHARED = [
  'etcd-prefix',
  'etcd-servers-overrides',
  'service-cluster-ip-range',
  'service-node-port-range',
  'service-account-issuer',
  'api-audiences',
];
/** kube-apiserver's default has only 254 addresses, and overlaps many private networks. */
const SERVICE_RANGE = '10.96.0.0/16';

/** Checks the flags of a managed master. Errors: UsageError for a conflicting flag. */
export function checkManaged({ member, apiServer }: ServerGiven): void {
  const managed = [...member.keys(), ...apiServer.keys()].find((name) => MANAGED.test(name));
  if (managed !== undefined)
    throw new UsageError(
      `--${managed} cannot be used with --init or --join, which manage members, certificates and their files`,
    );
  const flags = new FlagReader(MEMBER_FLAGS, member);
  if (flags.bool('force-new-cluster'))
    throw new UsageError('--force-new-cluster cannot be used on a master; stop it and run keelson cluster recover');
  for (const name of URL_FLAGS.filter((each) => flags.has(each))) {
    const wrong = flags.urls(name).find((url) => !url.startsWith('https:') || portOf(url) === 0);
    if (wrong !== undefined)
      throw new UsageError(`invalid value "${wrong}" for --${name}: a master needs https and a fixed port`);
  }
}

/** Returns the address that the flags give this master, if any. Errors: UsageError. */
export function givenAddress({ apiServer }: ServerGiven): string | undefined {
  const [advertised, bound] = [apiServer.get('advertise-address'), apiServer.get('bind-address')];
  if (advertised === undefined) return bound === undefined || isUnspecified(bound) ? undefined : bound;
  if (isIP(advertised) !== 0 && !isUnspecified(advertised)) return advertised;
  throw new UsageError(`invalid value "${advertised}" for --advertise-address: must be one IP address of this machine`);
}

/** Returns the URLs of a master at `address`. Ports that no flag sets are those of `known`, or the defaults. */
export function addressesOf({ member, apiServer }: ServerGiven, address: string, known?: Addresses): Addresses {
  const flags = new FlagReader(MEMBER_FLAGS, member);
  const at = (port: number | string): string => `https://${formatAddress(address, Number(port))}`;
  const urlOf = (advertise: string, listen: string, otherwise: string): string => {
    const [first = otherwise] = [advertise, listen].flatMap((name) => (flags.has(name) ? flags.urls(name) : []));
    const host = hostOf(first);
    const isGeneric = isUnspecified(host) || (!flags.has(advertise) && isLoopback(host) && !isLoopback(address));
    return isGeneric ? at(portOf(first)) : first;
  };
  return {
    address,
    apiUrl: at(apiServer.get('secure-port') ?? (known === undefined ? 6443 : portOf(known.apiUrl))),
    clientUrl: urlOf('advertise-client-urls', 'listen-client-urls', known?.clientUrl ?? at(2379)),
    peerUrl: urlOf('initial-advertise-peer-urls', 'listen-peer-urls', known?.peerUrl ?? at(2380)),
  };
}

/** Returns the shared flags that the command line sets. */
export const givenShared = ({ apiServer }: ServerGiven): MasterRecord['shared'] =>
  Object.fromEntries([...apiServer].filter(([name]) => SHARED.includes(name)));

/** Returns the shared flags of a new cluster. */
export function defaultShared(): MasterRecord['shared'] {
  const flags = new FlagReader(
    [...APISERVER_FLAGS, PREFIX_FLAG],
    new Map([['service-cluster-ip-range', SERVICE_RANGE]]),
  );
  return Object.fromEntries(SHARED.map((name) => [name, flags.text(name)]));
}

/** Returns where the member listens: at the master's address unless flags say otherwise. */
export function listenFlags(
  given: Given,
  { address, clientUrl, peerUrl }: Addresses,
): Readonly<Record<string, string>> {
  const at = (url: string): string => `https://${formatAddress(address, portOf(url))}`;
  return {
    'listen-client-urls': given.get('listen-client-urls') ?? at(clientUrl),
    'listen-peer-urls': given.get('listen-peer-urls') ?? at(peerUrl),
  };
}

/** Returns all flags of the master's member. */
export function memberGiven(
  given: Given,
  { paths, record }: { readonly paths: MasterPaths; readonly record: MasterRecord },
): Given {
  const file = (name: string): string => join(paths.pki, name);
  const managed = {
    ...listenFlags(given, record),
    name: record.name,
    'data-dir': paths.store,
    'advertise-client-urls': given.get('advertise-client-urls') ?? record.clientUrl,
    'initial-advertise-peer-urls': record.peerUrl,
    ...(record.peers ? { 'initial-cluster': record.peers } : {}),
    'initial-cluster-state': record.state === 'founding' ? 'new' : 'existing',
    'cert-file': file('store-server.crt'),
    'key-file': file('store-server.key'),
    'trusted-ca-file': file('store-ca.crt'),
    'client-cert-auth': 'true',
    'peer-cert-file': file('store-server.crt'),
    'peer-key-file': file('store-server.key'),
    'peer-client-cert-file': file('store-peer.crt'),
    'peer-client-key-file': file('store-peer.key'),
    'peer-trusted-ca-file': file('store-ca.crt'),
    'peer-client-cert-auth': 'true',
    'peer-cert-allowed-cn': MEMBER_NAME,
    // Only masters have such a certificate, and a machine with several addresses may connect from any of them.
    'peer-skip-client-san-verification': 'true',
  };
  return new Map([...given, ...Object.entries(managed)]);
}

/** Returns all flags of the master's API server. */
export function apiServerGiven(
  given: Given,
  { paths, record }: { readonly paths: MasterPaths; readonly record: Addresses & Pick<MasterRecord, 'shared'> },
): Given {
  const { address, apiUrl, shared } = record;
  const everywhere = isIP(address) === 6 ? '::' : '0.0.0.0';
  const defaults = {
    ...shared,
    'advertise-address': address,
    'bind-address': isLoopback(address) ? address : everywhere,
    'secure-port': String(portOf(apiUrl)),
    'cert-dir': paths.pki,
    // For the stores of --etcd-servers-overrides.
    'etcd-cafile': join(paths.pki, 'store-ca.crt'),
    'etcd-certfile': join(paths.pki, 'store-client.crt'),
    'etcd-keyfile': join(paths.pki, 'store-client.key'),
    'admin-kubeconfig': 'none',
    'enable-bootstrap-token-auth': 'true',
    // The host names of nodes often do not resolve.
    'kubelet-preferred-address-types': 'InternalIP,ExternalIP,Hostname',
    controllers: `*,${WORKLOADS}`,
    ...(given.has('authorization-config') ? {} : { 'authorization-mode': 'Node,RBAC' }),
  };
  const list = (name: string): readonly string[] => new FlagReader([], given).list(name);
  const restriction = list('disable-admission-plugins').includes('NodeRestriction') ? [] : ['NodeRestriction'];
  const plugins = [...new Set([...restriction, ...list('enable-admission-plugins')])].join(',');
  return new Map([...Object.entries(defaults), ...given, ['enable-admission-plugins', plugins]]);
}

/** Returns the host of a URL, without brackets. */
export const hostOf = (url: string): string => new URL(url).hostname.replace(/^\[|\]$/g, '');

const portOf = (url: string): number => Number(/:(\d+)\/?$/.exec(url)?.[1]);

const isUnspecified = (host: string): boolean => host === '0.0.0.0' || host === '::';
