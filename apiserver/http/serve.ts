import {
  createServer as createHttpServer,
  type Server as HttpServer,
  type IncomingMessage,
  type ServerResponse,
} from 'node:http';
import { createServer, type Server, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { createServer as createTlsServer, type TLSSocket, type Server as TlsServer } from 'node:tls';
import { Cancellation, type CancelSignal } from '../../base/cancel.ts';
import type { Clock, Logger } from '../../io/interfaces.ts';
import { limitRequestWait } from '../../io/request-wait.ts';
import { takesOnly } from '../../net/http2/upgrade-offers.ts';
import type { Accounts } from '../accounts/accounts.ts';
import { Inlet } from '../accounts/inlet.ts';
import type { ApiRequest } from '../handlers/api-request.ts';
import { type Reply, textReply } from '../handlers/reply.ts';
import { acceptInBursts } from './accept-bursts.ts';
import { clientIdentity } from './client-certificate.ts';
import { Connections } from './connections.ts';
import type { GuardedSockets } from './guarded-sockets.ts';
import { H2Server } from './h2-server.ts';
import { HandshakeQueue } from './handshake-queue.ts';
import { headBytes } from './header-budget.ts';
import { Http1Response } from './http1-response.ts';
import { HTTP_LIMITS } from './limits.ts';
import { Pipeline } from './pipelining.ts';
import { type OpenPort, openOwnPort } from './port.ts';
import { bodyReader } from './read-body.ts';
import { applyTls, contextFor, type ServingTls } from './serving-tls.ts';
import { acceptUpgrades, type UpgradeOptions, wantsUpgrade } from './websocket/upgrade.ts';
import { writeReply } from './write-reply.ts';

/** A port that another process holds for several workers. */
export interface SharedPort {
  readonly openPort: OpenPort;
  /** Whether this worker stops while the others continue. */
  readonly isReplaced: boolean;
  /** Called after each handshake. `dismiss` makes the client send its later requests on a new connection. */
  addClient(socket: Socket, dismiss: () => void): void;
}

export interface ServeOptions {
  /** Default: the server listens itself. */
  readonly worker?: SharedPort | undefined;
  readonly handler: (request: ApiRequest) => Promise<Reply>;
  readonly host: string;
  /** The port to listen on. With 0, a free port is chosen. */
  readonly port: number;
  /** If absent, the server uses plain HTTP/1.1, for tests or behind a proxy. */
  readonly tls?: ServingTls;
  /** Default: no certificate is revoked. */
  readonly guarded?: GuardedSockets | undefined;
  readonly logger: Logger;
  /** Schedules connections on the thread. Default: their input is processed as it arrives. */
  readonly accounts?: Accounts | undefined;
  /** Paces new connections and their TLS handshakes. It must follow real time. */
  readonly clock: Clock;
  /** How long HTTP/1.1 request headers may take; default HTTP_LIMITS.headersTimeoutMs. */
  readonly headersTimeoutMs?: number;
  /** How long close() keeps serving before it drains. Default: 0. */
  readonly shutdownDelayMs?: number | undefined;
  /** Streams of one HTTP/2 connection. Default: HTTP_LIMITS.maxConcurrentStreams. */
  readonly maxStreams?: number | undefined;
  /** Offers only HTTP/1.1. */
  readonly disablesHttp2?: boolean | undefined;
  /** Sends no gzip, even to clients that accept it. */
  readonly disablesCompression?: boolean | undefined;
  /** How long an HTTP/1.1 request may take to arrive, if that is above HTTP_LIMITS.requestTimeoutMs. */
  readonly requestTimeoutMs?: number | undefined;
  /** Ends the watches; called by close() before anything is drained. */
  readonly stop: () => void;
}

export interface ApiServer {
  readonly host: string;
  readonly port: number;
  /** How many connections are open. */
  readonly connections: () => Promise<number>;
  /**
   * Replaces the certificates for new connections. Errors: those of `tls.createSecureContext`, in which case nothing
   * changes.
   */
  useTls(tls: ServingTls): void;
  /** Ends the open connections after their requests in flight, so that clients connect again. */
  readonly dismissClients: () => void;
  /** Stops accepting connections, lets requests in flight finish for a bounded time, and closes. */
  close(): Promise<void>;
}

/**
 * Opens the socket of an API server: HTTP/2 and HTTP/1.1 by ALPN over TLS. Errors: those of listen() (EADDRINUSE …).
 */
export async function serveApi(options: ServeOptions): Promise<ApiServer> {
  const { shutdownDelayMs = 0, worker } = options;
  const connections = new Connections(
    shutdownDelayMs > 0 || worker ? HTTP_LIMITS.delayedIdleGraceMs : HTTP_LIMITS.idleGraceMs,
  );
  const protocols = options.disablesHttp2 === true ? ['http/1.1'] : ['h2', 'http/1.1'];
  const h2 = new H2Server(options);
  const http1 = http1Server(options, connections);
  const secure =
    options.tls === undefined ? undefined : tlsServer(options.tls, { connections, h2, http1, protocols, worker });
  secure?.prependListener('secureConnection', (socket) => options.guarded?.add(socket));
  secure?.on('secureConnection', () => options.accounts?.scheduler.expectRequest());
  const server: Server = secure === undefined ? http1 : frontOf(secure, options);
  server.on('connection', (socket: Socket) => {
    socket.setKeepAlive(true, HTTP_LIMITS.tcpKeepAliveMs);
    socket.setNoDelay(true);
    options.accounts?.scheduler.expectRequest();
    if (options.tls === undefined) connections.add(socket);
    else connections.handshake(socket);
  });
  acceptInBursts(server, options.clock);
  const { port, ...listener } = await (worker?.openPort ?? openOwnPort)(server, options);
  let closing: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    connections.stopKeepingAlive();
    if (shutdownDelayMs > 0 && !worker?.isReplaced) await pause(shutdownDelayMs);
    options.stop();
    const closed = listener.close();
    connections.drain();
    const timer = setTimeout(() => {
      h2.destroy();
      connections.destroy();
    }, HTTP_LIMITS.drainTimeoutMs);
    await Promise.all([closed, h2.drain()]);
    clearTimeout(timer);
  };
  const useTls = (tls: ServingTls): void => {
    if (secure !== undefined) applyTls(secure, tls);
  };
  const dismissClients = (): void => {
    h2.dismiss();
    connections.dismiss();
  };
  return {
    host: options.host,
    port,
    dismissClients,
    connections: listener.connections,
    useTls,
    close: () => (closing ??= close()),
  };
}

