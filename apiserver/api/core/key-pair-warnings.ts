import { createPrivateKey, X509Certificate } from 'node:crypto';

/** Returns the reason why a TLS Secret's values (base64) are not a key pair, in the words of Go's crypto/tls. */
export function keyPairWarnings(certificate: string, key: string): readonly string[] {
  const problem = problemOf(Buffer.from(certificate, 'base64'), Buffer.from(key, 'base64'));
  return problem === undefined ? [] : [problem];
}

const isKey = (label: string): boolean => label === 'PRIVATE KEY' || label.endsWith(' PRIVATE KEY');

const labelsOf = (pem: Buffer): readonly string[] =>
  [...pem.toString('latin1').matchAll(/^-----BEGIN ([A-Z0-9 ]{1,64})-----/gm)].map(([, label = '']) => label);

function problemOf(certificatePem: Buffer, keyPem: Buffer): string | undefined {
  const problem = missingCertificate(labelsOf(certificatePem)) ?? missingKey(labelsOf(keyPem));
  if (problem !== undefined) return `tls: ${problem}`;
  const certificate = parsed(() => new X509Certificate(certificatePem));
  if (certificate === undefined) return 'x509: malformed certificate';
  // Without a passphrase, OpenSSL would prompt for one on the terminal.
  const key = parsed(() => createPrivateKey({ key: keyPem, passphrase: '' }));
  if (key === undefined) return 'tls: failed to parse private key';
  if (certificate.checkPrivateKey(key)) return undefined;
  return key.asymmetricKeyType === parsed(() => certificate.publicKey.asymmetricKeyType)
    ? 'tls: private key does not match public key'
    : 'tls: private key type does not match public key type';
}

function missingCertificate(labels: readonly string[]): string | undefined {
  if (labels.includes('CERTIFICATE')) return undefined;
  if (labels.length === 0) return 'failed to find any PEM data in certificate input';
  return labels.length === 1 && labels.every(isKey)
    ? 'failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched'
    : `failed to find "CERTIFICATE" PEM block in certificate input after skipping PEM blocks of the following types: [${labels.join(' ')}]`;
}

function missingKey(labels: readonly string[]): string | undefined {
  if (labels.some(isKey)) return undefined;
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
