import type { Socket } from 'node:net';
import { type DetailedPeerCertificate, type PeerCertificate, TLSSocket } from 'node:tls';
import { hasPlainSubject } from '../../pki/subject.ts';
import type { Credentials } from '../authn/authenticator.ts';

/** The fields of a certificate by which it can be revoked. */
export type CertificateFields = Pick<PeerCertificate, 'subject' | 'serialNumber' | 'valid_from' | 'valid_to'>;

export interface ClientIdentity {
  /** Those of a good certificate, because parsing it again would add a fifth to the cost of a handshake. */
  readonly fields?: CertificateFields;
  readonly certificate: Credentials['clientCertificate'];
  /** Whether the client presented an expired certificate, or one that the client CA did not sign. */
  readonly bad: boolean;
  /** The certificate's subject and its fault, for the log. */
  readonly fault?: string;
  /** DER of the certificate and of its issuers, whichever CA signed them. */
  readonly chain: readonly Uint8Array[] | undefined;
}

/** The identity from a connection's handshake, and the time when it expires. */
interface Shown extends ClientIdentity {
  readonly untilMs: number;
}

const NOBODY: Shown = { certificate: undefined, bad: false, chain: undefined, untilMs: Number.POSITIVE_INFINITY };
const BAD: Shown = { certificate: undefined, bad: true, chain: undefined, untilMs: Number.POSITIVE_INFINITY };
/** Kubernetes' own attribute for the user's UID. Source: apimachinery/pkg/apis/asn1. */
const UID_ATTRIBUTE = '1.3.6.1.4.1.57683.2';
const known = new WeakMap<object, Shown>();

/**
 * Returns the client's identity by its certificate. Call it for each request: TLS verifies certificates once per
 * connection, and they may expire while it is open.
 */
export function clientIdentity(socket: Socket, nowMs: number = Date.now()): ClientIdentity {
  let shown = known.get(socket);
  if (shown === undefined) {
    shown = identify(socket);
    known.set(socket, shown);
  }
  if (nowMs <= shown.untilMs) return shown;
  return { ...BAD, fault: faultOf(shown.certificate?.commonName, 'CERT_HAS_EXPIRED') };
}

/** Makes the certificate of a connection count as bad. */
export function markRevoked(socket: Socket, commonName: string): void {
  known.set(socket, { ...BAD, fault: faultOf(commonName, 'CERT_REVOKED') });
}

/** `code` names the error, usually as OpenSSL does. */
const faultOf = (commonName = '', code: string): string =>
  `the client certificate of ${JSON.stringify(commonName)} is not good: ${code}`;

function identify(socket: Socket): Shown {
  if (!(socket instanceof TLSSocket)) return NOBODY;
  const certificate: Partial<DetailedPeerCertificate> | null = socket.getPeerCertificate(true);
  if (certificate?.raw === undefined) return NOBODY;
  const subject = (certificate.subject ?? {}) as Readonly<Record<string, string | string[] | undefined>>;
  // If there are several common names, the last one is used, as in Go.
  const commonName = listOf(subject['CN']).at(-1) ?? '';
  const issuers = chainOf(certificate as DetailedPeerCertificate);
  const chain = issuers.map(({ raw }) => raw);
  if (!socket.authorized) {
    return { ...BAD, chain, fault: faultOf(commonName, String(socket.authorizationError)) };
  }
  if (!hasPlainSubject(certificate.raw)) return { ...BAD, fault: faultOf(commonName, 'MALFORMED_SUBJECT') };
  const { subject: names, serialNumber, valid_from, valid_to } = certificate as PeerCertificate;
  return {
    fields: { subject: names, serialNumber, valid_from, valid_to },
    bad: false,
    chain,
    certificate: {
      commonName,
      organizations: listOf(subject['O']),
      uids: listOf(subject[UID_ATTRIBUTE]),
      raw: certificate.raw,
      fingerprint: (certificate.fingerprint256 ?? '').replaceAll(':', '').toLowerCase(),
      expiresMs: Date.parse(certificate.valid_to ?? ''),
    },
    untilMs: Math.min(...issuers.map(({ valid_to }) => Date.parse(valid_to) || Number.POSITIVE_INFINITY)),
  };
}

/** Returns a certificate and its issuers. A root is its own issuer. */
function chainOf(certificate: DetailedPeerCertificate): readonly DetailedPeerCertificate[] {
  const chain = new Set<DetailedPeerCertificate>();
  for (let one: DetailedPeerCertificate | undefined = certificate; one !== undefined && !chain.has(one); ) {
    chain.add(one);
    one = one.issuerCertificate;
  }
  return [...chain];
}

const listOf = (value: string | string[] | undefined): string[] =>
  value === undefined ? [] : Array.isArray(value) ? value : [value];
