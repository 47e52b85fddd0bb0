import { lstatSync, rmSync } from 'node:fs';
import { createServer, type Server as NetServer, type Socket } from 'node:net';
import { type ClientWait, MemoryBudget } from '../io/memory-budget.ts';
import { planDescriptors } from '../io/node/descriptors.ts';
import { createSecureServer, type RejectedConnection } from '../io/node/tls/server.ts';
import type { TlsSource } from '../io/node/tls/source.ts';
import { RPC_LIMITS } from './limits.ts';

export interface Listener {
  /** The bound URL: `http(s)://host:port`, with the chosen port if 0 was requested, or `unix://path`. */
  readonly url: string;
  readonly connections: number;
  /** Stops accepting connections. Open ones are unaffected. */
  stop(): void;
  /** Closes the remaining connections. */
  destroy(): void;
}

/** A URL to listen on and the handlers for its connections. The first bytes of a connection select the protocol. */
export interface ListenOptions {
  /** `http://host:port` or `https://host:port`, where port 0 picks one, or `unix://path`, without TLS. */
  readonly url: string;
  readonly tls: TlsSource | undefined;
  /** Called for each client that fails the TLS handshake or is rejected after it. */
  readonly onRejected: (rejected: RejectedConnection) => void;
  /** Handles gRPC connections. If undefined, they are closed. */
  readonly onHttp2: ((socket: Socket) => void) | undefined;
  /** Handles HTTP/1.1 connections. If undefined, they are closed. */
  readonly onHttp1: ((socket: Socket) => void) | undefined;
  /** A connection that does not fit is closed at once. Unlimited if omitted. */
  readonly budget?: MemoryBudget;
  readonly onConnections: (change: 1 | -1) => void;
}

/** The connections of all listeners, which share the file descriptors of this process. */
let openConnections = 0;

/** No HTTP/1.1 method starts like HTTP/2's preface. */
const HTTP2_PREFACE = Buffer.from('PRI');

/** Listens for gRPC and HTTP/1.1 on one port. Rejects with the system's error if the address cannot be bound. */
export async function listen(options: ListenOptions): Promise<Listener> {
  const { protocol, hostname, port } = new URL(options.url);
  const path = /^unix:\/\/(.+)$/.exec(options.url)?.[1];
  const { budget = new MemoryBudget() } = options;
  const sockets = new Set<Socket>();
  const accept = (socket: Socket): void => {
    observe(socket, budget);
    sniff(socket, options);
  };
  const { connections: maxOpen } = planDescriptors();
  const track = (socket: Socket): void => {
    const claim = budget.claim();
    sockets.add(socket);
    openConnections++;
    options.onConnections(1);
    socket.on('error', () => undefined); // 'close' follows.
    socket.once('close', () => {
      claim.close();
      sockets.delete(socket);
      openConnections--;
      options.onConnections(-1);
    });
    socket.setNoDelay(true);
    socket.setKeepAlive(true, RPC_LIMITS.keepaliveTimeMs);
    const bytes = protocol === 'https:' ? RPC_LIMITS.tlsConnectionBytes : RPC_LIMITS.connectionBytes;
    if (!claim.take('connections', bytes)) setImmediate(() => socket.destroy());
  };
  const server = protocol === 'https:' ? tlsServer(options, accept) : createServer(accept);
  server.on('connection', track);
  // Node reads this at each accept, and closes a connection beyond it at once.
  Object.defineProperty(server, 'maxConnections', {
    get: () =>
      Math.min(
        RPC_LIMITS.maxConnections,
        Math.max(RPC_LIMITS.leastConnections, sockets.size + maxOpen - openConnections),
      ),
  });
  if (path !== undefined) removeOldSocket(path);
  await listening(
    server,
    path === undefined ? { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? 0 : Number(port) } : { path },
  );
  return {
    url: path === undefined ? `${protocol}//${hostname}:${portOf(server)}` : options.url,
    get connections() {
      return sockets.size;
    },
    stop: () => {
      server.close();
    },
    destroy: () => {
      // Defer this, because Node crashes if a socket is destroyed while TLS is processing it.
      setImmediate(() => {
        for (const socket of sockets) socket.destroy();
      });
    },
  };
}

function tlsServer(
  { tls: source, onHttp2, onHttp1, onRejected }: ListenOptions,
  accept: (socket: Socket) => void,
): NetServer {
  if (source === undefined) throw new TypeError('an https URL needs a certificate and its key');
  // Prefer HTTP/1.1: clients that offer both (curl, browsers) do not want gRPC, and gRPC clients offer only h2.
  const protocols = [...(onHttp1 === undefined ? [] : ['http/1.1']), ...(onHttp2 === undefined ? [] : ['h2'])];
  const handshakeTimeoutMs = RPC_LIMITS.tlsHandshakeTimeoutMs;
  return createSecureServer({ source, protocols, onRejected, handshakeTimeoutMs }, (socket) => {
    socket.setNoDelay(true);
    accept(socket);
  });
}

/** Lets the budget close a connection whose client does not read. */
function observe(socket: Socket, budget: MemoryBudget): void {
  const client: ClientWait = {
    progress: () => (socket.writableLength > 0 ? socket.bytesWritten - socket.writableLength : undefined),
    cutOff: () => socket.destroy(),
  };
  budget.observe(client);
  socket.once('close', () => budget.forget(client));
}

/** Reads enough bytes to identify the protocol, puts them back, and hands the connection over. */
function sniff(socket: Socket, options: ListenOptions): void {
  let seen = Buffer.alloc(0);
  const timer = setTimeout(() => socket.destroy(), RPC_LIMITS.firstBytesTimeoutMs);
  socket.once('close', () => clearTimeout(timer));
  const onReadable = (): void => {
    const chunk: Buffer | null = socket.read();
    if (chunk === null) return;
    seen = Buffer.concat([seen, chunk]);
    const looked = Math.min(seen.length, HTTP2_PREFACE.length);
    const isHttp2 = seen.subarray(0, looked).equals(HTTP2_PREFACE.subarray(0, looked));
    if (isHttp2 && looked < HTTP2_PREFACE.length) return;
    clearTimeout(timer);
    socket.off('readable', onReadable);
    socket.unshift(seen);
    const accept = isHttp2 ? options.onHttp2 : options.onHttp1;
    if (accept === undefined) socket.destroy();
    else accept(socket);
  };
  socket.on('readable', onReadable);
}

/**
 * Removes the socket file of a killed process, which would prevent listening. Source: etcd transport.NewUnixListener.
 */
function removeOldSocket(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket() === true) rmSync(path);
}

function listening(
  server: NetServer,
  address: { readonly host: string; readonly port: number } | { readonly path: string },
): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(address, () => {
      server.off('error', reject);
      server.on('error', () => undefined); // a failed accept affects only that client
      resolve();
    });
  });
}

function portOf(server: NetServer): number {
  const address = server.address();
  return address === null || typeof address === 'string' ? 0 : address.port;
}
