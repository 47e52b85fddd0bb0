import { constants } from 'node:crypto';
import { createSecureContext, DEFAULT_CIPHERS, type SecureContext, type SecureVersion, type Server } from 'node:tls';
import { certificatesIn } from '../../pki/root-ca.ts';

/** An API server's TLS settings. Certificates and keys are in PEM. */
export interface ServingTls {
  readonly key: string;
  readonly cert: string;
  /**
   * The trust anchors of client certificates: roots, or just intermediates. Without it, no certificates are requested.
   */
  readonly clientCa?: string;
  /** The CAs of front proxies. The handshake lists them as acceptable, but does not trust them. */
  readonly proxyCa?: string | undefined;
  /** Default TLSv1.2. */
  readonly minVersion?: SecureVersion;
  /** The ciphers of TLS 1.2 and 1.3, by OpenSSL's names, the preferred ones first; Node's defaults unless given. */
  readonly ciphers?: string;
  /** Certificates for clients that ask for one of these lower-case names, which may begin with `*.`. The first wins. */
  readonly named?: readonly { readonly key: string; readonly cert: string; readonly names: readonly string[] }[];
}

const namedContexts = new WeakMap<Server, ReadonlyMap<string, SecureContext>>();

/** Returns the context for a client's server name; undefined for the default one. */
export function contextFor(server: Server, serverName: string): SecureContext | undefined {
  const name = serverName.toLowerCase().replace(/\.$/, '');
  const contexts = namedContexts.get(server);
  return contexts?.get(name) ?? contexts?.get(name.replace(/^[^.]+/, '*'));
}

/**
 * Node's ciphers, except that TLS 1.3 prefers AES-128 to the slower AES-256, as Go's servers do. Source: crypto/tls
 * defaultCipherSuitesTLS13.
 */
const CIPHERS = DEFAULT_CIPHERS.split(':')
  .sort((a, b) => Number(b === 'TLS_AES_128_GCM_SHA256') - Number(a === 'TLS_AES_128_GCM_SHA256'))
  .join(':');

/**
 * Has `server` use these certificates from now on. Errors: those of `createSecureContext`, and then nothing has
 * changed.
 */
export function applyTls(server: Server, tls: ServingTls): void {
  const { key, cert, clientCa, proxyCa = '', minVersion, ciphers, named = [] } = tls;
  const context = {
    key,
    cert,
    ...(clientCa === undefined ? {} : { ca: [clientCa, ...listedOnly(proxyCa, clientCa)] }),
    ciphers: ciphers ?? CIPHERS,
    minVersion: minVersion ?? 'TLSv1.2',
    // No session is resumed: every new connection is verified against the current client CA.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
  createSecureContext(context);
  const contexts = named.toReversed().flatMap(({ names, ...pair }) => {
    const own = createSecureContext({ ...context, ...pair, allowPartialTrustChain: true });
    return names.map((name) => [name, own] as const);
  });
  namedContexts.set(server, new Map(contexts));
  server.setSecureContext(context);
  trustPartialChains(server);
}

/** OpenSSL's trust settings of a certificate (X509_CERT_AUX) that reject it for client authentication. */
const REJECT_CLIENTS = Buffer.from('300ca00a06082b06010505070302', 'hex');

/**
 * Returns the proxies' CAs in a form that Node lists in the handshake and OpenSSL rejects as a trust anchor. Go's clients
 * send a certificate only if its CA is listed, and a proxy's CA must not vouch for users. A CA that could be part of a
 * user's chain is omitted, because its rejection would lock that user out.
 */
function listedOnly(proxyCa: string, clientCa: string): readonly string[] {
  const names = new Set(certificatesIn(clientCa).flatMap(({ subject, issuer }) => [subject, issuer]));
  return certificatesIn(proxyCa)
    .filter(({ subject, issuer }) => !names.has(subject) && subject === issuer)
    .map(({ raw }) =>
      Buffer.concat([raw, REJECT_CLIENTS])
        .toString('base64')
        .replace(/.{1,64}/g, '$&\n'),
    )
    .map((lines) => `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`);
}

/**
 * A trusted intermediate is enough, as in Go. Node's servers do not pass `allowPartialTrustChain` on to the context
 * that they create (20.20), so it is set on the context here.
 */
function trustPartialChains(server: Server): void {
  const { _sharedCreds: shared } = server as Server & {
    readonly _sharedCreds?: { readonly context?: { setAllowPartialTrustChain?(): void } };
  };
  shared?.context?.setAllowPartialTrustChain?.();
}
