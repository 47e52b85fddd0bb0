import type { IncomingMessage, ServerResponse } from 'node:http';
import { isIP } from 'node:net';

/** Origins that browsers may call from. `*` and an empty list allow all. Source: etcd --cors. */
export type CorsOrigins = readonly string[];

export const ANY_ORIGIN: CorsOrigins = ['*'];

const allowsAll = (origins: CorsOrigins): boolean => origins.length === 0 || origins.includes('*');

/** Sets the headers that let a browser read the response. Source: etcd embed/serve.go, addCORSHeader. */
export function allowOrigin(origins: CorsOrigins, request: IncomingMessage, response: ServerResponse): void {
  const origin = allowsAll(origins) ? '*' : request.headers.origin;
  if (origin === undefined || !(allowsAll(origins) || origins.includes(origin))) return;
  response.setHeader('Access-Control-Allow-Headers', 'accept, content-type, authorization');
  response.setHeader('Access-Control-Allow-Methods', 'POST, GET, OPTIONS, PUT, DELETE');
  response.setHeader('Access-Control-Allow-Origin', origin);
}

/**
 * Reports whether a request comes from a web page of an origin that is not allowed. Such a request must be rejected.
 * Omitting the CORS headers, as etcd does, only hides the response: a plain POST still writes, and a WebSocket is not
 * subject to CORS at all.
 */
export function isFromForeignPage(origins: CorsOrigins, { headers: { origin, host } }: IncomingMessage): boolean {
  if (origin === undefined || allowsAll(origins) || origins.includes(origin)) return false;
  return !isOwnAddress(origin, host);
}

/**
 * WebSocket libraries send the server's own URL as their origin. No page has that origin, because the store serves
 * none. A host name does not count: its DNS record may have pointed to another server a moment ago (DNS rebinding).
 */
function isOwnAddress(origin: string, host: string | undefined): boolean {
  const url = URL.parse(origin);
  if (url === null || url.host !== host) return false;
  return url.hostname === 'localhost' || isIP(url.hostname.replace(/^\[|\]$/g, '')) !== 0;
}
