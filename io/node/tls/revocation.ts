import { type DerElement, DerError, derChildren, derElement, Tag } from '../../../base/der.ts';
import { pemSections } from '../../../base/pem.ts';
import { pemText } from '../../user-text.ts';

/**
 * Returns the serial numbers (see `serialOf`) in a DER or PEM certificate revocation list, or undefined if it is
 * malformed. As in etcd, only the numbers are used: the signature and dates are not checked, and a number applies to
 * certificates of any issuer. Source: RFC 5280 §5.1; etcd listener_tls.go, checkCRL.
 */
export function revokedSerials(file: Uint8Array): ReadonlySet<string> | undefined {
  const bytes = derOf(Buffer.from(file));
  try {
    return new Set(entriesIn(bytes).map(({ content }) => serialOf(Buffer.from(content).toString('hex'))));
  } catch (error) {
    if (error instanceof DerError) return undefined;
    throw error;
  }
}

/** Normalizes a serial number to lower-case hexadecimal without leading zeros. */
export function serialOf(hex: string): string {
  return hex.toLowerCase().replace(/^0+/, '');
}

function derOf(file: Buffer): Buffer {
  const block = pemSections(pemText(file)).find(({ label }) => label === 'X509 CRL');
  return block === undefined ? file : Buffer.from(block.content, 'base64');
}

/**
 * Returns the serial numbers: the first part of every entry of tbsCertList.revokedCertificates. Errors: DerError.
 */
function entriesIn(bytes: Buffer): readonly DerElement[] {
  const list = firstOf(bytes, Tag.SEQUENCE);
  const signed = firstOf(list.content, Tag.SEQUENCE);
  const fields = derChildren(signed);
  // version?, signature, issuer, thisUpdate, nextUpdate?, revokedCertificates?, extensions?
  let at = fields[0]?.tag === Tag.INTEGER ? 3 : 2;
  if (!isTime(fields[at])) throw new DerError();
  at++;
  if (isTime(fields[at])) at++;
  const revoked = fields[at];
  if (revoked === undefined || revoked.tag !== Tag.SEQUENCE) return [];
  return derChildren(revoked).map((entry) => {
    if (entry.tag !== Tag.SEQUENCE) throw new DerError();
    return firstOf(entry.content, Tag.INTEGER);
  });
}

const isTime = (field: DerElement | undefined): boolean =>
  field?.tag === Tag.UTC_TIME || field?.tag === Tag.GENERALIZED_TIME;

function firstOf(bytes: Uint8Array, tag: number): DerElement {
  const element = derElement(bytes);
  if (element.tag !== tag) throw new DerError();
  return element;
}
