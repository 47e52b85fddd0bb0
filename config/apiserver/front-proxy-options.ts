import type { RequestHeaders } from '../../apiserver/authn/front-proxy.ts';
import type { IdentityHeaders } from '../../apiserver/handlers/forwarded-headers.ts';
import type { KeyPair } from '../../pki/certificate.ts';
import { certificatesOf, checkKeyPair, privateKeyOf } from '../../pki/pem.ts';
import { certificatesIn } from '../../pki/root-ca.ts';
import { readPem } from '../files.ts';
import type { Settings } from '../settings.ts';
import { UsageError } from '../usage-error.ts';

/** The proxy in front of this server, and this server as the proxy in front of aggregated ones. */
export interface FrontProxySettings {
  /** Clients' own copies of these are never passed on, even if no proxy is trusted. */
  readonly identityHeaders: IdentityHeaders;
  /** Undefined if no proxy is trusted. */
  readonly requestHeaders?: RequestHeaders;
  /** Undefined if the certificate is to be generated. */
  readonly proxyClient?: KeyPair;
}

/** Reads and checks the front proxy flags. Errors: UsageError. */
export function frontProxySettings(settings: Settings): FrontProxySettings {
  const proxyClient = proxyClientOf(settings);
  const requestHeaders = trustedProxies(settings);
  return {
    identityHeaders: identityHeaders(settings),
    ...(requestHeaders && { requestHeaders }),
    ...(proxyClient && { proxyClient }),
  };
}

/** Reads this server's certificate for aggregated servers, if the flags name one. Errors: UsageError, PEM errors. */
export function proxyClientOf(settings: Settings): KeyPair | undefined {
  const cert = settings.get('proxy-client-cert-file');
  const key = settings.get('proxy-client-key-file');
  if ((cert === '') !== (key === ''))
    throw new UsageError(
      '--proxy-client-cert-file and --proxy-client-key-file must be specified together',
      'proxy-client-cert-file',
    );
  return cert === '' ? undefined : pairOf(cert, key);
}

/** Reads which proxies are trusted, if any. Errors: UsageError, PEM errors. */
export function trustedProxies(settings: Settings): RequestHeaders | undefined {
  const ca = settings.get('requestheader-client-ca-file');
  if (ca === '') return undefined;
  const flag = '--requestheader-client-ca-file';
  const clientCaPem = certificatesOf(readPem(ca, flag), ca, flag);
  const allowedNames = settings.get('requestheader-allowed-names');
  if (allowedNames.length === 0 && hasClientCa(settings, clientCaPem))
    throw new UsageError(
      `${flag} and --client-ca-file contain overlapping certificates, so every client could act as any user; ` +
        'set --requestheader-allowed-names',
      'requestheader-client-ca-file',
    );
  return { clientCaPem, allowedNames, ...identityHeaders(settings) };
}

/** Reports whether a bundle contains a certificate of --client-ca-file. */
function hasClientCa(settings: Settings, pem: string): boolean {
  const path = settings.get('client-ca-file');
  const flag = '--client-ca-file';
  if (path === '') return false;
  const own = certificatesIn(certificatesOf(readPem(path, flag), path, flag));
  return certificatesIn(pem).some(({ raw }) => own.some((one) => one.raw.equals(raw)));
}

function identityHeaders(settings: Settings): IdentityHeaders {
  return {
    usernameHeaders: settings.get('requestheader-username-headers'),
    uidHeaders: settings.get('requestheader-uid-headers'),
    groupHeaders: settings.get('requestheader-group-headers'),
    extraHeaderPrefixes: settings.get('requestheader-extra-headers-prefix'),
  };
}

function pairOf(cert: string, key: string): KeyPair {
  const certFlag = '--proxy-client-cert-file';
  const keyFlag = '--proxy-client-key-file';
  const pair = {
    certificatePem: certificatesOf(readPem(cert, certFlag), cert, certFlag),
    keyPem: privateKeyOf(readPem(key, keyFlag), key, keyFlag),
  };
  checkKeyPair(pair, `${certFlag} and ${keyFlag}`);
  return pair;
}
