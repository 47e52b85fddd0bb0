import { type Server as HttpServer, type IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Cancellation, type CancelSignal } from '../../../base/cancel.ts';
import type { Logger } from '../../../io/interfaces.ts';
import { takeUpgrades } from '../../../net/http2/upgrade-offers.ts';
import { badRequest, unauthorized } from '../../errors.ts';
import type { ApiRequest } from '../../handlers/api-request.ts';
import { errorReply } from '../../handlers/error-reply.ts';
import type { Reply } from '../../handlers/reply.ts';
import { handshakeKey, isWebSocketRequest, type Protocols, protocolsOf } from '../../handlers/streams/handshake.ts';
import { Http1Response } from '../http1-response.ts';
import { HTTP_LIMITS } from '../limits.ts';
import { limitSending, writeReply } from '../write-reply.ts';
import { WEBSOCKET_LIMITS } from './limits.ts';
import { logProtocols, logSink } from './log-sink.ts';
import { eventSink } from './watch-sink.ts';

export interface UpgradeOptions {
  readonly handler: (request: ApiRequest) => Promise<Reply>;
  readonly toApiRequest: (request: IncomingMessage, signal: CancelSignal) => ApiRequest;
  readonly logger: Logger;
  /** Called for every request that takes over its connection. */
  readonly onUpgrade: (socket: Socket) => void;
}

/**
 * Serves WebSocket requests. A watch or a log gets a WebSocket, a connection to a container or proxied server is
 * forwarded, and everything else is served without the upgrade. Requests for other upgrades are served as plain
 * HTTP/1.1.
 */
export function acceptUpgrades(server: HttpServer, options: UpgradeOptions): void {
  takeUpgrades(server, wantsUpgrade, (request, stream, head) => {
    const socket = stream as Socket;
    options.onUpgrade(socket);
    exchange(options, request, socket, head).catch((error: unknown) => {
      options.logger.error({ err: error, url: request.url }, 'cannot write a response');
      socket.destroy();
    });
  });
}

/** Reports whether a request asks for an upgrade that an API server serves. */
export const wantsUpgrade = (request: IncomingMessage): boolean =>
  isWebSocketRequest(request.headers) || isConnection(request);

/** Requests that other servers serve, which may use any protocol. */
const CONNECTIONS = /^\/api\/.*\/(exec|attach|portforward|proxy)(\/|\?|$)/;
/** A SPDY request always needs a tunnel, including to an aggregated API server. */
const isConnection = ({ url = '', headers }: IncomingMessage): boolean =>
  CONNECTIONS.test(url) || /^SPDY\//i.test(headers.upgrade ?? '');

async function exchange(
  options: UpgradeOptions,
  request: IncomingMessage,
  socket: Socket,
  head: Buffer,
): Promise<void> {
  const gone = new Cancellation();
  socket.on('error', () => socket.destroy());
  socket.on('close', () => gone.abort());
  // Most servers never get such a request.
  const { acceptStreamingWebSocket } = await import('../../../net/websocket.ts');
  const protocols = protocolsOf(request.headers);
  const reply =
    protocols === undefined
      ? errorReply(unauthorized(), request.headers.accept)
      : await options.handler(asked(options, request, protocols, gone));
  if (reply.type === 'tunnel') return reply.open(socket, head);
  if (gone.aborted) return;
  if (reply.type !== 'stream' || isConnection(request) || protocols === undefined)
    return answer(request, socket, reply, gone);
  const { 'content-type': contentType, ...others } = reply.headers;
  const isLog = contentType === 'text/plain';
  const names = isLog ? logProtocols(protocols.names) : protocols.names;
  const key = names && handshakeKey(request.headers, { ...protocols, names });
  if (names === undefined || key === undefined) {
    const refusal = errorReply(badRequest('the request for a WebSocket is malformed'), request.headers.accept);
    return answer(
      request,
      socket,
      { ...refusal, headers: { ...refusal.headers, 'sec-websocket-version': '13' } },
      gone,
    );
  }
  const webSocket = acceptStreamingWebSocket(socket, {
    key,
    head,
    headers: { ...others, 'sec-websocket-protocol': names },
    maxMessageBytes: WEBSOCKET_LIMITS.maxMessageBytes,
    highWaterBytes: HTTP_LIMITS.writeHighWaterBytes,
    keepAlive: { intervalMs: WEBSOCKET_LIMITS.pingIntervalMs, timeoutMs: WEBSOCKET_LIMITS.pongTimeoutMs },
    // Messages from the client are ignored. Source: wsstream.IgnoreReceives.
    onPiece: () => undefined,
  });
  if (webSocket === undefined) return;
  await reply.run(isLog ? logSink(webSocket, names[0]) : eventSink(webSocket, String(contentType)));
  webSocket.close();
  limitSending(webSocket);
}

function asked(
  { toApiRequest }: UpgradeOptions,
  request: IncomingMessage,
  { token, names }: Protocols,
  gone: CancelSignal,
): ApiRequest {
  const plain = toApiRequest(request, gone);
  const authorization = plain.headers.authorization ?? (token === undefined ? undefined : `Bearer ${token}`);
  // Do not pass the token on.
  const protocols = token === undefined ? {} : { 'sec-websocket-protocol': names.join(', ') };
  return {
    ...plain,
    wantsUpgrade: true,
    headers: { ...plain.headers, ...protocols, ...(authorization === undefined ? {} : { authorization }) },
    body: async () => Buffer.alloc(0),
  };
}

/** Sends a plain HTTP response instead of upgrading, and closes the connection. */
async function answer(request: IncomingMessage, socket: Socket, reply: Reply, gone: CancelSignal): Promise<void> {
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  // Node's HTTP server has left this socket, and no longer passes the event on.
  socket.on('drain', () => response.emit('drain'));
  response.on('finish', () => socket.destroySoon());
  const acceptEncoding = request.headers['accept-encoding'] as string | undefined;
  await writeReply(new Http1Response(response, gone), reply, { method: request.method ?? 'GET', acceptEncoding });
}