/** Handlers read the body themselves if they need it; responses are written as bytes. */
function http1Server(given: ServeOptions, connections: Connections): HttpServer {
  // Node silently drops the headers beyond its limit, and one of them could be Impersonate-User.
  const handler = async (request: ApiRequest): Promise<Reply> => {
    const { url, rawHeaders, inlet } = request;
    if (rawHeaders.length >= 2 * HTTP_LIMITS.maxHeaders)
      return textReply(431, '431 Request Header Fields Too Large', { connection: 'close' });
    if (inlet !== undefined && !(await inlet.admitHead(headBytes(url, rawHeaders))))
      return textReply(429, 'Too many requests, please try again later.\n', { 'retry-after': '1' });
    return given.handler(request);
  };
  const pipelines = new WeakMap<Socket, Pipeline>();
  const toApiRequest = (request: IncomingMessage, signal: CancelSignal): ApiRequest =>
    apiRequest(request, { signal, inlet: pipelines.get(request.socket)?.inlet });
  const options = { ...given, handler, toApiRequest };
  const headersTimeout = options.headersTimeoutMs ?? HTTP_LIMITS.headersTimeoutMs;
  const limits = {
    ...takesOnly(wantsUpgrade),
    maxHeaderSize: HTTP_LIMITS.maxHeaderBytes,
    headersTimeout,
    connectionsCheckingInterval: Math.min(HTTP_LIMITS.connectionsCheckMs, headersTimeout),
    requestTimeout: Math.max(HTTP_LIMITS.requestTimeoutMs, Math.ceil(options.requestTimeoutMs ?? 0)),
    keepAliveTimeout: HTTP_LIMITS.keepAliveTimeoutMs,
  };
  const server = createHttpServer(limits, (request, response) => {
    connections.count(request.socket, response);
    pipelines.get(request.socket)?.serveInOrder(response, () => void exchange(options, request, response));
  });
  const { accounts } = given;
  server.on('connection', (socket) => {
    // A connection is announced again after a declined upgrade.
    if (!pipelines.has(socket)) pipelines.set(socket, new Pipeline(socket, accounts && new Inlet(accounts)));
  });
  server.maxHeadersCount = HTTP_LIMITS.maxHeaders;
  server.on('clientError', (error, socket) => connections.reject(socket as Socket, error));
  const exempt = limitRequestWait(server, HTTP_LIMITS.keepAliveTimeoutMs + headersTimeout);
  const onUpgrade = (socket: Socket): void => {
    exempt(socket);
    connections.count(socket, socket);
  };
  acceptUpgrades(server, { ...options, onUpgrade });
  return server;
}

