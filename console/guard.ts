import type { IncomingHttpHeaders } from 'node:http';

/** Host names that browsers resolve to loopback without DNS, so no other site can claim them. */
const LOOPBACK = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d{1,5})?$/;

/**
 * Returns the reason why a request cannot come from the console's own page, or undefined if it can. Another site can
 * make a browser send requests here in two ways: by pointing its own name at 127.0.0.1 (detected by Host), or by a
 * cross-site request (detected by Origin and Sec-Fetch-Site).
 */
export function foreignRequest(method: string, headers: IncomingHttpHeaders): string | undefined {
  const { host = '', origin } = headers;
  if (!LOOPBACK.test(host)) return 'the console answers to 127.0.0.1 and localhost only';
  const isWrite = method !== 'GET' && method !== 'HEAD';
  if (origin === undefined ? isWrite : origin !== `http://${host}`)
    return 'the request does not come from the page of the console';
  const site = headers['sec-fetch-site'];
  // A link in an email or on another page may open the console, but may not read from it.
  const isNavigation = !isWrite && headers['sec-fetch-mode'] === 'navigate';
  if (site === undefined || site === 'same-origin' || site === 'none' || isNavigation) return undefined;
  return 'the request comes from another site';
}

/** Headers that forbid external resources, scripts other than the console's files, and framing by other pages. */
export const SECURITY_HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
} as const;
