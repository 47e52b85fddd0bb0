import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { BlockList, isIP } from 'node:net';
import { unescape as decodeLossy } from 'node:querystring';
import type { Duplex } from 'node:stream';
import { receiveResponse } from './http-response.ts';
import { trustOptions } from './trust.ts';

/**
 * Returns the proxy that `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` (or their lower-case forms) choose for a URL, or
 * undefined for a direct connection. Loopback is never proxied. Source: golang.org/x/net/http/httpproxy.
 */
export function proxyFor(url: URL, environment: NodeJS.ProcessEnv): URL | undefined {
  const variable = (name: string): string => environment[name] || environment[name.toLowerCase()] || '';
  const proxy = variable(url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY');
  if (proxy === '') return undefined;
  const host = hostOf(url);
  const port = String(portOf(url));
  const exceptions = ['127.0.0.0/8', '::1', ...variable('NO_PROXY').toLowerCase().split(',')];
  if (host === 'localhost' || exceptions.some((entry) => covers(entry.trim(), host, port))) return undefined;
  const written = proxy.includes('://') ? proxy : `http://${proxy}`;
  return URL.canParse(written) ? new URL(written) : undefined;
}

/** Returns the host of a URL, without the brackets of an IPv6 address. */
export const hostOf = ({ hostname }: URL): string => hostname.replace(/^\[|\]$/g, '');

/** Returns the port of a URL, or that of its scheme. */
export const portOf = ({ port, protocol }: URL): number => Number(port || (protocol === 'https:' ? 443 : 80));

/** Reports whether an entry of `NO_PROXY` covers a server: `*`, a CIDR, or an address or domain with an optional port. */
function covers(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true;
  const [, network, bits] = /^(.+)\/(\d+)$/.exec(entry) ?? [];
  if (network !== undefined) return isInNetwork(host, network, Number(bits));
  const [, name = entry, onlyPort = ''] = /^\[(.+)\]:(\d*)$/.exec(entry) ?? /^([^:]*):(\d*)$/.exec(entry) ?? [];
  if (name === '' || (onlyPort !== '' && onlyPort !== port)) return false;
  if (isIP(name) !== 0) return isInNetwork(host, name, isIP(name) === 4 ? 32 : 128);
  if (isIP(host) !== 0) return false;
  // `example.com` covers itself and its subdomains, `.example.com` and `*.example.com` only the subdomains.
  const domain = name.replace(/^\*\./, '.');
  return domain.startsWith('.') ? host.endsWith(domain) : `.${host}`.endsWith(`.${domain}`);
}

function isInNetwork(host: string, network: string, bits: number): boolean {
  const version = isIP(network);
  if (version === 0 || version !== isIP(host) || bits > (version === 4 ? 32 : 128)) return false;
  const family = version === 4 ? 'ipv4' : 'ipv6';
  const list = new BlockList();
  list.addSubnet(network, bits, family);
  return list.check(host, family);
}

/** Returns the credentials in a URL as the value of an authorization header, or undefined if it has none. */
export function basicCredentials({ username, password }: URL): string | undefined {
  if (username === '' && password === '') return undefined;
  return `Basic ${Buffer.from(`${decodeLossy(username)}:${decodeLossy(password)}`).toString('base64')}`;
}

/** Returns the header with the credentials in a proxy's URL, if it has any. */
export function proxyHeaders(proxy: URL): Record<string, string> {
  const credentials = basicCredentials(proxy);
  return credentials === undefined ? {} : { 'proxy-authorization': credentials };
}

/** Opens a tunnel to `authority` (`host:port`) with CONNECT. Errors: Error, without the proxy's credentials. */
export async function openTunnel(proxy: URL, authority: string, timeoutMs: number): Promise<Duplex> {
  const failure = (why: string): Error => new Error(`proxyconnect tcp: ${why}`);
  const isTls = proxy.protocol === 'https:';
  if (!isTls && proxy.protocol !== 'http:') throw failure(`the proxy scheme ${proxy.protocol} is not supported`);
  const host = hostOf(proxy);
  const sent = (isTls ? httpsRequest : httpRequest)({
    host,
    port: portOf(proxy),
    method: 'CONNECT',
    path: authority,
    agent: false,
    headers: { host: authority, ...proxyHeaders(proxy) },
    ...(isTls ? { ...trustOptions(), servername: isIP(host) === 0 ? host : '' } : {}),
  });
  const signal = AbortSignal.timeout(timeoutMs);
  const { response, upgraded } = await receiveResponse(sent.end(), { signal }).catch((error: Error) => {
    throw failure(signal.aborted ? 'i/o timeout' : error.message);
  });
  if (response.statusCode === 200 && upgraded !== undefined) return upgraded.socket;
  response.socket.destroy();
  throw failure(`${response.statusCode} ${response.statusMessage}`);
}
