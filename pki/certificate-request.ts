import { constants, type KeyObject, verify } from 'node:crypto';
import { DerError, Tag } from '../base/der.ts';
import { type AlternativeName, parseAlternativeNames } from './alternative-names.ts';
import { parsePublicKey } from './client-keys.ts';
import { ALTERNATIVE_NAMES, parseExtensions } from './extensions.ts';
import { decodePem } from './pem-field.ts';
import { bytesOf, type Element, fieldsOf, parseDer, typeOf } from './strict-der.ts';
import { parseSubject, type Subject } from './subject.ts';

/**
 * The checked values of a certificate signing request. Admission, the approver and the signer all use these, and the
 * certificate is encoded from them, so it cannot say more than was approved.
 */
export interface CertificateRequest {
  readonly subject: Required<Subject>;
  readonly publicKey: KeyObject;
  readonly alternativeNames: readonly AlternativeName[];
}

/**
 * Returns the request if it is well formed and its signature is valid, and an error message otherwise. Source: RFC
 * 2986; Go's crypto/x509.
 */
export function parseCertificateRequest(pem: Buffer): CertificateRequest | { readonly problem: string } {
  const [block] = decodePem(pem);
  if (block?.label !== 'CERTIFICATE REQUEST') return { problem: 'PEM block type must be CERTIFICATE REQUEST' };
  // PEM readers differ in which damaged blocks they skip, so an approver might read another request than the signer.
  if (pem.toString('latin1').match(/BEGIN (NEW )?CERTIFICATE REQUEST/g)?.length !== 1)
    return { problem: 'must contain only one CERTIFICATE REQUEST PEM block' };
  try {
    const { publicKey, problem, parseNames } = parseSigned(block.bytes);
    return problem === undefined ? { publicKey, ...parseNames() } : { problem };
  } catch (error) {
    if (error instanceof DerError) return { problem: error.message };
    throw error;
  }
}

/** Returns the key of a request in DER and whether it has signed the request, or undefined if that is malformed. */
export function parseRequestKey(
  bytes: Buffer,
): { readonly publicKey: KeyObject; readonly isSigned: boolean } | undefined {
  try {
    const { publicKey, problem, parseNames } = parseSigned(bytes);
    parseNames();
    return { publicKey, isSigned: problem === undefined };
  } catch (error) {
    if (error instanceof DerError) return undefined;
    throw error;
  }
}

/** `problem` is that of the signature. Errors: DerError, also from `parseNames`. */
function parseSigned(bytes: Buffer) {
  const [info, algorithm, signature] = fieldsOf(parseDer(bytes), [Tag.SEQUENCE, Tag.SEQUENCE, Tag.BIT_STRING]);
  const [, subject, key, attributes] = fieldsOf(info, [Tag.INTEGER, Tag.SEQUENCE, Tag.SEQUENCE, Tag.EXPLICIT_0]);
  const publicKey = parsePublicKey(key);
  const parseNames = (): Omit<CertificateRequest, 'publicKey'> => {
    const names = extensionsOf(attributes).get(ALTERNATIVE_NAMES);
    return { subject: parseSubject(subject), alternativeNames: names ? parseAlternativeNames(names) : [] };
  };
  return { publicKey, problem: signatureProblem(publicKey, { info, algorithm, signature }), parseNames };
}

// Object identifiers, as the hexadecimal digits of their content.
const EXTENSION_REQUEST = '2a864886f70d01090e';

const RSA = { keyType: 'rsa', failure: 'crypto/rsa: verification error' };
const ECDSA = { keyType: 'ec', failure: 'x509: ECDSA verification failure' };
const RSA_PSS = '2a864886f70d01010a';
const PSS = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST };
/** The signature only shows that the requester has the key, so SHA-1 is enough, as in Go. */
const SIGNATURES = new Map([
  ['2a864886f70d010105', { ...RSA, hash: 'sha1' }],
  ['2a8648ce3d0401', { ...ECDSA, hash: 'sha1' }],
  [`${RSA_PSS} 608648016503040201`, { ...RSA, hash: 'sha256' }],
  [`${RSA_PSS} 608648016503040202`, { ...RSA, hash: 'sha384' }],
  [`${RSA_PSS} 608648016503040203`, { ...RSA, hash: 'sha512' }],
  ['2a864886f70d01010b', { ...RSA, hash: 'sha256' }],
  ['2a864886f70d01010c', { ...RSA, hash: 'sha384' }],
  ['2a864886f70d01010d', { ...RSA, hash: 'sha512' }],
  ['2a8648ce3d040302', { ...ECDSA, hash: 'sha256' }],
  ['2a8648ce3d040303', { ...ECDSA, hash: 'sha384' }],
  ['2a8648ce3d040304', { ...ECDSA, hash: 'sha512' }],
  ['2b6570', { keyType: 'ed25519', failure: 'x509: Ed25519 verification failure', hash: null }],
]);

function signatureProblem(
  key: KeyObject,
  { info, algorithm, signature }: Readonly<Record<'info' | 'algorithm' | 'signature', Element>>,
): string | undefined {
  const pssHash = typeOf(algorithm) === RSA_PSS ? algorithm.children[1]?.children[0]?.children[0] : undefined;
  const method = SIGNATURES.get(pssHash ? `${RSA_PSS} ${typeOf(pssHash)}` : typeOf(algorithm));
  if (method === undefined) return 'x509: cannot verify signature: algorithm unimplemented';
  if (method.keyType !== key.asymmetricKeyType) return 'x509: signature algorithm does not match the public key';
  try {
    return verify(method.hash, info.whole, { key, ...(pssHash && PSS) }, bytesOf(signature))
      ? undefined
      : method.failure;
  } catch {
    return method.failure;
  }
}

/** Returns the values of the requested extensions by type. Errors: DerError. */
const extensionsOf = (attributes: Element): ReadonlyMap<string, Buffer> =>
  parseExtensions(
    attributes.children
      .filter((one) => typeOf(one) === EXTENSION_REQUEST)
      // Go and OpenSSL read only the first value of this attribute.
      .flatMap((attribute) => fieldsOf(attribute, [Tag.OBJECT_IDENTIFIER, Tag.SET])[1].children.slice(0, 1)),
  );
