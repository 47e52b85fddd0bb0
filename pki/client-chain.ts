import type { X509Certificate } from 'node:crypto';
import { type DerElement, derChildren, derElement } from '../base/der.ts';

/** The time in which all certificates of a chain are valid. */
export interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Bounds the signature checks that one connection can cause. */
const MAX_INTERMEDIATES = 8;
/** Extended key usages: clientAuth and anyExtendedKeyUsage. */
const CLIENT_USAGES = ['1.3.6.1.5.5.7.3.2', '2.5.29.37.0'];
// Object identifiers, as the hexadecimal digits of their content.
const BASIC_CONSTRAINTS = '551d13';
const NAME_CONSTRAINTS = '551d1e';
const ALTERNATIVE_NAMES = '551d11';
/** With keyUsage, extKeyUsage and certificatePolicies. */
const UNDERSTOOD = [BASIC_CONSTRAINTS, NAME_CONSTRAINTS, ALTERNATIVE_NAMES, '551d0f', '551d25', '551d20'];
/** Signatures with MD5 or SHA-1. */
const WEAK_SIGNATURES = ['2a864886f70d010104', '2a864886f70d010105', '2a8648ce3d0401'];

/**
 * Verifies a client's certificate against roots other than those of the TLS handshake. `shown` is the certificate and
 * then its issuers in order. Returns one validity for each chain that leads to a root. Name constraints are not
 * evaluated: below one, a certificate with alternative names is rejected. Source: Go's crypto/x509 Verify.
 */
export function clientChains(
  shown: readonly X509Certificate[],
  roots: readonly X509Certificate[],
): readonly Validity[] {
  const chains: (readonly X509Certificate[])[] = [];
  for (const [i, certificate] of shown.slice(0, MAX_INTERMEDIATES + 1).entries()) {
    const below = shown.slice(0, i + 1);
    if (i === 0 && roots.some(({ raw }) => raw.equals(certificate.raw))) chains.push(below);
    for (const root of roots) if (isIssuedBy(certificate, root)) chains.push([...below, root]);
  }
  return chains
    .filter((chain) => isSigned(chain) && isGood(chain))
    .map((chain) => ({
      fromMs: Math.max(...chain.map(({ validFrom }) => Date.parse(validFrom))),
      untilMs: Math.min(...chain.map(({ validTo }) => Date.parse(validTo))),
    }));
}

const isIssuedBy = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);

/** Checked first, so that `partsOf` reads only what a trusted CA has signed. */
const isSigned = (chain: readonly X509Certificate[]): boolean =>
  chain.every((certificate, i) => {
    const issuer = chain[i + 1];
    return issuer === undefined || isIssuedBy(certificate, issuer);
  });

function isGood(chain: readonly X509Certificate[]): boolean {
  let hasNames = false;
  for (const [i, certificate] of chain.entries()) {
    const { extensions, signature } = partsOf(certificate);
    const issuer = chain[i + 1];
    // Node calls the extended key usages `keyUsage`.
    const usages: readonly string[] | undefined = certificate.keyUsage;
    if (usages !== undefined && !usages.some((usage) => CLIENT_USAGES.includes(usage))) return false;
    if (issuer !== undefined && WEAK_SIGNATURES.includes(signature)) return false;
    for (const [id, { isCritical }] of extensions) if (isCritical && !UNDERSTOOD.includes(id)) return false;
    // An X.509 version 1 root has no extension to mark it as a CA.
    const isCa = certificate.ca || (issuer === undefined && extensions.size === 0);
    if (i > 0 && (!isCa || i - 1 > maxPathLength(extensions.get(BASIC_CONSTRAINTS)))) return false;
    if (hasNames && extensions.has(NAME_CONSTRAINTS)) return false;
    hasNames ||= extensions.has(ALTERNATIVE_NAMES);
  }
  return true;
}

interface Extension {
  readonly isCritical: boolean;
  readonly value: DerElement | undefined;
}

function partsOf({ raw }: X509Certificate): { extensions: ReadonlyMap<string, Extension>; signature: string } {
  const childrenOrNone = (element: DerElement | undefined) => (element === undefined ? [] : derChildren(element));
  const [body, algorithm] = derChildren(derElement(raw, 0));
  const [list] = childrenOrNone(childrenOrNone(body).find(({ tag }) => tag === 0xa3));
  const extensions = childrenOrNone(list).map((extension) => {
    const [id, ...rest] = derChildren(extension);
    const isCritical = rest.length > 1 && rest[0]?.content[0] !== 0;
    return [hexOf(id), { isCritical, value: rest.at(-1) }] as const;
  });
  return { extensions: new Map(extensions), signature: hexOf(childrenOrNone(algorithm)[0]) };
}

const hexOf = (element: DerElement | undefined): string => Buffer.from(element?.content ?? []).toString('hex');

function maxPathLength(constraints: Extension | undefined): number {
  const fields = constraints?.value === undefined ? [] : derChildren(derElement(constraints.value.content, 0));
  const length = fields.find(({ tag }) => tag === 0x02);
  return length === undefined ? Number.POSITIVE_INFINITY : Number.parseInt(hexOf(length), 16);
}
