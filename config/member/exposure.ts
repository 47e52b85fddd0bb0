import { BlockList, isIPv4, isIPv6 } from 'node:net';
import type { Settings } from '../settings.ts';
import type { Notice } from '../settings-file.ts';

const LOOPBACK = new BlockList();
LOOPBACK.addSubnet('127.0.0.0', 8);
LOOPBACK.addAddress('::1', 'ipv6');

const hostOf = (url: string): string => new URL(url).hostname.replace(/^\[|\]$/g, '');

/** Reports whether only this machine can connect to an IP address or host name. */
export function isLoopback(host: string): boolean {
  // Node takes milliseconds to compile its pattern of IPv6 addresses.
  if (host.includes(':')) return isIPv6(host) && LOOPBACK.check(host, 'ipv6');
  return host === 'localhost' || (isIPv4(host) && LOOPBACK.check(host, 'ipv4'));
}

/** Reports whether a URL stands for all addresses of the machine. */
export const isWildcard = (url: string): boolean => ['0.0.0.0', '::'].includes(hostOf(url));

const isLocal = (url: string): boolean => url.startsWith('unix:') || isLoopback(hostOf(url));

/** Returns the host names of a member whose URLs without TLS are all on loopback. Elsewhere its names are not known. */
export function ownHostNames(listen: readonly string[], advertise: readonly string[]): readonly string[] {
  const plain = listen.filter((url) => !url.startsWith('https:'));
  // Clients of a Unix socket send any host name.
  if (!plain.every((url) => url.startsWith('http:') && isLocal(url))) return ['*'];
  const named = [...plain, ...advertise].filter((url) => url.startsWith('http')).map(hostOf);
  return [...new Set(['localhost', '127.0.0.1', '::1', ...named])];
}

/** Returns a warning for each URL that other machines can reach without a client certificate. */
export function exposureNotices(
  settings: Settings,
  urls: { readonly client: readonly string[]; readonly peer: readonly string[] },
): readonly Notice[] {
  const open = (list: readonly string[], prefix: '' | 'peer-'): readonly string[] => {
    const asksForCertificate = settings.get(`${prefix}client-cert-auth`) || settings.has(`${prefix}trusted-ca-file`);
    return list.filter((url) => !isLocal(url) && !(url.startsWith('https:') && asksForCertificate));
  };
  return [
    ...open(settings.has('root-password-file') ? [] : urls.client, '').map((url) =>
      warning(OPEN_CLIENT_PORT, { 'client-url': url }),
    ),
    ...open(urls.peer, 'peer-').map((url) => warning(OPEN_PEER_PORT, { 'peer-url': url })),
  ];
}

const OPEN_CLIENT_PORT =
  'the client port is reachable from other machines without a certificate: unless authentication is enabled in the store, anyone can read and write all data; use an https URL and --client-cert-auth';
const OPEN_PEER_PORT =
  'the peer port is reachable from other machines without a certificate: anyone can act as a member; use an https URL and --peer-client-cert-auth';

const warning = (message: string, fields: Notice['fields']): Notice => ({ level: 'warn', message, fields });
