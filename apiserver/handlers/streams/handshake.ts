import type { IncomingHttpHeaders } from 'node:http';

/**
 * A sub-protocol that carries a bearer token: browsers cannot set headers. Source: apiserver
 * authentication/request/websocket.
 */
const TOKEN_PREFIX = 'base64url.bearer.authorization.k8s.io.';

/**
 * Reports whether a request is a WebSocket upgrade, as opposed to any other kind. Source: wsstream.IsWebSocketRequest.
 */
export const isWebSocketRequest = ({ upgrade, connection }: IncomingHttpHeaders): boolean =>
  upgrade?.toLowerCase() === 'websocket' && /(^|,\s*)upgrade($|\s*,)/i.test(connection ?? '');

/** The sub-protocols of a request. */
export interface Protocols {
  /** A bearer token. */
  readonly token: string | undefined;
  /** The other subprotocols, in order. */
  readonly names: readonly string[];
}

/**
 * Returns undefined if the token is malformed or repeated, or if there is no other sub-protocol to select, which a
 * browser would reject.
 */
export function protocolsOf(headers: IncomingHttpHeaders): Protocols | undefined {
  if (!isWebSocketRequest(headers)) return { token: undefined, names: [] };
  const all = (headers['sec-websocket-protocol'] ?? '')
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
  const tokens = all.filter((name) => name.startsWith(TOKEN_PREFIX)).map((name) => name.slice(TOKEN_PREFIX.length));
  const names = all.filter((name) => !name.startsWith(TOKEN_PREFIX));
  const [encoded] = tokens;
  if (encoded === undefined) return { token: undefined, names };
  const isWellFormed = /^[\w-]+$/.test(encoded) && tokens.length === 1 && names.length > 0;
  return isWellFormed ? { token: Buffer.from(encoded, 'base64url').toString('utf8'), names } : undefined;
}

/** Returns the key of a valid handshake; undefined for a malformed one. Source: golang.org/x/net/websocket. */
export function handshakeKey(headers: IncomingHttpHeaders, { names }: Protocols): string | undefined {
  const key = headers['sec-websocket-key'];
  return key === '' || headers['sec-websocket-version'] !== '13' || names.length > 1 ? undefined : key;
}
