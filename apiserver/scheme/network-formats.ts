import { isIPv4, isIPv6 } from 'node:net';
import { matches } from './patterns.ts';

/** The string formats for addresses. Each accepts what the Go parser that kube-apiserver calls accepts. */

/** Returns an address without the leading zeros that k8s.io/utils/net ParseIPSloppy ignores. */
const withoutZeros = (value: string): string => value.replace(/(^|[.:])0+(?=[0-9a-f])/gi, '$1');

/** Reports whether a string is an IPv6 address without a zone. */
export const isSix = (value: string): boolean => isIPv6(value) && !value.includes('%');

/** Reports whether a string is an IPv4 address, or an IPv6 address that ends in one. */
export const isFour = (value: string): boolean => value.includes('.') && bitsOf(value) > 0;

function bitsOf(address: string): number {
  const plain = withoutZeros(address);
  return isIPv4(plain) ? 32 : isSix(plain) ? 128 : -1;
}

/** Reports whether a string is an address with a prefix length. */
export function isCidr(value: string): boolean {
  const [, address = '', length] = /^([^/]*)\/(\d+)$/.exec(value) ?? [];
  return Number(length) <= bitsOf(address);
}

/** Reports whether a string is a hardware address of 6, 8 or 20 bytes. Source: net.ParseMAC. */
export function isMac(value: string): boolean {
  if (value.length > 59 || !MAC.test(value)) return false;
  return [12, 16, 40].includes(value.replace(/[-:.]/g, '').length);
}
const MAC = /^(?:[\da-f]{2}([:-])[\da-f]{2}(?:\1[\da-f]{2})+|[\da-f]{4}(?:\.[\da-f]{4})+|[\da-f]+)$/i;

/**
 * Reports whether a string is a host name. Labels have letters, digits and symbols of any script. A single label may
 * have a dash only as its second character; the last of several has only letters. Source: kube-openapi strfmt.
 */
export function isHostname(value: string): boolean {
  if (Buffer.byteLength(value) > 255) return false;
  const labels = value.split('.');
  if (labels.some((label) => Buffer.byteLength(label) > 63)) return false;
  const last = labels.pop() ?? '';
  if (labels.length === 0) return /^[\p{S}\p{L}\d]-?[\p{S}\p{L}\d]*$/u.test(last);
  return /^\p{L}{2,}$/u.test(last) && labels.every((label) => /^(?!-)[-\p{S}\p{L}\d]+(?<!-)$/u.test(label));
}

const ATOM_CHARACTER = String.raw`[^\x00-\x20\x7f()<>[\]:;@\\,".]`;
const DOT_ATOM = String.raw`${ATOM_CHARACTER}+(?:\.${ATOM_CHARACTER}+)*`;
const QUOTED_CHARACTER = String.raw`(?:[^\x00-\x08\x0a-\x1f\x7f"\\]|\\[^\x00-\x08\x0a-\x1f\x7f])`;
const COMMENT = String.raw`\((?:[^()\\]|\\.|\([^()]*\))*\)`;
const GAP = String.raw`(?:[ \t]|${COMMENT})*`;
const ADDRESS = String.raw`[ \t]*(?:${DOT_ATOM}|"${QUOTED_CHARACTER}+")@[ \t]*(?:${DOT_ATOM}|\[[\da-fA-F]*[.:][\da-fA-F.:]+\])`;
const NAME = String.raw`[ \t]*(?:(?:${ATOM_CHARACTER}|\.|"${QUOTED_CHARACTER}*")${GAP})+`;
const MAILBOX = String.raw`(?:${ADDRESS}|(?:${NAME}|[ \t]*)<${ADDRESS}>)${GAP}`;
const EMAIL = `^(?:${MAILBOX}|${NAME}:${MAILBOX};${GAP})$`;

/** Reports whether a string is one RFC 5322 address, with or without a display name. Source: net/mail. */
export function isEmail(value: string): boolean {
  const literal = /@[ \t]*\[([\da-f.:]*)\]/i.exec(value)?.[1];
  return (literal === undefined || isIPv4(literal) || isSix(literal)) && matches(EMAIL, value);
}

/** Reports whether a string is an absolute URI or an absolute path. Source: net/url ParseRequestURI. */
export function isUri(value: string): boolean {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are rejected
  if (/[\x00-\x1f\x7f]/.test(value)) return false;
  if (value === '*') return true;
  const [, scheme, rest = ''] = /^(?:([a-z][a-z\d+.-]*):)?([^?]*)/i.exec(value) ?? [];
  if (!rest.startsWith('/')) return scheme !== undefined;
  if (/%(?![\da-f]{2})/i.test(rest)) return false;
  const authority = scheme === undefined ? undefined : /^\/\/([^/]*)/.exec(rest)?.[1];
  return authority === undefined || isAuthority(authority, scheme ?? '');
}

function isAuthority(authority: string, scheme: string): boolean {
  const at = authority.lastIndexOf('@');
  if (!/^[\w\-.:~!$&'()*+,;=%@]*$/.test(authority.slice(0, at + 1))) return false;
  const host = authority.slice(at + 1);
  // Only bytes outside ASCII, and the percent sign of a zone, may be escaped in a host.
  if (/[ #\\^`{|}]|%(?!25)[0-7]/.test(host)) return false;
  if (host.includes('[')) return isSix(/^\[([^\]%]*)(?:%25[^\]]+)?\](?::\d*)?$/.exec(host)?.[1] ?? '');
  const colon = /^https?$/i.test(scheme) ? host.indexOf(':') : host.lastIndexOf(':');
  return colon < 0 || /^\d*$/.test(host.slice(colon + 1));
}
