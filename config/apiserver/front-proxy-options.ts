import type { RequestHeaders } from '../../apiserver/authn/front-proxy.ts';
import type { IdentityHeaders } from '../../apiserver/handlers/forwarded-headers.ts';
import type { KeyPair } from '../../apiserver/pki/certificate.ts';
import { certificatesOf, checkKeyPair, privateKeyOf } from '../../apiserver/pki/pem.ts';
import { readPem } from '../files.ts';
import type { Flag, FlagReader } from '../flag.ts';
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

export const FRONT_PROXY_FLAGS: readonly Flag[] = [
  {
    name: 'requestheader-client-ca-file',
    value: 'FILE',
    help: 'CA bundle that verifies proxies allowed to identify users in request headers (default: no proxy is trusted)',
  },
  {
    name: 'requestheader-allowed-names',
    value: 'NAMES',
    help: 'allowed common names of proxy certificates (default: any)',
  },
  {
    name: 'requestheader-username-headers',
    value: 'NAMES',
    help: 'request headers that carry the user name',
    default: 'X-Remote-User',
  },
  { name: 'requestheader-uid-headers', value: 'NAMES', help: "request headers that carry the user's UID" },
  {
    name: 'requestheader-group-headers',
    value: 'NAMES',
    help: "request headers that carry the user's groups",
    default: 'X-Remote-Group',
  },
  {
    name: 'requestheader-extra-headers-prefix',
    value: 'PREFIXES',
    help: 'prefixes of request headers that carry extra user attributes',
    default: 'X-Remote-Extra-',
  },
  {
    name: 'proxy-client-cert-file',
    value: 'FILE',
    help: 'client certificate for connections to aggregated API servers (default: generated, with a CA in --cert-dir)',
  },
  { name: 'proxy-client-key-file', value: 'FILE', help: 'private key for --proxy-client-cert-file' },
];

/** Reads and checks the front proxy flags. Errors: UsageError. */
export function frontProxySettings(flags: FlagReader): FrontProxySettings {
  const ca = flags.text('requestheader-client-ca-file');
  const [cert, key] = [flags.text('proxy-client-cert-file'), flags.text('proxy-client-key-file')];
  if ((cert === '') !== (key === ''))
    throw new UsageError('--proxy-client-cert-file and --proxy-client-key-file must be specified together');
  return {
    identityHeaders: identityHeaders(flags),
    ...(ca === '' ? {} : { requestHeaders: requestHeaders(flags, ca) }),
    ...(cert === '' ? {} : { proxyClient: pairOf(cert, key) }),
  };
}

function requestHeaders(flags: FlagReader, ca: string): RequestHeaders {
  const flag = '--requestheader-client-ca-file';
  return {
    clientCaPem: certificatesOf(readPem(ca, flag), ca, flag),
    allowedNames: flags.list('requestheader-allowed-names'),
    ...identityHeaders(flags),
  };
}

function identityHeaders(flags: FlagReader): IdentityHeaders {
  return {
    usernameHeaders: flags.list('requestheader-username-headers'),
    uidHeaders: flags.list('requestheader-uid-headers'),
    groupHeaders: flags.list('requestheader-group-headers'),
    extraHeaderPrefixes: flags.list('requestheader-extra-headers-prefix'),
  };
}

function pairOf(cert: string, key: string): KeyPair {
  const [certFlag, keyFlag] = ['--proxy-client-cert-file', '--proxy-client-key-file'];
  const pair = {
    certificatePem: certificatesOf(readPem(cert, certFlag), cert, certFlag),
    keyPem: privateKeyOf(readPem(key, keyFlag), key, keyFlag),
  };
  checkKeyPair(pair, `${certFlag} and ${keyFlag}`);
  return pair;
}
