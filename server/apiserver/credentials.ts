import { createPublicKey, X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { signingKey, type VerifyingKey, verifyingKey } from '../../apiserver/authn/token-keys.ts';
import type { ServingTls } from '../../apiserver/http/serving-tls.ts';
import type { ApiServerOptions } from '../../apiserver/server.ts';
import type { ApiServerSettings } from '../../config/apiserver/settings.ts';
import { UsageError } from '../../config/usage-error.ts';
import { type KeyPair, LEAF_VALIDITY_MS } from '../../pki/certificate.ts';
import { ensureFrontProxy, FRONT_PROXY_CLIENT, type FrontProxy } from '../../pki/front-proxy.ts';
import { rootCaOf } from '../../pki/root-ca.ts';
import { ensurePki, type Pki, servingCertificate } from '../../pki/store.ts';
import { warnOfDates } from '../process/certificate-dates.ts';
import type { Logger } from '../process/log.ts';
import { servingHosts } from './serving-hosts.ts';

/** The certificates and keys that no flag specifies. */
export interface ClusterKeys {
  readonly pki: Pki;
  /** Called if no flag specifies the proxy's identity. */
  readonly frontProxy: () => FrontProxy | Promise<FrontProxy>;
}

/** The certificates and keys with which an API server starts. */
export interface Credentials {
  readonly options: Pick<ApiServerOptions, 'tls' | 'signingCa' | 'rootCaPem' | 'isRootCaFallback' | 'serviceAccounts'> &
    FrontProxyOptions;
  /** Reads the current serving certificate, and the CAs of clients and proxies. */
  readonly readTls: () => ApiServerOptions['tls'];
  /** Replaces the certificate of --proxy-client-cert-file. */
  readonly useProxyClient: (pair: KeyPair | undefined) => void;
  readonly verifying: readonly VerifyingKey[];
}

type FrontProxyOptions = Pick<ApiServerOptions, 'proxyClient' | 'requestHeaders' | 'trustsFrontProxies'>;

/** Combines the flags' certificates and keys with the cluster's own. Errors: UsageError. */
export async function loadCredentials(
  settings: ApiServerSettings,
  keys: ClusterKeys,
  logger: Logger,
): Promise<Credentials> {
  const { pki } = keys;
  const readTls = servingTls(settings, pki);
  const tls = readTls();
  warnOfDates(tls.cert, logger, { flag: '--tls-cert-file' });
  const rootCa =
    settings.rootCaPem === undefined
      ? rootCaOf(tls.cert, [pki.ca.certificatePem, settings.clientCaPem])
      : { pem: settings.rootCaPem, isFallback: false };
  if (rootCa.isFallback)
    logger.warn(
      {},
      'the CA of the serving certificate is unknown: give --root-ca-file, or Pods trust only this server',
    );
  const signing = settings.serviceAccountSigningKey ?? pki.serviceAccountKeyPem;
  const verifying = verifyingKeys(settings, signing);
  let { proxyClient } = settings.frontProxy;
  const options = {
    tls,
    ...(trustsOwnCa(settings, pki) ? { signingCa: pki.ca } : {}),
    rootCaPem: rootCa.pem,
    isRootCaFallback: rootCa.isFallback,
    serviceAccounts: {
      signing: keyOf(signing, signingKey, '--service-account-signing-key-file'),
      verifying,
      issuers: settings.issuers,
      apiAudiences: settings.apiAudiences,
      maxTokenSeconds: settings.maxTokenSeconds,
      extendsTokens: settings.extendsTokens,
      ...(settings.jwksUri === undefined ? {} : { jwksUri: settings.jwksUri }),
    },
    ...(await frontProxyOf(settings, keys, () => proxyClient)),
  };
  const useProxyClient = (pair: KeyPair | undefined): void => {
    proxyClient = pair;
  };
  return { options, readTls, useProxyClient, verifying };
}

/** Reports whether client certificates that this server's own CA signs are accepted. */
const trustsOwnCa = ({ clientCaPem }: ApiServerSettings, { ca }: Pki): boolean =>
  clientCaPem === undefined || clientCaPem.includes(ca.certificatePem.trim());

/** Loads the keys in a directory, generating those that are missing. */
export async function keysIn(certDir: string): Promise<ClusterKeys> {
  await mkdir(certDir, { recursive: true, mode: 0o700 });
  return {
    pki: await ensurePki(join(certDir, 'pki')),
    frontProxy: () => ensureFrontProxy(join(certDir, 'front-proxy')),
  };
}

/**
 * Returns the front proxy settings. By default no proxy in front of this server is trusted, and aggregated API servers
 * trust this server through a generated CA.
 */
async function frontProxyOf(
  { frontProxy: { requestHeaders, proxyClient } }: ApiServerSettings,
  keys: ClusterKeys,
  renewed: () => KeyPair | undefined,
): Promise<FrontProxyOptions> {
  const identityOf = ({ certificatePem: cert, keyPem: key }: KeyPair) => ({ cert, key });
  const given = proxyClient && { proxyClient: () => identityOf(renewed() ?? proxyClient) };
  if (requestHeaders !== undefined) return { ...given, requestHeaders, trustsFrontProxies: true };
  if (given !== undefined) return given;
  const { caPem, client } = await keys.frontProxy();
  return {
    proxyClient: () => identityOf(client()),
    requestHeaders: {
      clientCaPem: caPem,
      allowedNames: [FRONT_PROXY_CLIENT],
      usernameHeaders: ['X-Remote-User'],
      uidHeaders: ['X-Remote-Uid'],
      groupHeaders: ['X-Remote-Group'],
      extraHeaderPrefixes: ['X-Remote-Extra-'],
    },
  };
}

/**
 * Returns a reader of the current serving certificate: the flags' files, the files in --cert-dir, or a generated
 * certificate that is renewed before it expires.
 */
function servingTls(settings: ApiServerSettings, pki: Pki): () => ServingTls & { readonly clientCa: string } {
  let made: { readonly pair: KeyPair; readonly renewAtMs: number } | undefined;
  const own = (): KeyPair => {
    if (made === undefined || Date.now() > made.renewAtMs) {
      const pair = servingCertificate(pki, servingHosts(settings));
      made = { pair, renewAtMs: Date.now() + 0.9 * LEAF_VALIDITY_MS };
    }
    return made.pair;
  };
  return () => {
    const { serving, clientCaPem, proxyCaPem: proxyCa, named } = settings.rereadCertificates();
    const { certificatePem: cert, keyPem: key } = serving ?? servingFromCertDir(settings) ?? own();
    const { tlsVersion: minVersion, ciphers } = settings;
    const clientCa = clientCaPem ?? pki.ca.certificatePem;
    return { cert, key, named, clientCa, proxyCa, minVersion, ...(ciphers === undefined ? {} : { ciphers }) };
  };
}

/**
 * Returns the key pair apiserver.crt and apiserver.key in --cert-dir, unless it is absent or has expired. Test
 * environments of kube-apiserver put it there.
 */
function servingFromCertDir({ certDir }: ApiServerSettings): KeyPair | undefined {
  const files = ['apiserver.crt', 'apiserver.key'].map((name) => join(certDir, name));
  if (!files.every((file) => existsSync(file))) return undefined;
  const [certificatePem = '', keyPem = ''] = files.map((file) => readFileSync(file, 'utf8'));
  return Date.parse(new X509Certificate(certificatePem).validTo) > Date.now() ? { certificatePem, keyPem } : undefined;
}

/** Returns the keys that verify tokens: those of the flag, and always the signing key's public key. */
function verifyingKeys(settings: ApiServerSettings, signing: string): readonly VerifyingKey[] {
  const flag = '--service-account-key-file';
  const own = keyOf(createPublicKey(signing).export({ type: 'spki', format: 'pem' }).toString(), verifyingKey, flag);
  const given = (settings.serviceAccountKeys ?? []).map((pem) => keyOf(pem, verifyingKey, flag));
  return [own, ...given.filter(({ keyId }) => keyId !== own.keyId)];
}

function keyOf(pem: string, read: (pem: string) => VerifyingKey | undefined, flag: string): VerifyingKey {
  const key = read(pem);
  if (key === undefined)
    throw new UsageError(`${flag}: only RSA keys and EC keys on P-256, P-384 and P-521 sign tokens`);
  return key;
}
