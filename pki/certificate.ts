import { createPrivateKey, type KeyObject, randomBytes, sign, X509Certificate } from 'node:crypto';
import { isIPv4, isIPv6 } from 'node:net';
import { type AlternativeName, encodeAlternativeNames } from './alternative-names.ts';
import {
  bitString,
  boolean,
  explicit,
  implicit,
  objectIdentifier,
  octetString,
  sequence,
  set,
  time,
  unsignedInteger,
} from './der.ts';
import { keyIdentifier, keyIdentifierIn, SUBJECT_KEY_IDENTIFIER } from './key-identifier.ts';
import { createKeys, type Keys, type KeyType } from './keys.ts';
import { encodedSubjectOf, encodeSubject, type Subject } from './subject.ts';

/** A key with its certificate, PEM. */
export interface KeyPair {
  readonly certificatePem: string;
  readonly keyPem: string;
}

const DAY_MS = 86_400_000;
export const CA_VALIDITY_MS = 3650 * DAY_MS;
/** The validity of serving and client certificates. They are renewed when less than a tenth of it is left. */
export const LEAF_VALIDITY_MS = 365 * DAY_MS;
/** Certificates begin in the past so that a clock which lags a little accepts them. */
export const BACKDATE_MS = 5 * 60_000;

const OID = {
  ecdsaWithSha256: '1.2.840.10045.4.3.2',
  sha256WithRsa: '1.2.840.113549.1.1.11',
  subjectKeyIdentifier: SUBJECT_KEY_IDENTIFIER,
  keyUsage: '2.5.29.15',
  extensionRequest: '1.2.840.113549.1.9.14',
  subjectAltName: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  authorityKeyIdentifier: '2.5.29.35',
  extendedKeyUsage: '2.5.29.37',
  serverAuth: '1.3.6.1.5.5.7.3.1',
  clientAuth: '1.3.6.1.5.5.7.3.2',
} as const;

/** Creates a CA that is valid for ten years from `nowMs`. */
export function createCa(commonName: string, nowMs: number, keyType?: KeyType): KeyPair {
  const { publicKey, privateKey } = createKeys(keyType);
  const name = encodeSubject({ commonName });
  const certificate = signed(
    {
      issuer: name,
      subject: name,
      publicKey,
      notBeforeMs: nowMs - BACKDATE_MS,
      notAfterMs: nowMs + CA_VALIDITY_MS,
      extensions: caExtensions(keyIdentifier(publicKey)),
    },
    privateKey,
  );
  const ca = { certificatePem: pem('CERTIFICATE', certificate), keyPem: keyPem(privateKey) };
  PARSED.set(ca, { key: privateKey, certificate: new X509Certificate(certificate) });
  return ca;
}

/** Returns a certificate by which clients that trust only `issuer` accept the certificates of the CA `ca`. */
export function crossSign(issuer: KeyPair, ca: KeyPair, nowMs: number): string {
  const { key, certificate: issuing } = parsed(issuer);
  const { certificate: subject } = parsed(ca);
  const certificate = signed(
    {
      issuer: subjectDer(issuing),
      subject: subjectDer(subject),
      publicKey: subject.publicKey,
      notBeforeMs: nowMs - BACKDATE_MS,
      notAfterMs: Date.parse(issuing.validTo),
      extensions: [
        ...caExtensions(keyIdentifierIn(subject) ?? keyIdentifier(subject.publicKey)),
        ...authorityExtension(issuing),
      ],
    },
    key,
  );
  return pem('CERTIFICATE', certificate);
}

const caExtensions = (identifier: Buffer): readonly Buffer[] => [
  extension(OID.basicConstraints, sequence(boolean(true)), true),
  extension(OID.keyUsage, bitString(Buffer.from([0b1000_0110]), 1), true), // digitalSignature, keyCertSign, cRLSign
  extension(OID.subjectKeyIdentifier, octetString(identifier)),
];

/** OpenSSL rejects a certificate unless this repeats the CA's own identifier, which tools derive differently. */
function authorityExtension(ca: X509Certificate): readonly Buffer[] {
  const identifier = keyIdentifierIn(ca);
  return identifier === undefined ? [] : [extension(OID.authorityKeyIdentifier, sequence(implicit(0, identifier)))];
}

/** Issues a serving certificate for `hosts` (DNS names and IP addresses). */
export function issueServing(
  ca: KeyPair,
  subject: Subject,
  hosts: readonly string[],
  nowMs: number,
  keys = createKeys(),
): KeyPair {
  const more = [extension(OID.subjectAltName, alternativeNames(hosts))];
  return issue(ca, subject, { usage: OID.serverAuth, more, nowMs, keys });
}

/** Issues a certificate by which a client authenticates: CN is the user, O its groups. */
export function issueClient(ca: KeyPair, subject: Subject, nowMs: number): KeyPair {
  return issue(ca, subject, { usage: OID.clientAuth, more: [], nowMs, keys: createKeys() });
}

