import { posix } from 'node:path';
import { unescape as decodeLossy } from 'node:querystring';
import { encodePath } from '../scheme/url-path.ts';

/**
 * Returns the URL at which a webhook is called: its path is decoded and cleaned, and its query is dropped.
 * Errors: TypeError for text that is no URL. Source: client-go rest NewRESTClient, NewRequest.
 */
export function webhookUrl(written: string): URL {
  // The URL class treats backslashes, and dots after empty segments, differently from Go.
  const [, path = ''] = /^[^/]*\/*[^/?#]*([^?#]*)/.exec(written) ?? [];
  const pathname = encodePath(posix.resolve('/', decodeLossy(path)));
  return Object.assign(new URL(written), { pathname, search: '', hash: '' });
}

/** Returns a URL that may be malformed as an error can quote it. */
export const withoutCredentials = (written: string): string => written.replace(/^(\w+:\/\/)?.*@/s, '$1');
