import { parsePrivateKey } from '../../../pki/client-keys.ts';
import { type DecodedBlock, decodePem, parseCertificate } from '../../../pki/pem-field.ts';

/** Returns the reason why a TLS Secret's values (base64) are not a key pair, in the words of Go's crypto/tls. */
export function keyPairWarnings(certificate: string, key: string): readonly string[] {
  const problem = problemOf(decodePem(Buffer.from(certificate, 'base64')), decodePem(Buffer.from(key, 'base64')));
  return problem === undefined ? [] : [problem];
}

const isKey = (label: string): boolean => label === 'PRIVATE KEY' || label.endsWith(' PRIVATE KEY');

function problemOf(certificates: readonly DecodedBlock[], keys: readonly DecodedBlock[]): string | undefined {
  const certificateBlock = certificates.find(({ label }) => label === 'CERTIFICATE');
  if (certificateBlock === undefined) return `tls: ${missingCertificate(certificates.map(({ label }) => label))}`;
  const keyBlock = keys.find(({ label }) => isKey(label));
  if (keyBlock === undefined) return `tls: ${missingKey(keys.map(({ label }) => label))}`;
  const certificate = parseCertificate(certificateBlock.bytes);
  if (certificate === undefined) return 'x509: malformed certificate';
  const key = parsePrivateKey(keyBlock.bytes);
  if (key === undefined) return 'tls: failed to parse private key';
  if (certificate.checkPrivateKey(key)) return undefined;
  return key.asymmetricKeyType === parsed(() => certificate.publicKey.asymmetricKeyType)
    ? 'tls: private key does not match public key'
    : 'tls: private key type does not match public key type';
}

function missingCertificate(labels: readonly string[]): string {
  if (labels.length === 0) return 'failed to find any PEM data in certificate input';
  return labels.length === 1 && labels.every(isKey)
    ? 'failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched'
    : `failed to find "CERTIFICATE" PEM block in certificate input after skipping PEM blocks of the following types: [${labels.join(' ')}]`;
}

function missingKey(labels: readonly string[]): string {
  if (labels.length === 0) return 'failed to find any PEM data in key input';
  return labels.join() === 'CERTIFICATE'
    ? 'found a certificate rather than a key in the PEM for the private key'
    : `failed to find PEM block with type ending in "PRIVATE KEY" in key input after skipping PEM blocks of the following types: [${labels.join(' ')}]`;
}

function parsed<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}
