import { isIP, isIPv4 } from 'node:net';
import { badRequest } from '../../errors.ts';
import type { ConnectRequest } from '../../registry/subresource.ts';

/**
 * `name`, `name:port` or `scheme:name:port`; undefined for anything else. Source: apimachinery util/net
 * SplitSchemeNamePort.
 */
export function splitPortName(
  id: string,
): { readonly scheme: string; readonly name: string; readonly port: string } | undefined {
  const parts = id.split(':');
  const [scheme, name, port] =
    parts.length === 1 ? ['', parts[0], ''] : parts.length === 2 ? ['', parts[0], parts[1]] : parts;
  if (parts.length > 3 || !name || scheme === undefined || port === undefined) return undefined;
  return scheme === '' || scheme === 'http' || scheme === 'https' ? { scheme, name, port } : undefined;
}

/**
 * Returns an address that requests may be proxied to: never a loopback or link-local one. Errors: ApiError 400. Source:
 * registry/core/pod ResourceLocation.
 */
export function addressOf(ip: string): string {
  if (!isGlobalUnicast(ip)) throw badRequest('address not allowed');
  return ip;
}

/** Returns the path to request from the proxy target. */
export function proxiedPath({ path, query }: Pick<ConnectRequest, 'path' | 'query'>): string {
  const text = query.toString();
  return `${path || '/'}${text === '' ? '' : `?${text}`}`;
}

/**
 * Reports whether an address is global unicast: not loopback, link-local, multicast, broadcast or unspecified. Source:
 * Go's net.IP IsGlobalUnicast.
 */
export function isGlobalUnicast(ip: string): boolean {
  if (isIP(ip) === 0 || ip.includes('%')) return false;
  if (isIPv4(ip)) {
    const [first = 0, second = 0] = ip.split('.').map(Number);
    const isMulticast = first >= 224 && first < 240;
    const isLinkLocal = first === 169 && second === 254;
    return first !== 127 && !isMulticast && !isLinkLocal && ip !== '0.0.0.0' && ip !== '255.255.255.255';
  }
  const address = new URL(`http://[${ip}]`).hostname.slice(1, -1);
  const mapped = /^::ffff:([0-9a-f]+):([0-9a-f]+)$/.exec(address);
  if (mapped !== null) {
    const bits = (Number.parseInt(mapped[1] ?? '', 16) << 16) | Number.parseInt(mapped[2] ?? '', 16);
    return isGlobalUnicast([24, 16, 8, 0].map((shift) => (bits >>> shift) & 255).join('.'));
  }
  return address !== '::' && address !== '::1' && !/^(fe[89ab]|ff)/.test(address);
}
