import { unescape as decodeLossy } from 'node:querystring';

/**
 * Decodes a whole URL path as Go's net/url does, so that `%2F` separates segments like a slash. Returns undefined for
 * a `%` without two hexadecimal digits. Bytes that are not UTF-8 become U+FFFD.
 */
export function decodePath(path: string): string | undefined {
  if (!path.includes('%')) return path;
  return /%(?![0-9a-f]{2})/i.test(path) ? undefined : decodeLossy(path);
}

/** Encodes a decoded path, so that another server decodes it to the same path. Source: net/url EscapedPath. */
export const encodePath = (path: string): string =>
  path.replace(/[^\w\-.~$&+,/:;=@]+/g, (text) => Buffer.from(text).toString('hex').toUpperCase().replace(/../g, '%$&'));
