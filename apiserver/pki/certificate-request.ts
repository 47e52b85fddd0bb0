import { createPublicKey, verify, X509Certificate } from 'node:crypto';
import { type DerElement, DerError, derChildren, derElement } from '../../base/der.ts';

/**
 * Reads certificate signing requests (PKCS#10, RFC 2986) and certificates in PEM. Messages are those of Go's
 * crypto/x509 where clients see them.
 */

/** One PEM block. */
interface Block {
  readonly type: string;
  readonly headers: boolean;
  readonly bytes: Buffer;
}

const BLOCK =
  /-----BEGIN ([^-\r\n]+)-----\r?\n((?:[^:\r\n]+:[^\r\n]*\r?\n)*)\r?\n?([A-Za-z0-9+/=\s]*?)-----END \1-----/g;

const blocksOf = (pem: Uint8Array): readonly Block[] =>
  [...Buffer.from(pem).toString('latin1').matchAll(BLOCK)].map(([, type = '', headers = '', body = '']) => ({
    type,
    headers: headers !== '',
    bytes: Buffer.from(body, 'base64'),
  }));

/** The fields of a request that this server reads. */
export interface CertificateRequest {
  /** The organizations of the subject: groups, when the certificate is used by a client. */
  readonly organizations: readonly string[];
  /** The name of the user, when the certificate is used by a client. */
  readonly commonName: string;
  /** The number of requested alternative names of each kind. */
  readonly alternativeNames: Readonly<Record<AlternativeName, number>>;
  /** The parts as encoded in the request, to be copied into the certificate. */
  readonly der: {
    readonly subject: Buffer;
    readonly publicKey: Buffer;
    /** Undefined if no alternative names are requested. */
    readonly alternativeNames: Buffer | undefined;
  };
}

export type AlternativeName = 'email' | 'dns' | 'uri' | 'ip';

/** Returns the request if its signature is valid, and an error message otherwise. */
export function parseCertificateRequest(pem: Uint8Array): CertificateRequest | { readonly problem: string } {
  const block = blocksOf(pem)[0];
  if (block?.type !== 'CERTIFICATE REQUEST') return { problem: 'PEM block type must be CERTIFICATE REQUEST' };
  try {
    const [info, algorithm, signature] = derChildren(derElement(block.bytes));
    if (info === undefined || algorithm === undefined || signature === undefined) throw new DerError();
    const [, subject, publicKey, ...attributes] = derChildren(info);
    if (subject === undefined || publicKey === undefined) throw new DerError();
    const problem = signatureProblem({ info, algorithm, signature, publicKey });
    if (problem !== undefined) return { problem };
    const names = alternativeNamesOf(attributes);
    return {
      organizations: valuesOf(subject, ORGANIZATION),
      commonName: valuesOf(subject, COMMON_NAME).at(-1) ?? '',
      alternativeNames: countNames(names),
      der: {
        subject: Buffer.from(subject.whole),
        publicKey: Buffer.from(publicKey.whole),
        alternativeNames: names && Buffer.from(names),
      },
    };
  } catch (error) {
    if (error instanceof DerError) return { problem: error.message };
    throw error;
  }
}

const hexOf = (element: DerElement | undefined): string => Buffer.from(element?.content ?? []).toString('hex');

/** Object identifiers, as hexadecimal digits of their content. */
const ORGANIZATION = '55040a';
const COMMON_NAME = '550403';
const EXTENSION_REQUEST = '2a864886f70d01090e';
const ALTERNATIVE_NAMES = '551d11';
const HASHES: Readonly<Record<string, string | null>> = {
  '2a864886f70d01010b': 'sha256', // RSA
  '2a864886f70d01010c': 'sha384',
  '2a864886f70d01010d': 'sha512',
  '2a8648ce3d040302': 'sha256', // ECDSA
  '2a8648ce3d040303': 'sha384',
  '2a8648ce3d040304': 'sha512',
  '2b6570': null, // Ed25519 has a hash of its own.
};

/** Tags of a GeneralName. Source: RFC 5280 §4.2.1.6. */
const NAME_TAGS: Readonly<Record<number, AlternativeName>> = { 129: 'email', 130: 'dns', 134: 'uri', 135: 'ip' };

/** Returns the value of the subjectAltName extension, if the request has one. */
function alternativeNamesOf(attributes: readonly DerElement[]): Uint8Array | undefined {
  for (const attribute of attributes.flatMap(derChildren)) {
    const [type, values] = derChildren(attribute);
    if (values === undefined || hexOf(type) !== EXTENSION_REQUEST) continue;
    for (const extension of derChildren(values).flatMap(derChildren)) {
      const parts = derChildren(extension);
      if (hexOf(parts[0]) === ALTERNATIVE_NAMES) return parts.at(-1)?.content;
    }
  }
  return undefined;
}

function countNames(names: Uint8Array | undefined): CertificateRequest['alternativeNames'] {
  const counts = { email: 0, dns: 0, uri: 0, ip: 0 };
  for (const { tag } of names === undefined ? [] : derChildren(derElement(names))) {
    const kind = NAME_TAGS[tag];
    if (kind !== undefined) counts[kind]++;
  }
  return counts;
}

interface Signed {
  readonly info: DerElement;
  readonly algorithm: DerElement;
  readonly signature: DerElement;
  readonly publicKey: DerElement;
}

function signatureProblem({ info, algorithm, signature, publicKey }: Signed): string | undefined {
  const hash = HASHES[hexOf(derChildren(algorithm)[0])];
  if (hash === undefined) return 'x509: cannot verify signature: algorithm unimplemented';
  try {
    const key = createPublicKey({ key: Buffer.from(publicKey.whole), format: 'der', type: 'spki' });
    // The first byte of a bit string counts its unused bits.
    if (verify(hash, info.whole, key, signature.content.subarray(1))) return undefined;
    return key.asymmetricKeyType === 'rsa' ? 'crypto/rsa: verification error' : 'x509: ECDSA verification failure';
  } catch {
    return 'x509: unsupported public key algorithm';
  }
}

/** Returns the values of one attribute of a name. */
const valuesOf = (name: DerElement, attribute: string): readonly string[] =>
  derChildren(name)
    .flatMap(derChildren)
    .map(derChildren)
    .filter(([type]) => hexOf(type) === attribute)
    .map(([, value]) => (value === undefined ? '' : textOf(value)));

const BMP_STRING = 0x1e;
const textOf = ({ tag, content }: DerElement): string =>
  tag === BMP_STRING ? Buffer.from(content).swap16().toString('utf16le') : Buffer.from(content).toString('utf8');

/** Returns the error in a certificate chain, if any. */
export function certificatesProblem(pem: Uint8Array): string | undefined {
  const blocks = blocksOf(pem);
  for (const { type, headers, bytes } of blocks) {
    if (type !== 'CERTIFICATE') return `only CERTIFICATE PEM blocks are allowed, found ${JSON.stringify(type)}`;
    if (headers) return 'no PEM block headers are permitted';
    try {
      new X509Certificate(bytes);
    } catch {
      return 'x509: malformed certificate';
    }
  }
  return blocks.length === 0 ? 'must contain at least one CERTIFICATE PEM block' : undefined;
}
