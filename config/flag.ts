import type { Table } from './setting.ts';

/** The unparsed values that were given, by flag name. */
export type Given = ReadonlyMap<string, string>;

/** Returns the given flags that are rows of `table`. */
export const givenOf = (table: Table, given: Given): Given => new Map([...given].filter(([name]) => name in table));

/** Parses a boolean as Go does; returns undefined for other text. Source: strconv.ParseBool. */
export function boolOf(text: string): boolean | undefined {
  if (/^(?:1|t|T|true|TRUE|True)$/.test(text)) return true;
  return /^(?:0|f|F|false|FALSE|False)$/.test(text) ? false : undefined;
}

/** Removes a trailing slash. Members are matched, and their IDs derived, by the exact text of their URLs. */
export function withoutSlash(url: string): string {
  return url.replace(/\/$/, '');
}

/** Returns the problem with a listen or advertise URL, or undefined if it is valid. */
export function urlFault(url: string): string | undefined {
  if (!/^https?:\/\//.test(url)) return 'URL must begin with http:// or https://';
  if (!URL.canParse(url)) return 'not a URL';
  const { pathname, search, hash, hostname } = new URL(url);
  if (hostname === '') return 'URL must have a host';
  if (pathname !== '/' || search !== '' || hash !== '') return 'URL must not contain a path';
  if (!/:\d+\/?$/.test(url)) return 'URL must have a port';
  return undefined;
}