/** Returns the server that listens for a TLS server, and passes connections on at a pace that leaves time for requests. */
function frontOf(secure: TlsServer, { clock, accounts }: ServeOptions): Server {
  const queue = new HandshakeQueue(clock, (socket) => secure.emit('connection', socket), accounts?.arrivals);
  return createServer((socket) => queue.add(socket)).on('close', () => secure.emit('close'));
}

function tlsServer(
  tls: ServingTls,
  to: {
    readonly connections: Connections;
    readonly h2: H2Server;
    readonly http1: HttpServer;
    readonly protocols: string[];
    readonly worker: SharedPort | undefined;
  },
): TlsServer {
  const server: TlsServer = createTlsServer(
    {
      // Requested but not required: tokens work too, and a bad certificate gets a 401 rather than a failed handshake.
      ...(tls.clientCa === undefined ? {} : { requestCert: true, rejectUnauthorized: false }),
      ALPNProtocols: to.protocols,
      // Only with named certificates: in some releases of Node, any client can end a process that has this callback.
      ...((tls.named ?? []).length > 0 && { SNICallback: (name, use) => use(null, contextFor(server, name)) }),
      handshakeTimeout: HTTP_LIMITS.tlsHandshakeTimeoutMs,
    },
    (socket: TLSSocket) => {
      to.connections.secured(socket);
      if (socket.alpnProtocol === 'h2') {
        const dismiss = to.h2.accept(socket);
        to.worker?.addClient(socket, dismiss);
      } else {
        to.connections.add(socket);
        to.worker?.addClient(socket, () => to.connections.endWithNextResponse(socket));
        to.http1.emit('connection', socket);
      }
    },
  );
  applyTls(server, tls);
  // This server never listens itself, but Node enforces request timeouts only after the event.
  to.http1.emit('listening');
  server.on('close', () => to.http1.close());
  // The client aborted the handshake or does not speak TLS.
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  return server;
}

async function exchange(
  { handler, logger, disablesCompression, toApiRequest }: ServeOptions & Pick<UpgradeOptions, 'toApiRequest'>,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const gone = new Cancellation();
  response.on('close', () => gone.abort());
  // A broken socket also closes, so its error can be ignored.
  response.on('error', () => undefined);
  request.on('error', () => undefined);
  try {
    const reply = await handler(toApiRequest(request, gone));
    if (gone.aborted) return;
    const acceptEncoding = disablesCompression ? undefined : (request.headers['accept-encoding'] as string | undefined);
    await writeReply(new Http1Response(response, gone), reply, { method: request.method ?? 'GET', acceptEncoding });
  } catch (error) {
    logger.error({ err: error, url: request.url }, 'cannot write a response');
    response.destroy();
  }
}

function apiRequest(request: IncomingMessage, { signal, inlet }: Pick<ApiRequest, 'signal' | 'inlet'>): ApiRequest {
  const { certificate, bad, fault, chain } = clientIdentity(request.socket);
  return {
    method: request.method ?? 'GET',
    url: request.url ?? '/',
    headers: request.headers,
    rawHeaders: request.rawHeaders,
    clientCertificate: certificate,
    badCertificate: bad,
    certificateFault: fault,
    shownChain: chain,
    serverAddress: request.headers.host ?? '',
    clientAddress: request.socket.remoteAddress ?? '',
    signal,
    inlet,
    body: bodyReader(request, request.headers['content-length']),
  };
}