/** Creates a self-signed certificate for both server and client use, like etcd's --auto-tls. */
export function selfSigned(
  hosts: readonly string[],
  { nowMs, validityYears }: { readonly nowMs: number; readonly validityYears: number },
): KeyPair {
  const { publicKey, privateKey } = createKeys();
  const name = encodeSubject({ organizations: ['etcd'] });
  const certificate = signed(
    {
      issuer: name,
      subject: name,
      publicKey,
      notBeforeMs: nowMs - BACKDATE_MS,
      notAfterMs: nowMs + validityYears * 365 * DAY_MS,
      extensions: [
        extension(OID.keyUsage, bitString(Buffer.from([0b1000_0000]), 7), true),
        extension(OID.extendedKeyUsage, sequence(objectIdentifier(OID.serverAuth), objectIdentifier(OID.clientAuth))),
        extension(OID.basicConstraints, sequence(), true),
        extension(OID.subjectKeyIdentifier, octetString(keyIdentifier(publicKey))),
        extension(OID.subjectAltName, alternativeNames(hosts)),
      ],
    },
    privateKey,
  );
  return { certificatePem: pem('CERTIFICATE', certificate), keyPem: keyPem(privateKey) };
}

interface Issuance {
  readonly usage: string;
  readonly more: readonly Buffer[];
  readonly nowMs: number;
  readonly keys: Keys;
}

function issue(ca: KeyPair, subject: Subject, { usage, more, nowMs, keys }: Issuance): KeyPair {
  const { publicKey, privateKey } = keys;
  // digitalSignature, and keyEncipherment for the cipher suites that exchange keys with RSA.
  const keyUsage =
    publicKey.asymmetricKeyType === 'rsa'
      ? bitString(Buffer.from([0b1010_0000]), 5)
      : bitString(Buffer.from([0b1000_0000]), 7);
  const { key: caKey, certificate: caCertificate } = parsed(ca);
  const certificate = signed(
    {
      issuer: subjectDer(caCertificate),
      subject: encodeSubject(subject),
      publicKey,
      notBeforeMs: nowMs - BACKDATE_MS,
      notAfterMs: Math.min(nowMs + LEAF_VALIDITY_MS, Date.parse(caCertificate.validTo)),
      extensions: [
        extension(OID.keyUsage, keyUsage, true),
        extension(OID.extendedKeyUsage, sequence(objectIdentifier(usage))),
        extension(OID.basicConstraints, sequence(), true),
        extension(OID.subjectKeyIdentifier, octetString(keyIdentifier(publicKey))),
        ...authorityExtension(caCertificate),
        ...more,
      ],
    },
    caKey,
  );
  return { certificatePem: pem('CERTIFICATE', certificate), keyPem: keyPem(privateKey) };
}

interface ParsedPair {
  readonly key: KeyObject;
  readonly certificate: X509Certificate;
}

const PARSED = new WeakMap<KeyPair, ParsedPair>();

/** OpenSSL takes longer to read a key than to sign with it. */
function parsed(pair: KeyPair): ParsedPair {
  const known = PARSED.get(pair);
  if (known !== undefined) return known;
  const fresh = { key: createPrivateKey(pair.keyPem), certificate: new X509Certificate(pair.certificatePem) };
  PARSED.set(pair, fresh);
  return fresh;
}

