import { goQuoted } from '../../errors.ts';
import { EvaluationError } from '../errors.ts';
import { overload, type WrittenOverload } from '../functions.ts';
import type { Opaque } from '../values.ts';
import { addressText, isMapped, parseAddress } from './addresses.ts';

/** Addresses and networks. Source: apiserver pkg/cel/library/{ip,cidr}.go. */
export class Address implements Opaque {
  readonly typeName = 'net.IP';
  readonly bytes: readonly number[];
  constructor(bytes: readonly number[]) {
    this.bytes = bytes;
  }
  equals(other: Address): boolean {
    return String(this.bytes) === String(other.bytes);
  }
}

function address(text: string): Address {
  const found = readAddress(text);
  if (typeof found === 'string') throw new EvaluationError(found);
  return found;
}

function readAddress(text: string): Address | string {
  const found = parseAddress(text);
  if ('problem' in found)
    return `IP Address ${goQuoted(text)} parse error during conversion from string: ${found.problem}`;
  if (found.zone !== '') return `IP address ${goQuoted(text)} with zone value is not allowed`;
  if (isMapped(found.bytes)) return `IPv4-mapped IPv6 address ${goQuoted(text)} is not allowed`;
  return new Address(found.bytes);
}

export class Network implements Opaque {
  readonly typeName = 'net.CIDR';
  readonly address: Address;
  readonly prefix: number;
  constructor(base: Address, prefix: number) {
    this.address = base;
    this.prefix = prefix;
  }
  equals(other: Network): boolean {
    return this.prefix === other.prefix && this.address.equals(other.address);
  }
  contains(other: Address): boolean {
    const { bytes } = this.address;
    if (bytes.length !== other.bytes.length) return false;
    return bytes.every((byte, i) => {
      const bits = Math.min(8, Math.max(0, this.prefix - 8 * i));
      return ((byte ^ (other.bytes[i] ?? 0)) & (0xff00 >> bits) & 255) === 0;
    });
  }
  masked(): Network {
    const bytes = this.address.bytes.map(
      (byte, i) => byte & (0xff00 >> Math.min(8, Math.max(0, this.prefix - 8 * i))) & 255,
    );
    return new Network(new Address(bytes), this.prefix);
  }
}

function readNetwork(text: string): Network | string {
  const slash = text.lastIndexOf('/');
  const problem = (why: string): string =>
    `network address parse error during conversion from string: netip.ParsePrefix(${goQuoted(text)}): ${why}`;
  if (slash < 0) return problem("no '/'");
  const found = parseAddress(text.slice(0, slash));
  if ('problem' in found) return problem(found.problem);
  if (found.zone !== '') return problem('IPv6 zones cannot be present in a prefix');
  const bits = text.slice(slash + 1);
  if (!/^(0|[1-9]\d*)$/.test(bits)) return problem(`bad bits after slash: ${goQuoted(bits)}`);
  if (Number(bits) > 8 * found.bytes.length) return problem('prefix length out of range');
  if (isMapped(found.bytes)) return `IPv4-mapped IPv6 address ${goQuoted(text)} is not allowed`;
  return new Network(new Address(found.bytes), Number(bits));
}

function network(text: string): Network {
  const found = readNetwork(text);
  if (typeof found === 'string')
    throw new EvaluationError(`network address parse error during conversion from string: ${found}`);
  return found;
}

/** A string that is not an address is an invalid argument. */
function argument<T>(found: T | string): T {
  if (typeof found === 'string') throw new EvaluationError('no such overload');
  return found;
}

const starts = (
  { bytes }: Address,
  v4: (a: number, b: number) => boolean,
  v6: (a: number, b: number) => boolean,
): boolean => (bytes.length === 4 ? v4 : v6)(bytes[0] ?? 0, bytes[1] ?? 0);
const isLoopback = (ip: Address): boolean =>
  ip.bytes.length === 4 ? ip.bytes[0] === 127 : ip.bytes.every((byte, i) => byte === (i === 15 ? 1 : 0));
const isUnspecified = ({ bytes }: Address): boolean => bytes.every((byte) => byte === 0);
const isLinkLocalUnicast = (ip: Address): boolean =>
  starts(
    ip,
    (a, b) => a === 169 && b === 254,
    (a, b) => a === 0xfe && (b & 0xc0) === 0x80,
  );
const isLinkLocalMulticast = (ip: Address): boolean =>
  starts(
    ip,
    (a, b) => a === 224 && b === 0 && ip.bytes[2] === 0,
    (a, b) => a === 0xff && (b & 15) === 2,
  );
const isMulticast = (ip: Address): boolean =>
  starts(
    ip,
    (a) => (a & 0xf0) === 0xe0,
    (a) => a === 0xff,
  );
const isGlobalUnicast = (ip: Address): boolean =>
  !isUnspecified(ip) &&
  !isLoopback(ip) &&
  !isMulticast(ip) &&
  !isLinkLocalUnicast(ip) &&
  !ip.bytes.every((byte) => byte === 255);

const networkIn = (outer: Network, inner: Network): boolean =>
  inner.prefix >= outer.prefix && outer.contains(inner.address);

export const NETWORKS: readonly WrittenOverload[] = [
  overload('ip(string): IP', address),
  overload('isIP(string): bool', (text: string) => typeof readAddress(text) !== 'string'),
  overload('ip.isCanonical(string): bool', (text: string) => addressText(address(text).bytes) === text),
  overload('IP->family(): int', ({ bytes }: Address) => (bytes.length === 4 ? 4n : 6n)),
  overload('IP->isUnspecified(): bool', isUnspecified),
  overload('IP->isLoopback(): bool', isLoopback),
  overload('IP->isLinkLocalMulticast(): bool', isLinkLocalMulticast),
  overload('IP->isLinkLocalUnicast(): bool', isLinkLocalUnicast),
  overload('IP->isGlobalUnicast(): bool', isGlobalUnicast),
  overload('string(IP): string', ({ bytes }: Address) => addressText(bytes)),
  overload('cidr(string): CIDR', network),
  overload('isCIDR(string): bool', (text: string) => typeof readNetwork(text) !== 'string'),
  overload('CIDR->containsIP(string): bool', (net: Network, text: string) => net.contains(argument(readAddress(text)))),
  overload('CIDR->containsIP(IP): bool', (net: Network, ip: Address) => net.contains(ip)),
  overload('CIDR->containsCIDR(string): bool', (net: Network, text: string) => networkIn(net, network(text))),
  overload('CIDR->containsCIDR(CIDR): bool', networkIn),
  overload('CIDR->ip(): IP', (net: Network) => net.address),
  overload('CIDR->isMask(): bool', (net: Network) => net.equals(net.masked())),
  overload('CIDR->masked(): CIDR', (net: Network) => net.masked()),
  overload('CIDR->prefixLength(): int', (net: Network) => BigInt(net.prefix)),
  overload('string(CIDR): string', (net: Network) => `${addressText(net.address.bytes)}/${net.prefix}`),
];
