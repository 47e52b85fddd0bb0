import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';

/** Reports whether a request asks for a WebSocket upgrade. */
export function asksForWebSocket({ headers }: IncomingMessage): boolean {
  return hasToken(headers.connection, 'upgrade') && hasToken(headers.upgrade, 'websocket');
}

/** Returns the key of a valid handshake; undefined for a malformed one. */
export function handshakeKey({ method, headers }: IncomingMessage): string | undefined {
  const key = headers['sec-websocket-key'] ?? '';
  const isValid =
    method === 'GET' && headers['sec-websocket-version'] === '13' && Buffer.from(key, 'base64').length === 16;
  return isValid ? key : undefined;
}

/** The response to a malformed handshake. */
export const BAD_HANDSHAKE = [
  'HTTP/1.1 400 Bad Request',
  'Sec-WebSocket-Version: 13',
  'Content-Type: text/plain; charset=utf-8',
  'Content-Length: 12',
  'Connection: close',
  '',
  'Bad Request\n',
].join('\r\n');

/**
 * Returns the call's `Authorization` header from a `token` cookie or from `Sec-WebSocket-Protocol: Bearer, TOKEN`, the
 * only header that a browser can set. Source: grpc-websocket-proxy, which etcd uses.
 */
export function authorizationOf(headers: IncomingHttpHeaders): string | undefined {
  const cookie = /(?:^|;\s*)token=([^;]*)/.exec(headers.cookie ?? '');
  if (cookie?.[1] !== undefined) return `Bearer ${cookie[1]}`;
  const protocols = headers['sec-websocket-protocol'];
  if (protocols === undefined) return undefined;
  const [, token] = protocols.split(/Bearer,(.*)/s);
  return token === undefined ? '' : `Bearer ${token.trim()}`;
}

function hasToken(header: string | undefined, token: string): boolean {
  return (header ?? '').split(',').some((part) => part.trim().toLowerCase() === token);
}
