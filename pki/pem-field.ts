import { X509Certificate } from 'node:crypto';
import { pemSections } from '../base/pem.ts';

/** One block of a PEM text in an API object. */
export interface DecodedBlock {
  readonly label: string;
  readonly hasHeaders: boolean;
  readonly bytes: Buffer;
}

/**
 * Returns the blocks that a Go client would find in a field: their markers have lines of their own, and their content
 * is valid base64. Source: Go's encoding/pem.
 */
export function decodePem(field: Buffer): readonly DecodedBlock[] {
  return pemSections(field.toString('latin1')).flatMap(({ label, content, hasOwnLines }) => {
    if (!hasOwnLines) return [];
    const lines = content.split('\n').slice(1);
    const headerCount = lines.findIndex((line) => !line.includes(':'));
    const base64 = lines
      .slice(headerCount)
      .join('')
      .replace(/[ \t\r]/g, '');
    if (base64.length % 4 !== 0 || /[^A-Za-z0-9+/]/.test(base64.replace(/==?$/, ''))) return [];
    return [{ label, hasHeaders: headerCount > 0, bytes: Buffer.from(base64, 'base64') }];
  });
}

/** Returns the certificate that `bytes` encodes, or undefined if it is malformed. */
export function parseCertificate(bytes: Buffer): X509Certificate | undefined {
  try {
    const certificate = new X509Certificate(bytes);
    // OpenSSL ignores trailing bytes, and prefers a PEM text that it finds inside them.
    return certificate.raw.equals(bytes) ? certificate : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the error in the certificate chain of a CertificateSigningRequest's status, if any. */
export function certificatesProblem(field: Buffer): string | undefined {
  const blocks = decodePem(field);
  for (const { label, hasHeaders, bytes } of blocks) {
    if (label !== 'CERTIFICATE') return `only CERTIFICATE PEM blocks are allowed, found ${JSON.stringify(label)}`;
    if (hasHeaders) return 'no PEM block headers are permitted';
    if (parseCertificate(bytes) === undefined) return 'x509: malformed certificate';
  }
  return blocks.length === 0 ? 'must contain at least one CERTIFICATE PEM block' : undefined;
}
