import { type KeyObject, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { pemBlocks } from '../../../base/pem.ts';
import { readPem } from '../../../config/files.ts';
import { UsageError } from '../../../config/usage-error.ts';
import type { KeyPair } from '../../../pki/certificate.ts';
import { certificatesOf, checkKeyPair, privateKeyOf, publicKeysOf } from '../../../pki/pem.ts';
import type { Manifest } from '../../kubeadm/manifests.ts';
import type { Authorities } from '../state/keys/authorities.ts';

type Flags = Manifest['flags'];

/** The keys of a kubeadm master. */
export interface KubeadmPki {
  /** Lacks the CAs of etcd and of the front proxy if their keys are not on the machine, or must not be trusted. */
  readonly authorities: Partial<Authorities> & Pick<Authorities, 'ca.crt'>;
  /** The names and addresses in the serving certificate. */
  readonly hosts: readonly string[];
  /** When that certificate expires. kubeadm renews its others at the same time. */
  readonly expiresMs: number;
  /** The flags whose certificates a master issues and renews itself. */
  readonly replaced: readonly string[];
}

const FRONT_PROXY = ['proxy-client-cert-file', 'proxy-client-key-file'];
const KUBELET_CLIENT = ['kubelet-client-certificate', 'kubelet-client-key'];
/** With these values, which are kubeadm's, a master needs no flag to send aggregated servers the same headers. */
const REQUEST_HEADERS = {
  'requestheader-allowed-names': 'front-proxy-client',
  'requestheader-extra-headers-prefix': 'X-Remote-Extra-',
  'requestheader-group-headers': 'X-Remote-Group',
  'requestheader-username-headers': 'X-Remote-User',
};

/** Reads the keys that a kube-apiserver's flags name. Errors: UsageError, PemError. */
export function readKubeadmPki(flags: Flags): KubeadmPki {
  const ca = readCa(flags, 'client-ca-file');
  if (ca === undefined)
    throw new UsageError(
      `masters issue their own certificates, so --client-ca-file must have its .key beside it, and include its root CA`,
    );
  const serving = new X509Certificate(read(flags, 'tls-cert-file', certificatesOf));
  if (!isIssued(flags, 'tls-cert-file', ca))
    throw new UsageError("--tls-cert-file is not from the cluster's CA; serve it with --tls-sni-cert-key instead");
  const store = readStoreCa(flags);
  const proxy = readCa(flags, 'requestheader-client-ca-file');
  const isUsualProxy =
    proxy !== undefined && Object.entries(REQUEST_HEADERS).every(([name, text]) => flags.get(name) === text);
  return {
    authorities: {
      'ca.crt': ca.certificatePem,
      'ca.key': ca.keyPem,
      ...(store && { 'store-ca.crt': store.certificatePem, 'store-ca.key': store.keyPem }),
      ...(proxy && { 'front-proxy-ca.crt': proxy.certificatePem, 'front-proxy-ca.key': proxy.keyPem }),
      'sa.key': read(flags, 'service-account-signing-key-file', privateKeyOf),
      'sa.pub': read(flags, 'service-account-key-file', (...file) => publicKeysOf(...file).join('')),
    },
    hosts: (serving.subjectAltName ?? '')
      .split(', ')
      .flatMap((name) => /^(?:DNS|IP Address):(.+)/.exec(name)?.[1] ?? []),
    expiresMs: Date.parse(serving.validTo),
    replaced: [
      ...(isUsualProxy ? [...FRONT_PROXY, 'requestheader-client-ca-file', ...Object.keys(REQUEST_HEADERS)] : []),
      ...(isIssued(flags, 'kubelet-client-certificate', ca) ? KUBELET_CLIENT : []),
    ],
  };
}

function read(flags: Flags, name: string, parse: (text: string, path: string, flag: string) => string): string {
  const paths = flags.get(name);
  const flag = `--${name}`;
  if (paths === undefined) throw new UsageError(`${flag} is missing`);
  return paths
    .split(',')
    .map((path) => parse(readPem(path, flag), path, flag))
    .join('');
}

/**
 * Returns etcd's CA if the store may trust it for clients too. --etcd-cafile only names the issuer of etcd's own
 * certificate, which may also sign for nodes or users. Without it, the masters create a CA for the store.
 */
function readStoreCa(flags: Flags): KeyPair | undefined {
  const ca = readCa(flags, 'etcd-cafile');
  if (ca === undefined || !isIssued(flags, 'etcd-certfile', ca)) return undefined;
  const keysIn = (name: string): readonly KeyObject[] =>
    flags.has(name)
      ? pemBlocks(read(flags, name, certificatesOf)).map(({ pem }) => new X509Certificate(pem).publicKey)
      : [];
  const others = ['client-ca-file', 'requestheader-client-ca-file'].flatMap(keysIn);
  return keysIn('etcd-cafile').some((key) => others.some((other) => other.equals(key))) ? undefined : ca;
}

/** Returns undefined unless masters can issue and verify certificates with it. OpenSSL needs a chain up to a root. */
function readCa(flags: Flags, name: string): KeyPair | undefined {
  const keyFile = flags.get(name)?.replace(/(?:\.\w+)?$/, '.key');
  const flag = `--${name}`;
  if (keyFile === undefined || !existsSync(keyFile)) return undefined;
  const pair = {
    certificatePem: read(flags, name, certificatesOf),
    keyPem: privateKeyOf(readPem(keyFile, flag), keyFile, flag),
  };
  checkKeyPair(pair, `the first certificate of ${flag}, and ${keyFile}`);
  if (Date.parse(new X509Certificate(pair.certificatePem).validTo) < Date.now())
    throw new UsageError(`${flag} has expired`, { isTransient: true });
  const bundle = pemBlocks(pair.certificatePem).map(({ pem }) => new X509Certificate(pem));
  return bundle.some((each) => each.checkIssued(each)) ? pair : undefined;
}

const isIssued = (flags: Flags, name: string, ca: KeyPair): boolean =>
  flags.has(name) &&
  new X509Certificate(read(flags, name, certificatesOf)).verify(new X509Certificate(ca.certificatePem).publicKey);
