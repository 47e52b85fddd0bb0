import type { KeyObject } from 'node:crypto';
import { parseRequestKey } from '../../../pki/certificate-request.ts';
import { type FieldError, fieldInvalid, fieldInvalidAsWhole, fieldRequired, fieldTooLong } from '../../errors.ts';
import { validateAnnotations } from '../../scheme/metadata.ts';
import { dns1123Subdomain, qualifiedName } from '../../scheme/names.ts';
import type { PodCertificateRequestSpec } from './pod-certificate-request.ts';
import { validateSignerName } from './signer-name.ts';

/** Validation of what a Pod and its kubelet request. Source: Kubernetes apis/certificates/validation. */

export const MIN_LIFETIME_SECONDS = 3600;
const MAX_UID_BYTES = 128;
const MAX_REQUEST_BYTES = 10 * 1024;

/** Returns the longest lifetime that may be requested from a signer. */
export const maxLifetimeSeconds = (signerName: string): number =>
  (`.${signerName.split('/', 1)[0]}`.endsWith('.kubernetes.io') ? 1 : 91) * 86_400;

export function validateRequestSpec(spec: PodCertificateRequestSpec): readonly FieldError[] {
  const { signerName, maxExpirationSeconds: seconds = 0 } = spec;
  const errors = [
    ...validateSignerName(signerName, 'spec.signerName'),
    ...validateUserAnnotations(spec.unverifiedUserAnnotations, 'spec.unverifiedUserAnnotations'),
  ];
  for (const part of ['pod', 'serviceAccount', 'node'] as const) {
    const name = spec[`${part}Name`];
    const uid = spec[`${part}UID`];
    errors.push(...dns1123Subdomain(name).map((why) => fieldInvalid(`spec.${part}Name`, name, why)));
    if (uid === '') errors.push(fieldInvalid(`spec.${part}UID`, uid, 'must not be empty'));
    if (Buffer.byteLength(uid) > MAX_UID_BYTES) errors.push(fieldTooLong(`spec.${part}UID`, MAX_UID_BYTES));
  }
  const most = maxLifetimeSeconds(signerName);
  if (seconds < MIN_LIFETIME_SECONDS || seconds > most) {
    const why = `must be in the range [${MIN_LIFETIME_SECONDS}, ${most}]`;
    errors.push(fieldInvalid('spec.maxExpirationSeconds', seconds, why));
  }
  const key = requestedKey(spec);
  return 'field' in key ? [...errors, key] : errors;
}

/** Validates the annotations that a Pod passes to a signer. Their keys need a domain. */
export function validateUserAnnotations(
  annotations: Readonly<Record<string, string>> | undefined,
  field: string,
): readonly FieldError[] {
  const keys = Object.keys(annotations ?? {}).map((key) => key.toLowerCase());
  return [
    ...keys.flatMap((key) => {
      if (key === '') return [fieldRequired(field, '')];
      const problems = qualifiedName(key);
      if (problems.length > 0 || key.includes('/')) return problems.map((why) => fieldInvalid(field, key, why));
      return [fieldInvalid(field, key, 'must be a domain-prefixed key (such as "acme.io/foo")')];
    }),
    ...validateAnnotations(annotations, field).filter(({ type }) => type === 'FieldValueTooLong'),
  ];
}

const FIELD = 'spec.stubPKCS10Request';

/** Returns the key of a request if it is strong enough and has signed the request, and the error otherwise. */
export function requestedKey({ stubPKCS10Request }: PodCertificateRequestSpec): KeyObject | FieldError {
  const bytes = Buffer.from(stubPKCS10Request ?? '', 'base64');
  if (bytes.length === 0)
    return fieldInvalidAsWhole(
      'spec',
      'exactly one of (stubPKCS10Request) or (pkixPublicKey, proofOfPossession) must be set',
    );
  if (bytes.length > MAX_REQUEST_BYTES) return fieldTooLong(FIELD, MAX_REQUEST_BYTES);
  const parsed = parseRequestKey(bytes);
  if (parsed === undefined) return fieldInvalidAsWhole(FIELD, 'must be a valid PKCS#10 CSR');
  const { namedCurve, modulusLength } = parsed.publicKey.asymmetricKeyDetails ?? {};
  // The parser accepts no other curve that is too weak.
  if (namedCurve === 'secp224r1')
    return fieldInvalid(FIELD, 'curve P-224', 'elliptic public keys must use curve P256, P384, or P521');
  const bits = modulusLength && Math.ceil(modulusLength / 8) * 8;
  if (bits !== undefined && bits !== 3072 && bits !== 4096)
    return fieldInvalid(FIELD, `${bits}-bit modulus`, 'RSA keys must have modulus size 3072 or 4096');
  return parsed.isSigned ? parsed.publicKey : fieldInvalidAsWhole(FIELD, 'invalid signature');
}
