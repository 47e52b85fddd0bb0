import { createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer, type TLSSocket } from 'node:tls';
import { IO_LIMITS } from '../../limits.ts';
import { formatAddress } from '../address.ts';
import type { Resolver } from '../resolver.ts';
import { endWhenExpired } from './expiry.ts';
import type { TlsMaterial } from './material.ts';
import { refusalOf } from './refusal.ts';
import type { TlsSource } from './source.ts';
import { trackTrust } from './trust.ts';

/** A rejected client and the reason. */
export interface RejectedConnection {
  readonly remote: string;
  /** The server name that the client requested (SNI), or ''. */
  readonly serverName: string;
  readonly reason: string;
}

export interface SecureServerOptions {
  readonly source: TlsSource;
  /** The ALPN protocols in order of preference. If empty, none are offered. */
  readonly protocols: readonly string[];
  readonly onRejected: (rejected: RejectedConnection) => void;
  readonly handshakeTimeoutMs?: number;
  readonly maxHandshakes?: number;
  readonly resolver?: Resolver;
}

/**
 * Returns a TLS server that calls `accept` for each connection that completes the handshake and passes the peer checks.
 * Handshakes are limited in time (GHSA-6vch-q96h-7gc3) and number; beyond the limit the oldest is aborted, which is
 * rarely a legitimate one. Revocations apply on every port served this way (GHSA-3wh4-j44w-pg92: etcd missed one). Each
 * connection uses the certificates that are on disk when it arrives.
 */
export function createSecureServer(options: SecureServerOptions, accept: (socket: TLSSocket) => void): Server {
  const { handshakeTimeoutMs = IO_LIMITS.handshakeTimeoutMs, maxHandshakes = IO_LIMITS.maxHandshakes } = options;
  const { source, protocols, onRejected, resolver } = options;
  const handshakes = new Map<string, Handshake>();
  let applied = '';
  let revoked: ReadonlySet<string> | undefined;
  const endWhenUntrusted = trackTrust(source, (socket) =>
    onRejected({ remote: keyOf(socket), serverName: serverNameOf(socket), reason: 'the CA is no longer trusted' }),
  );

  // This server never listens. It only wraps plain sockets in TLS.
  const inner = createTlsServer({
    requestCert: source.settings.requireClientCertificate,
    rejectUnauthorized: source.settings.requireClientCertificate,
    ...(protocols.length === 0 ? {} : { ALPNProtocols: [...protocols] }),
    handshakeTimeout: handshakeTimeoutMs,
  });
  inner.on('secureConnection', (socket) => void admit(socket));
  inner.on('tlsClientError', (error, socket) => {
    end(keyOf(beneath(socket)), reasonOf(error, socket), socket);
    socket.destroy();
  });

  const apply = (material: TlsMaterial): void => {
    ({ revoked } = material);
    if (applied === material.digest) return;
    inner.setSecureContext(material.server);
    trustPartialChains(inner);
    applied = material.digest;
  };

  const begin = async (raw: Socket): Promise<void> => {
    const key = keyOf(raw);
    raw.on('error', () => undefined); // 'close' follows
    const oldest = handshakes.size < maxHandshakes ? undefined : handshakes.keys().next().value;
    if (oldest !== undefined) end(oldest, 'too many handshakes at once');
    const timer = setTimeout(() => end(key, `no handshake within ${handshakeTimeoutMs} ms`), handshakeTimeoutMs);
    const handshake = { raw, timer, caPem: '' };
    handshakes.set(key, handshake);
    // Defer this, because TLS reports its own reason just after it closes a connection.
    raw.once('close', () => setImmediate(end, key, 'the client closed the connection during the handshake'));
    const material = await source.current();
    apply(material);
    handshake.caPem = material.caPem;
    if (!raw.destroyed) inner.emit('connection', raw);
  };

  const admit = async (socket: TLSSocket): Promise<void> => {
    socket.on('error', () => socket.destroy());
    const key = keyOf(socket);
    const reason = await refusalOf(socket, source.settings, {
      revoked,
      ...(resolver === undefined ? {} : { resolver }),
    });
    if (reason !== undefined) end(key, reason, socket);
    const handshake = handshakes.get(key);
    handshakes.delete(key);
    clearTimeout(handshake?.timer);
    if (handshake === undefined || socket.destroyed) socket.destroy();
    else {
      const onEnd = (): void =>
        onRejected({ remote: key, serverName: serverNameOf(socket), reason: 'the certificate has expired' });
      endWhenExpired(socket, onEnd);
      endWhenUntrusted(socket, handshake.caPem);
      accept(socket);
    }
  };

  /** Aborts a handshake. Does nothing if it has already finished. */
  const end = (key: string, reason: string, secure?: TLSSocket): void => {
    const handshake = handshakes.get(key);
    if (handshake === undefined) return;
    handshakes.delete(key);
    clearTimeout(handshake.timer);
    onRejected({ remote: key, serverName: serverNameOf(secure), reason });
    // Node crashes if the underlying socket is destroyed while TLS is processing it.
    (secure ?? handshake.raw).destroy();
  };

  return createServer({ pauseOnConnect: true }, (raw) => void begin(raw));
}

/** Sets `allowPartialTrustChain` directly, because Node's servers do not pass it on to their context (20.20). */
function trustPartialChains(server: Server): void {
  const { _sharedCreds: shared } = server as Server & {
    readonly _sharedCreds?: { readonly context?: { setAllowPartialTrustChain?(): void } };
  };
  shared?.context?.setAllowPartialTrustChain?.();
}

interface Handshake {
  readonly raw: Socket;
  readonly timer: NodeJS.Timeout;
  /** The CAs that verify it. */
  readonly caPem: string;
}

/** Returns the remote address and port, which identify a connection. */
function keyOf({ remoteAddress = '?', remotePort = 0 }: Socket): string {
  return formatAddress(remoteAddress, remotePort);
}

/**
 * Returns the underlying socket, which keeps its remote address after closing. Node has no public accessor. For logs
 * only.
 */
function beneath(socket: TLSSocket): Socket {
  const { _parent: plain } = socket as TLSSocket & { readonly _parent?: Socket };
  return plain ?? socket;
}

function serverNameOf(socket: TLSSocket | undefined): string {
  const { servername } = (socket ?? {}) as { readonly servername?: unknown };
  return typeof servername === 'string' ? servername : '';
}

/** Returns OpenSSL's reason without its source file names. */
function reasonOf(error: Error & { readonly reason?: unknown }, socket: TLSSocket): string {
  const why: unknown = socket.authorizationError ?? error.reason ?? error.message;
  return String(why);
}
