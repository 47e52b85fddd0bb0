import type { IncomingMessage } from 'node:http';
import { pipeline } from 'node:stream';
import { constants, createGunzip } from 'node:zlib';
import { passedOn } from './forward.ts';
import { rewriteLinks } from './html-links.ts';
import type { Reply } from './reply.ts';

/** How a proxied server's own URLs are recognized and reached. */
export interface ProxyRoute {
  /** The encoded path up to and including `/proxy`. */
  readonly prefix: string;
  /** The values of `host:port` that stand for that server. */
  readonly hosts: readonly (string | undefined)[];
}

/**
 * Passes on a response so that its redirect, or its links if it is HTML, lead through the proxy again. Source:
 * apimachinery util/proxy Transport.
 */
export function proxiedReply(response: IncomingMessage, route: ProxyRoute): Reply {
  const { location, 'content-type': type = '', 'content-encoding': encoding } = response.headers;
  const rewrite = (url: string): string => throughProxy(url, route);
  const isWholePage = /^text\/html\s*(;|$)/i.test(type) && response.statusCode !== 206;
  if (location !== undefined || !isWholePage || (encoding !== undefined && encoding !== 'gzip')) {
    const reply = passedOn(response);
    return location === undefined ? reply : { ...reply, headers: { ...reply.headers, location: rewrite(location) } };
  }
  const reply = passedOn(response, rewriteLinks(encoding === 'gzip' ? gunzip(response) : response, rewrite));
  const { 'content-length': _, 'content-encoding': __, ...headers } = reply.headers;
  return { ...reply, headers };
}

/** The flush mode accepts the empty body of a HEAD. Errors reach the reader of the result. */
const gunzip = (response: IncomingMessage): AsyncIterable<Buffer> =>
  pipeline(response, createGunzip({ finishFlush: constants.Z_SYNC_FLUSH }), () => undefined);

function throughProxy(url: string, { prefix, hosts }: ProxyRoute): string {
  const [origin = '', host] = /^(?:https?:)?\/\/([^/?#]*)/i.exec(url) ?? [];
  const path = url.slice(origin.length);
  if (!path.startsWith('/') || (host !== undefined && !hosts.includes(host))) return url;
  return path.startsWith(prefix) ? path : prefix + path;
}
