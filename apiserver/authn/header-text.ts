import type { UserInfo } from '../request.ts';

/** Returns the values of all headers by lower-case name. Node reads them as Latin-1; Kubernetes' names are UTF-8. */
export function headerValues(rawHeaders: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const headers = new Map<string, string[]>();
  for (let i = 0; i + 1 < rawHeaders.length; i += 2)
    append(headers, (rawHeaders[i] ?? '').toLowerCase(), Buffer.from(rawHeaders[i + 1] ?? '', 'latin1').toString());
  return headers;
}

/** Returns a user's extra values, from the headers that start with a prefix. Their keys are percent-encoded. */
export function extraIn(
  headers: ReadonlyMap<string, readonly string[]>,
  prefixes: readonly string[],
): UserInfo['extra'] {
  const extra = new Map<string, string[]>();
  for (const prefix of prefixes)
    for (const [name, values] of headers)
      if (name.startsWith(prefix.toLowerCase()))
        for (const value of values) append(extra, unescapeKey(name.slice(prefix.length)), value);
  return Object.fromEntries(extra);
}

function append(lists: Map<string, string[]>, key: string, value: string): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}

function unescapeKey(key: string): string {
  try {
    return decodeURIComponent(key);
  } catch {
    return key;
  }
}
