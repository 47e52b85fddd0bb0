import type { OutgoingHttpHeaders } from 'node:http';
import type { RequestHeaders } from '../authn/front-proxy.ts';
import type { ApiRequest } from './api-request.ts';

/** Headers of one connection (RFC 9110 §7.6.1), and those of cross-origin rules, which are the API server's own. */
export const HOP_BY_HOP: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'access-control-allow-credentials',
  'access-control-allow-headers',
  'access-control-allow-methods',
  'access-control-allow-origin',
]);

/** The headers in which a front proxy names a user. */
export type IdentityHeaders = Omit<RequestHeaders, 'clientCaPem' | 'allowedNames'>;

const NEVER_FORWARDED =
  /^(?::|x-remote-(?:user$|uid$|group$|extra-)|impersonate-|authorization$|host$|content-length$)/;

/**
 * Returns the client's headers for a request to another server. Credentials are dropped, and so is every header that
 * names a user: the other server trusts those because they come from this one.
 */
export function forwardedHeaders(
  { headers, clientAddress }: Pick<ApiRequest, 'headers' | 'clientAddress'>,
  identity: IdentityHeaders | undefined,
): OutgoingHttpHeaders {
  const { usernameHeaders = [], uidHeaders = [], groupHeaders = [], extraHeaderPrefixes = [] } = identity ?? {};
  const names = [...usernameHeaders, ...uidHeaders, ...groupHeaders].map((name) => name.toLowerCase());
  const isDropped = (name: string): boolean =>
    HOP_BY_HOP.has(name) ||
    NEVER_FORWARDED.test(name) ||
    names.includes(name) ||
    extraHeaderPrefixes.some((prefix) => name.startsWith(prefix.toLowerCase()));
  const sources = [headers['x-forwarded-for'] ?? '', clientAddress.replace(/^::ffff:(?=\d+\.)/, '')];
  return {
    ...Object.fromEntries(Object.entries(headers).filter(([name, value]) => value !== undefined && !isDropped(name))),
    'x-forwarded-for': sources.filter((source) => source !== '').join(', '),
    'x-forwarded-host': headers.host ?? '',
    'x-forwarded-proto': 'https',
  };
}
