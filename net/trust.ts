import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { pemBlocks } from '../base/pem.ts';

/** The options of `tls.connect` that decide which servers are trusted. */
export interface TrustOptions {
  readonly ca: string[];
  readonly allowPartialTrustChain: true;
}

let system: string[] | undefined;

/**
 * Returns the TLS options that trust a PEM bundle as Go programs do: every certificate in it is an anchor, whether it
 * is a root, an intermediate or the server's own. A bundle without a valid certificate trusts nobody. Without a bundle
 * the system's certificate authorities are trusted.
 */
export function trustOptions(bundle?: string | Uint8Array): TrustOptions {
  const ca =
    bundle === undefined
      ? (system ??= systemCertificates(process.env))
      : certificatesIn(Buffer.from(bundle).toString()).filter(isCertificate);
  return { ca, allowPartialTrustChain: true };
}

/** Where Linux distributions and the BSDs keep their bundle; the first that exists is used. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const DIRECTORIES = ['/etc/ssl/certs', '/etc/pki/tls/certs'];

/**
 * Returns the system's certificate authorities as PEM. `SSL_CERT_FILE` replaces the usual bundle and `SSL_CERT_DIR` the
 * usual directories. Node's own list serves where neither is set and the system has none, and `NODE_EXTRA_CA_CERTS`
 * is always added.
 */
export function systemCertificates(environment: NodeJS.ProcessEnv): string[] {
  const { SSL_CERT_FILE: file, SSL_CERT_DIR: directories, NODE_EXTRA_CA_CERTS: extra } = environment;
  const bundle = (file ? [file] : BUNDLES).map(textOf).find((text) => text !== '') ?? '';
  const files = (directories ? directories.split(delimiter) : DIRECTORIES).flatMap(filesIn);
  const found = [bundle, ...files.map(textOf)].flatMap(certificatesIn);
  const roots = found.length > 0 || file || directories ? found : rootCertificates;
  return [...new Set([...roots, ...certificatesIn(extra ? textOf(extra) : '')])];
}

const certificatesIn = (text: string): string[] =>
  pemBlocks(text).flatMap(({ label, pem }) => (label === 'CERTIFICATE' ? [pem] : []));

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function filesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name));
  } catch {
    return [];
  }
}
