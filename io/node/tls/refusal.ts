import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { type Resolver, systemResolver } from '../resolver.ts';
import { serialOf } from './revocation.ts';
import type { TlsSettings } from './settings.ts';

/**
 * Returns the reason to reject a peer after a successful handshake, if any.
 * Source: etcd listener_tls.go and listener.go (CRL, allowed CN and hostname, SAN of the address).
 */
export async function refusalOf(
  socket: TLSSocket,
  settings: TlsSettings,
  {
    revoked,
    resolver = systemResolver,
  }: { readonly revoked: ReadonlySet<string> | undefined; readonly resolver?: Resolver },
): Promise<string | undefined> {
  const shown = shownBy(socket);
  const { allowedNames = [], allowedHostnames = [] } = settings;
  if (shown === undefined) {
    return allowedNames.length + allowedHostnames.length > 0 ? 'no certificate was presented' : undefined;
  }
  const certificate = new X509Certificate(shown.raw);
  for (const serial of serialsIn(shown)) {
    if (revoked?.has(serial) === true) return `certificate serial ${serial} revoked`;
  }
  const commonName = commonNameIn(shown);
  if (allowedNames.length > 0 && !allowedNames.includes(commonName))
    return `the common name "${commonName}" is not among those allowed`;
  if (allowedHostnames.length > 0 && !allowedHostnames.some((name) => isGoodFor(certificate, name)))
    return 'the certificate is for none of the host names allowed';
  return settings.checkRemoteAddress === true ? addressRefusal(certificate, addressOf(socket), resolver) : undefined;
}

/** Reports whether a certificate is valid for a host name or address. As in Go, only alternative names count. */
export function isGoodFor(certificate: X509Certificate, host: string): boolean {
  if (isIP(host) !== 0) return certificate.checkIP(host) !== undefined;
  return certificate.checkHost(host, { subject: 'never', partialWildcards: false }) !== undefined;
}

/** Returns the peer's certificate, or undefined if it presented none. */
export function certificateOf(socket: TLSSocket): X509Certificate | undefined {
  const shown = shownBy(socket);
  return shown === undefined ? undefined : new X509Certificate(shown.raw);
}

/**
 * Returns the peer's certificate chain. On a client, getPeerX509Certificate() would remove the certificate from the
 * chain and work only once (Node 20).
 */
function shownBy(socket: TLSSocket): DetailedPeerCertificate | undefined {
  const shown: Partial<DetailedPeerCertificate> | null = socket.getPeerCertificate(true);
  return shown?.raw === undefined ? undefined : (shown as DetailedPeerCertificate);
}

/** Returns the serial numbers of the chain, up to and including the self-issued CA. */
function serialsIn(shown: DetailedPeerCertificate): readonly string[] {
  const serials: string[] = [];
  for (let one: DetailedPeerCertificate | undefined = shown; one !== undefined; one = one.issuerCertificate) {
    const serial = serialOf(one.serialNumber);
    if (serials.includes(serial)) break;
    serials.push(serial);
  }
  return serials;
}

/** Returns the common name. If there are several, returns the last, as Go does. */
function commonNameIn({ subject }: DetailedPeerCertificate): string {
  const name: unknown = subject?.CN;
  const last: unknown = Array.isArray(name) ? name.at(-1) : name;
  return typeof last === 'string' ? last : '';
}

/** Checks the peer's address against its certificate. One without addresses and names is accepted from anywhere. */
async function addressRefusal(
  certificate: X509Certificate,
  address: string,
  resolver: Resolver,
): Promise<string | undefined> {
  const { addresses, names } = alternativeNamesIn(certificate);
  if (addresses.length + names.length === 0 || certificate.checkIP(address) !== undefined) return undefined;
  if (names.length > 0 && (await hasOneOf(address, names, resolver))) return undefined;
  return `"${address}" does not match any of ${[...addresses, ...names].map((name) => `"${name}"`).join(', ')}`;
}

/**
 * Reports whether `address` matches one of `names`. Wildcards match only its reverse names. The first match decides,
 * because members may share a certificate, and the name of a dead one may get no answer.
 */
function hasOneOf(address: string, names: readonly string[], resolver: Resolver): Promise<boolean> {
  const isNamed = (own: string): boolean =>
    names.some((name) => (name.startsWith('*.') ? own.endsWith(name.slice(1)) : own === name));
  const matches = [
    resolver.namesOf(address).then((own) => own.some(isNamed)),
    ...names
      .filter((name) => !name.startsWith('*.'))
      .map(async (name) => (await resolver.addressesOf(name)).includes(address)),
  ];
  return new Promise((resolve) => {
    void Promise.all(matches.map(async (match) => (await match) && resolve(true))).then(() => resolve(false));
  });
}

function alternativeNamesIn({ subjectAltName = '' }: X509Certificate): {
  readonly addresses: readonly string[];
  readonly names: readonly string[];
} {
  const valuesOf = (kind: string): readonly string[] =>
    [...subjectAltName.matchAll(new RegExp(`(?:^|, )${kind}:("(?:[^"\\\\]|\\\\.)*"|[^,]*)`, 'g'))].map(
      ([, value = '']) => (value.startsWith('"') ? String(JSON.parse(value)) : value),
    );
  return { addresses: valuesOf('IP Address'), names: valuesOf('DNS') };
}

/** Returns the remote address, with an IPv4-mapped IPv6 address converted to IPv4. */
function addressOf({ remoteAddress = '' }: TLSSocket): string {
  return remoteAddress.replace(/^::ffff:(?=\d+\.)/, '');
}
