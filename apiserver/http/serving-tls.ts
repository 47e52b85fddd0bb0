import { constants } from 'node:crypto';
import { createSecureContext, DEFAULT_CIPHERS, type SecureContext, type SecureVersion, type Server } from 'node:tls';

/** An API server's TLS settings. Certificates and keys are in PEM. */
export interface ServingTls {
  readonly key: string;
  readonly cert: string;
  /**
   * The trust anchors of client certificates: roots, or just intermediates. Without it, no certificates are requested.
   */
  readonly clientCa?: string;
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
export function applyTls(server: Server, { key, cert, clientCa, minVersion, ciphers, named = [] }: ServingTls): void {
  const context = {
    key,
    cert,
    ...(clientCa === undefined ? {} : { ca: clientCa }),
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
