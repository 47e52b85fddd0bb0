import { constants, createHash, createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureContext, type SecureContext, type SecureContextOptions, type SecureVersion } from 'node:tls';
import { missingPemText, pemBlocks } from '../../../base/pem.ts';
import { pemText } from '../../user-text.ts';
import { TLS13_CIPHERS } from './cipher-suites.ts';
import { revokedSerials } from './revocation.ts';
import { TlsFileError, type TlsFileRole, type TlsSettings, type TlsVersion } from './settings.ts';

/** The loaded contents of the configured TLS files. */
export interface TlsMaterial {
  /** The options for incoming connections. */
  readonly server: SecureContextOptions;
  /** The context for outgoing connections. */
  readonly client: SecureContext;
  /** The trusted CAs; empty without such a file. */
  readonly caPem: string;
  /** Revoked serial numbers in the form of `serialOf`; undefined without a revocation list. */
  readonly revoked: ReadonlySet<string> | undefined;
  /** A digest of all files, for detecting changes. */
  readonly digest: string;
}

/** Reads the files and verifies that they match each other. Errors: TlsFileError. */
export function loadTlsMaterial(settings: TlsSettings): TlsMaterial {
  const { certFile, keyFile, dialCertFile, dialKeyFile, trustedCaFile, crlFile } = settings;
  const shared: SecureContextOptions & { ca?: string } = {
    ...(trustedCaFile === undefined ? {} : { ca: certificatesIn('trustedCaFile', trustedCaFile) }),
    // As in Go, an intermediate certificate can be a trust anchor.
    allowPartialTrustChain: true,
    minVersion: versionOf(settings.minVersion),
    ...(settings.maxVersion === undefined ? {} : { maxVersion: versionOf(settings.maxVersion) }),
    ...(settings.ciphers === undefined ? {} : { ciphers: `${TLS13_CIPHERS.join(':')}:${settings.ciphers}` }),
    // Disable resumption and renegotiation, so that every connection is checked against the current certificates.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
  const own = pairIn(['certFile', certFile], ['keyFile', keyFile]);
  const shown =
    dialCertFile === undefined || dialKeyFile === undefined
      ? own
      : pairIn(['dialCertFile', dialCertFile], ['dialKeyFile', dialKeyFile]);
  const server = { ...shared, ...own };
  createSecureContext(server); // fail now rather than at the first handshake
  const revoked = crlFile === undefined ? undefined : revokedIn(crlFile);
  const digest = createHash('sha256');
  for (const part of [own.cert, own.key, shown.cert, shown.key, shared.ca ?? '', [...(revoked ?? [])].join()])
    digest.update(part).update('\0');
  const client = createSecureContext({ ...shared, ...shown });
  return { server, client, caPem: shared.ca ?? '', revoked, digest: digest.digest('hex') };
}

type NamedFile = readonly [role: TlsFileRole, path: string];

function pairIn(cert: NamedFile, key: NamedFile): { readonly cert: string; readonly key: string } {
  const certPem = certificatesIn(...cert);
  const keyText = pemText(read(...key));
  const keyPem = pemBlocks(keyText).find(({ label }) => label.endsWith('PRIVATE KEY'))?.pem;
  let isPair: boolean;
  try {
    isPair = new X509Certificate(certPem).checkPrivateKey(createPrivateKey(keyPem ?? ''));
  } catch {
    throw new TlsFileError(...key, missingPemText(keyText, 'private key'));
  }
  if (!isPair) throw new TlsFileError(...key, `the private key does not match the certificate in ${cert[1]}`);
  return { cert: certPem, key: keyPem ?? '' };
}

function certificatesIn(role: TlsFileRole, path: string): string {
  const text = pemText(read(role, path));
  const blocks = pemBlocks(text).filter(({ label }) => label === 'CERTIFICATE');
  if (blocks.length === 0) throw new TlsFileError(role, path, missingPemText(text, 'certificate'));
  for (const { pem } of blocks) {
    try {
      new X509Certificate(pem);
    } catch {
      throw new TlsFileError(role, path, 'holds a certificate that cannot be read');
    }
  }
  return blocks.map(({ pem }) => pem).join('');
}

function revokedIn(path: string): ReadonlySet<string> {
  const revoked = revokedSerials(read('crlFile', path));
  if (revoked === undefined)
    throw new TlsFileError('crlFile', path, 'is not a certificate revocation list, PEM or DER');
  return revoked;
}

function read(role: TlsFileRole, path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new TlsFileError(role, path, `cannot be read: ${(error as NodeJS.ErrnoException).code ?? 'unknown error'}`, {
      isTransient: true,
    });
  }
}

const versionOf = (version: TlsVersion): SecureVersion => (version === 'TLS1.3' ? 'TLSv1.3' : 'TLSv1.2');
