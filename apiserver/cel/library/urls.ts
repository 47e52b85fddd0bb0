import { goQuoted } from '../../errors.ts';
import { EvaluationError } from '../errors.ts';
import { overload, type WrittenOverload } from '../functions.ts';
import { List, type Opaque, Table, type Value } from '../values.ts';
import { parseAddress } from './addresses.ts';

type Parts = Pick<Url, 'scheme' | 'host' | 'path' | 'query'>;

/** Source: apiserver pkg/cel/library/urls.go, which parses strings with Go's net/url. */
class Url implements Opaque {
  readonly typeName = 'kubernetes.URL';
  readonly scheme: string;
  readonly host: string;
  readonly path: string;
  readonly query: string;
  readonly #text: string;
  constructor({ scheme, host, path, query }: Parts, text: string) {
    this.#text = scheme + text.slice(scheme.length).replace(path, escapedPath);
    this.scheme = scheme;
    this.host = host;
    this.path = path;
    this.query = query;
  }
  equals(other: Url): boolean {
    return this.#text === other.#text;
  }
}

/** Returns the reason why the string is neither an absolute URI nor an absolute path, or undefined if it is valid. */
export function urlProblem(text: string): string | undefined {
  const found = parse(text);
  return typeof found === 'string' ? `parse ${goQuoted(text)}: ${found}` : undefined;
}

/** In the target of a request, `//a` without a scheme is a path. Elsewhere it is a host. */
function parse(text: string, { isRequest = true } = {}): Parts | string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for.
  if (/[\u0000-\u001f\u007f]/.test(text)) return 'net/url: invalid control character in URL';
  if (text === '') return 'empty url';
  if (text === '*') return { scheme: '', host: '', path: text, query: '' };
  if (text.startsWith(':')) return 'missing protocol scheme';
  const [, name = '', rest = ''] = /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?(.*)$/s.exec(text) ?? [];
  const scheme = name.toLowerCase();
  const [, place = '', query = ''] = /^([^?]*)(?:\?(.*))?$/s.exec(rest) ?? [];
  // The rest of such a URL is opaque: `mailto:a@b.c`.
  if (!place.startsWith('/')) return scheme === '' ? 'invalid URI for request' : { scheme, host: '', path: '', query };
  const [, authority, path = ''] = (scheme === '' && (isRequest || place.startsWith('///'))
    ? undefined
    : /^\/\/([^/]*)(.*)$/s.exec(place)) ?? ['', undefined, place];
  const host = authority?.slice(authority.lastIndexOf('@') + 1) ?? '';
  const user = authority?.includes('@') === true ? authority.slice(0, authority.lastIndexOf('@')) : '';
  if (!/^[A-Za-z0-9\-._:~!$&'()*+,;=%@]*$/.test(user)) return 'net/url: invalid userinfo';
  const why = hostProblem(scheme, host) ?? escapeProblem(user) ?? escapeProblem(path);
  return why ?? { scheme, host, path, query };
}

function escapeProblem(text: string): string | undefined {
  const [bad] = /%(?![0-9A-Fa-f]{2}).{0,2}/s.exec(text) ?? [];
  return bad === undefined ? undefined : `invalid URL escape ${goQuoted(bad)}`;
}

function hostProblem(scheme: string, host: string): string | undefined {
  const open = host.lastIndexOf('[');
  if (open > 0) return 'invalid IP-literal';
  const close = host.lastIndexOf(']');
  if (open === 0 && close < 0) return "missing ']' in host";
  const isWeb = scheme === 'http' || scheme === 'https';
  const colon = open === 0 ? close + 1 : isWeb ? host.indexOf(':') : host.lastIndexOf(':');
  const port = colon < 0 ? '' : host.slice(colon);
  if (port !== '' && !/^:\d*$/.test(port)) return `invalid port ${goQuoted(port)} after host`;
  if (open === 0) {
    const found = parseAddress(host.slice(1, close).replace('%25', '%'));
    if ('problem' in found) return `invalid host: ${found.problem}`;
    return found.bytes.length === 4 ? 'invalid IP-literal' : undefined;
  }
  const wrong = escapeProblem(host) ?? /%(?!25)[0-7][0-9A-Fa-f]/.exec(host)?.[0];
  if (wrong !== undefined) return wrong.startsWith('%') ? `invalid URL escape ${goQuoted(wrong)}` : wrong;
  const [odd] = /[ #\\^`{|}]/.exec(host) ?? [];
  return odd === undefined ? undefined : `invalid character ${goQuoted(odd)} in host name`;
}

function url(text: string): Url {
  const problem = urlProblem(text);
  // The part behind # belongs to no other part.
  const [rest = '', fragment = ''] = text.split(/#(.*)/s);
  const found = problem ?? escapeProblem(fragment) ?? parse(rest, { isRequest: false });
  if (typeof found === 'string')
    throw new EvaluationError(
      `URL parse error during conversion from string: ${problem ?? `parse ${goQuoted(text)}: ${found}`}`,
    );
  return new Url(found, text);
}

/** Escapes the characters that are not allowed in a path. */
const escapedPath = (path: string): string =>
  path.replace(/[^A-Za-z0-9\-_.~$&+,/:;=@%!'()*[\]]/gu, (one) => encodeURIComponent(one));

function queryOf({ query }: Url): Value {
  const found = new Map<string, string[]>();
  for (const part of query.split('&')) {
    if (part === '' || part.includes(';') || escapeProblem(part) !== undefined) continue;
    for (const [key, value] of new URLSearchParams(part)) {
      const values = found.get(key) ?? [];
      values.push(value);
      found.set(key, values);
    }
  }
  return new Table([...found].map(([key, values]) => [key, new List(values)] as const));
}

export const URLS: readonly WrittenOverload[] = [
  overload('url(string): URL', url),
  overload('isURL(string): bool', (text: string) => urlProblem(text) === undefined),
  overload('URL->getScheme(): string', ({ scheme }: Url) => scheme),
  overload('URL->getHost(): string', ({ host }: Url) => host),
  overload('URL->getHostname(): string', ({ host }: Url) => host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1')),
  overload('URL->getPort(): string', ({ host }: Url) => /:(\d*)$/.exec(host)?.[1] ?? ''),
  overload('URL->getEscapedPath(): string', ({ path }: Url) => escapedPath(path)),
  overload('URL->getQuery(): map<string, list<string>>', queryOf),
];
