import { type AddressInfo, connect as connectTcp, createServer, isIP, type Server, type Socket } from 'node:net';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { type Connection, type Network, NetworkError } from '../interfaces.ts';
import { IO_LIMITS } from '../limits.ts';
import { formatAddress, parseAddress } from './address.ts';
import { NodeConnection } from './connection.ts';
import { toNetworkError } from './network-error.ts';
import { lookUpPeer } from './resolver.ts';
import { certificateOf, isGoodFor, refusalOf } from './tls/refusal.ts';
import { createSecureServer, type RejectedConnection } from './tls/server.ts';
import type { TlsSource } from './tls/source.ts';

export interface NodeNetworkOptions {
  readonly highWaterBytes?: number;
  readonly maxQueuedBytes?: number;
  readonly writeStallMs?: number;
  /** Enables mutual TLS, with the certificates that are on disk at each handshake. */
  readonly tls?: TlsSource;
  readonly onRejected?: (rejected: RejectedConnection) => void;
}

/** TCP without TLS, with the limits of io/limits.ts. */
export const nodeNetwork: Network = createNodeNetwork();

/** Returns a peer network over TCP, optionally with TLS. */
export function createNodeNetwork(options: NodeNetworkOptions = {}): Network {
  const bounds = { ...IO_LIMITS, ...options };
  return {
    listen: (address, accept) => listen(address, options, (socket) => accept(new NodeConnection(socket, bounds))),
    async connect(address, { timeoutMs }): Promise<Connection> {
      return new NodeConnection(await dial(address, options.tls, timeoutMs), bounds);
    },
  };
}

async function listen(
  address: string,
  options: NodeNetworkOptions,
  accept: (socket: Socket) => void,
): ReturnType<Network['listen']> {
  const { host, port } = parseAddress(address);
  const sockets = new Set<Socket>();
  const server = createListener(options, accept);
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  return new Promise((resolve, reject) => {
    server.once('error', (error) => reject(toNetworkError(error, address)));
    server.listen({ host, port }, () => {
      // If accept() runs out of descriptors, that connection is lost but the listener continues.
      server.on('error', () => undefined);
      resolve({ address: addressOf(server), close: () => closeAll(server, sockets) });
    });
  });
}

function createListener(
  { tls: source, onRejected = () => undefined }: NodeNetworkOptions,
  accept: (socket: Socket) => void,
): Server {
  if (source === undefined) return createServer(accept);
  return createSecureServer({ source, protocols: [], onRejected }, accept);
}

function closeAll(server: Server, sockets: ReadonlySet<Socket>): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    // Defer this, because Node crashes if a socket is destroyed while TLS is processing it.
    setImmediate(() => {
      for (const socket of sockets) socket.destroy();
    });
  });
}

function addressOf(server: Server): string {
  const bound = server.address() as AddressInfo;
  return formatAddress(bound.address, bound.port);
}

/** Connects and completes any TLS handshake. Fails with TIMEOUT after `timeoutMs`. */
async function dial(address: string, tls: TlsSource | undefined, timeoutMs: number): Promise<Socket> {
  const { host, port } = parseAddress(address);
  const target = { host, port, lookup: lookUpPeer };
  const timeout = AbortSignal.timeout(timeoutMs);
  if (tls === undefined) return connected(connectTcp(target), 'connect', address, timeout);
  const { client: secureContext, revoked } = await tls.current();
  const socket: TLSSocket = connectTls({
    ...target,
    secureContext,
    ...(isIP(host) === 0 ? { servername: host } : {}),
    rejectUnauthorized: tls.settings.trustAnyServer !== true,
    // The identity is checked below, where names in the subject do not count.
    checkServerIdentity: () => undefined,
  });
  await connected(socket, 'secureConnect', address, timeout);
  const refusal = await serverRefusal(socket, host, { source: tls, revoked });
  if (refusal === undefined) return socket;
  socket.destroy();
  throw new NetworkError('TLS', address, refusal);
}

/** Returns the reason to reject a server whose certificate chain is valid, if any. */
async function serverRefusal(
  socket: TLSSocket,
  host: string,
  { source, revoked }: { readonly source: TlsSource; readonly revoked: ReadonlySet<string> | undefined },
): Promise<string | undefined> {
  const { settings } = source;
  const certificate = certificateOf(socket);
  if (settings.trustAnyServer !== true && (certificate === undefined || !isGoodFor(certificate, host)))
    return `the certificate is not for "${host}"`;
  return refusalOf(socket, { ...settings, checkRemoteAddress: false }, { revoked });
}

function connected<S extends Socket>(
  socket: S,
  event: 'connect' | 'secureConnect',
  address: string,
  timeout: AbortSignal,
): Promise<S> {
  return new Promise((resolve, reject) => {
    const settle = (): void => {
      timeout.removeEventListener('abort', onTimeout);
      socket.off('error', fail);
    };
    const fail = (error: Error): void => {
      settle();
      socket.on('error', () => undefined);
      socket.destroy();
      reject(toNetworkError(error, address));
    };
    const onTimeout = (): void => fail(new NetworkError('TIMEOUT', address, 'the connection timed out'));
    timeout.addEventListener('abort', onTimeout);
    if (timeout.aborted) onTimeout();
    socket.once('error', fail);
    socket.once(event, () => {
      settle();
      resolve(socket);
    });
  });
}
