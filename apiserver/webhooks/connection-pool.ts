import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { type ConnectionOptions, checkServerIdentity, connect, createSecureContext } from 'node:tls';
import { BoundedMap } from '../../base/bounded-map.ts';
import { ownData } from '../../base/own-text.ts';
import { openTunnel } from '../../net/proxy.ts';
import { trustOptions } from '../../net/trust.ts';
import { OUTBOUND_LIMITS } from './limits.ts';

/** How a server is verified, and how this server identifies itself to it. Certificates and keys are PEM. */
export interface TlsSettings {
  /** Default: the system's certificate authorities. */
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** The name that the server's certificate must have. Default: the host of the URL. */
  readonly serverName?: string | undefined;
  /** Accepts any certificate. */
  readonly isInsecure?: boolean | undefined;
}

// The timeout closes idle connections only.
const POOL = { keepAlive: true, timeout: OUTBOUND_LIMITS.idleMs } as const;

/** The pool of connections without TLS. */
export const plainPool: HttpAgent = new HttpAgent(POOL);

/** The connections of an evicted pool finish their requests, and close when they have been idle long enough. */
const pools = new BoundedMap<HttpsAgent>(OUTBOUND_LIMITS.poolsBytes);

/**
 * Returns the pool of TLS connections with these settings. A connection is reused only with the settings that it was
 * verified with, so a changed bundle or client certificate takes effect immediately. Errors: Error for unusable
 * settings.
 */
export function securePool(
  settings: TlsSettings & { readonly serverName: string },
  proxy: URL | undefined,
): HttpsAgent {
  const { ca, cert, key, serverName, isInsecure = false } = settings;
  const id = JSON.stringify([ca, cert, key, serverName, isInsecure, proxy?.href]);
  return pools.derive(
    id,
    () => createPool(ownData({ ca, cert, key, serverName, isInsecure }), proxy),
    () => OUTBOUND_LIMITS.poolBytes + id.length,
  );
}

function createPool(settings: TlsSettings & { readonly serverName: string }, proxy: URL | undefined): HttpsAgent {
  const { ca, cert, key, serverName, isInsecure = false } = settings;
  const trust = isInsecure ? undefined : trustOptions(ca);
  if (ca !== undefined && trust?.ca.length === 0)
    throw new Error('unable to load root certificates: unable to parse bytes as PEM block');
  const tls: ConnectionOptions = {
    secureContext: createSecureContext({ ...trust, cert, key }),
    servername: isIP(serverName) === 0 ? serverName : '',
    rejectUnauthorized: !isInsecure,
    // As in Go, only alternative names count, not the common name.
    checkServerIdentity: (_, found) =>
      checkServerIdentity(serverName, { ...found, subject: { ...found.subject, CN: '' } }),
  };
  // A resumed session would skip the check of the name.
  const pool = new HttpsAgent({ ...POOL, ...tls, maxCachedSessions: 0 });
  if (proxy === undefined) return pool;
  const createConnection = (
    { host, port }: { readonly host: string; readonly port: number },
    done: (error: unknown, socket?: Duplex) => void,
  ): void => {
    const authority = `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
    openTunnel(proxy, authority, OUTBOUND_LIMITS.tunnelMs).then(
      (socket) => done(null, connect({ ...tls, host, socket })),
      done,
    );
  };
  return Object.assign(pool, { createConnection });
}