/** A certificate for a key that the requester holds. */
export interface Requested {
  readonly subject: Subject;
  readonly publicKey: KeyObject;
  readonly alternativeNames: readonly AlternativeName[];
  /** The bits of the extension keyUsage, the first one on the left; and object identifiers for extKeyUsage. */
  readonly keyUsage: number;
  readonly extendedUsages: readonly string[];
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** Signs the requested certificate and returns it as PEM. */
export function signRequested(ca: KeyPair, requested: Requested): string {
  const { key, certificate: caCertificate } = parsed(ca);
  const { keyUsage, extendedUsages, alternativeNames: names } = requested;
  const subject = encodeSubject(requested.subject);
  // RFC 5280 §4.2.1.6.
  const areNamesCritical = subject.equals(sequence());
  const certificate = signed(
    {
      ...requested,
      subject,
      issuer: subjectDer(caCertificate),
      extensions: [
        ...(keyUsage === 0 ? [] : [extension(OID.keyUsage, usageBits(keyUsage), true)]),
        ...(extendedUsages.length === 0
          ? []
          : [extension(OID.extendedKeyUsage, sequence(...extendedUsages.map(objectIdentifier)))]),
        extension(OID.basicConstraints, sequence(), true),
        ...authorityExtension(caCertificate),
        ...(names.length === 0 ? [] : [extension(OID.subjectAltName, encodeAlternativeNames(names), areNamesCritical)]),
      ],
    },
    key,
  );
  return pem('CERTIFICATE', certificate);
}

/** DER leaves out the zeros at the end of a list of named bits; there are nine of them. */
function usageBits(usage: number): Buffer {
  const bits = usage.toString(2).padStart(9, '0').replace(/0+$/, '');
  const sizeBits = Math.ceil(bits.length / 8) * 8;
  const bytes = bits.padEnd(sizeBits, '0').match(/.{8}/g) ?? [];
  return bitString(Buffer.from(bytes.map((byte) => Number.parseInt(byte, 2))), sizeBits - bits.length);
}

interface ToBeSigned {
  readonly issuer: Buffer;
  readonly subject: Buffer;
  readonly publicKey: KeyObject;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly extensions: readonly Buffer[];
}

function signed(certificate: ToBeSigned, key: KeyObject): Buffer {
  const algorithm = sequence(
    objectIdentifier(key.asymmetricKeyType === 'rsa' ? OID.sha256WithRsa : OID.ecdsaWithSha256),
    ...(key.asymmetricKeyType === 'rsa' ? [Buffer.from([0x05, 0x00])] : []),
  );
  const body = sequence(
    explicit(0, unsignedInteger(Buffer.from([2]))),
    unsignedInteger(serialNumber()),
    algorithm,
    certificate.issuer,
    sequence(time(certificate.notBeforeMs), time(certificate.notAfterMs)),
    certificate.subject,
    certificate.publicKey.export({ type: 'spki', format: 'der' }),
    explicit(3, sequence(...certificate.extensions)),
  );
  return sequence(body, algorithm, bitString(signWithFixedSize(body, key)));
}

/** Creates a key, and a request for its certificate (RFC 2986). `hosts` are a server's names and addresses. */
export function createRequest(
  subject: Subject,
  hosts: readonly string[] = [],
): { readonly requestPem: string; readonly keyPem: string } {
  const { publicKey, privateKey } = createKeys();
  const version = unsignedInteger(Buffer.of(0));
  const names = sequence(extension(OID.subjectAltName, alternativeNames(hosts)));
  const attributes = hosts.length === 0 ? [] : [sequence(objectIdentifier(OID.extensionRequest), set(names))];
  const body = sequence(
    version,
    encodeSubject(subject),
    publicKey.export({ type: 'spki', format: 'der' }),
    explicit(0, ...attributes),
  );
  const algorithm = sequence(objectIdentifier(OID.ecdsaWithSha256));
  const request = sequence(body, algorithm, bitString(signWithFixedSize(body, privateKey)));
  return { requestPem: pem('CERTIFICATE REQUEST', request), keyPem: keyPem(privateKey) };
}

/** The size of about half of all P-256 signatures in DER. */
const P256_SIGNATURE_BYTES = 71;

/** The size of a certificate must not depend on chance, or a simulated run that stores one could not be replayed. */
function signWithFixedSize(body: Buffer, key: KeyObject): Buffer {
  for (;;) {
    const signature = sign('sha256', body, key);
    if (signature.length === P256_SIGNATURE_BYTES || key.asymmetricKeyDetails?.namedCurve !== 'prime256v1')
      return signature;
  }
}

/** 127 random bits: positive, and never zero (RFC 5280 §4.1.2.2). */
function serialNumber(): Buffer {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return bytes;
}

const extension = (oid: string, value: Buffer, critical = false): Buffer =>
  sequence(objectIdentifier(oid), ...(critical ? [boolean(true)] : []), octetString(value));

const alternativeNames = (hosts: readonly string[]): Buffer =>
  encodeAlternativeNames(
    hosts.map((host) =>
      isAddress(host) ? { kind: 'ip', value: addressBytes(host) } : { kind: 'dns', value: Buffer.from(host, 'ascii') },
    ),
  );

/** Node 20's first IPv6 check takes milliseconds, so rule out most hosts cheaply first. */
const isAddress = (host: string): boolean => isIPv4(host) || host === '::1' || (host.includes(':') && isIPv6(host));

/** Returns the 4 or 16 bytes of an IP address. */
export function addressBytes(address: string): Buffer {
  if (isIPv4(address)) return Buffer.from(address.split('.').map(Number));
  const dotted = /^(.*:)(\d+)\.(\d+)\.(\d+)\.(\d+)$/.exec(address);
  const pair = (high: string | undefined, low: string | undefined): string =>
    ((Number(high) << 8) | Number(low)).toString(16);
  const text = dotted === null ? address : `${dotted[1]}${pair(dotted[2], dotted[3])}:${pair(dotted[4], dotted[5])}`;
  const [left = '', right] = text.split('::');
  const groups = (part: string): number[] =>
    part === '' ? [] : part.split(':').map((group) => Number.parseInt(group, 16));
  const head = groups(left);
  const tail = right === undefined ? [] : groups(right);
  const all = [...head, ...new Array<number>(8 - head.length - tail.length).fill(0), ...tail];
  return Buffer.from(all.flatMap((group) => [group >> 8, group & 0xff]));
}

/** Returns the subject of a certificate as it is encoded there: an issuer name must repeat it byte for byte. */
const subjectDer = ({ raw }: X509Certificate): Buffer => Buffer.from(encodedSubjectOf(raw).whole);

const keyPem = (key: KeyObject): string => key.export({ type: 'pkcs8', format: 'pem' }).toString();

/** Encodes DER as a PEM block. */
export function pem(label: string, bytes: Uint8Array): string {
  const lines =
    Buffer.from(bytes)
      .toString('base64')
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}
