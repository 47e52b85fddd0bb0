/**
 * IP addresses and CIDRs as Go reads and writes them. Leading zeros and IPv4 addresses in an IPv6 form are read, and
 * reported, because old fields of Kubernetes hold such values. Source: k8s.io/utils/net ParseIPSloppy and
 * ParseCIDRSloppy, net/netip.
 */
export type IpFamily = 'IPv4' | 'IPv6';

export interface IpAddress {
  /** `::ffff:10.0.0.1` is an IPv4 address, as in Go. */
  readonly family: IpFamily;
  /** 32 or 128 bits. */
  readonly value: bigint;
  /** An IPv4 address in the IPv6 form. */
  readonly isMapped: boolean;
  /** A number has leading zeros, which strict parsers reject. */
  readonly hasLeadingZeros: boolean;
}

export interface IpRange {
  /** The address as it was written, with bits beyond the prefix. */
  readonly address: IpAddress;
  /** The first address. */
  readonly first: bigint;
  readonly last: bigint;
  readonly family: IpFamily;
  /** Bits of the prefix, counted in the family of the range. */
  readonly bits: number;
  readonly hasLeadingZeros: boolean;
}

const MAPPED = 0xffffn;
const WIDTH = { IPv4: 32, IPv6: 128 } as const;

/** Returns undefined for a string that is not an address. */
export function parseIp(text: string): IpAddress | undefined {
  if (text.length > 64) return undefined;
  if (!text.includes(':')) {
    const found = parseIPv4(text);
    return found && { family: 'IPv4', isMapped: false, ...found };
  }
  const found = parseIPv6(text);
  if (found === undefined) return undefined;
  const isMapped = found.value >> 32n === MAPPED;
  if (isMapped) return { ...found, family: 'IPv4', value: found.value & 0xffffffffn, isMapped };
  return { ...found, family: 'IPv6', isMapped };
}

/** Returns undefined for a string that is not a CIDR. */
export function parseCidr(text: string): IpRange | undefined {
  const slash = text.indexOf('/');
  const prefix = text.slice(slash + 1);
  const address = slash < 0 ? undefined : parseIp(text.slice(0, slash));
  if (address === undefined || !/^\d{1,6}$/.test(prefix)) return undefined;
  const written = Number(prefix);
  if (written > (address.family === 'IPv4' && !address.isMapped ? 32 : 128)) return undefined;
  const { family } = address;
  const bits = address.isMapped ? Math.max(0, written - 96) : written;
  const rest = (1n << BigInt(WIDTH[family] - bits)) - 1n;
  const first = (address.value | rest) ^ rest;
  const hasLeadingZeros = address.hasLeadingZeros || (prefix.length > 1 && prefix.startsWith('0'));
  return { address, first, last: first | rest, family, bits, hasLeadingZeros };
}

/** The canonical text: RFC 5952 for IPv6. */
export function formatIp(family: IpFamily, value: bigint): string {
  if (family === 'IPv4') return [24n, 16n, 8n, 0n].map((shift) => (value >> shift) & 0xffn).join('.');
  const groups = Array.from({ length: 8 }, (_, i) => Number((value >> BigInt(112 - 16 * i)) & 0xffffn));
  const { start, length } = longestZeros(groups);
  const hex = (part: readonly number[]): string => part.map((group) => group.toString(16)).join(':');
  if (length < 2) return hex(groups);
  return `${hex(groups.slice(0, start))}::${hex(groups.slice(start + length))}`;
}

export const formatCidr = ({ family, first, bits }: Pick<IpRange, 'family' | 'first' | 'bits'>): string =>
  `${formatIp(family, first)}/${bits}`;

export const contains = (range: IpRange, { family, value }: Pick<IpAddress, 'family' | 'value'>): boolean =>
  range.family === family && value >= range.first && value <= range.last;

/** Reports whether every address of `inner` is in `outer`. */
export const covers = (outer: IpRange, inner: IpRange): boolean =>
  outer.bits <= inner.bits && contains(outer, inner.address);

type Found = Pick<IpAddress, 'value' | 'hasLeadingZeros'>;

function parseIPv4(text: string): Found | undefined {
  const parts = text.split('.');
  if (parts.length !== 4 || !parts.every((part) => /^\d+$/.test(part) && Number(part) <= 255)) return undefined;
  return {
    value: parts.reduce((value, part) => (value << 8n) | BigInt(part), 0n),
    hasLeadingZeros: parts.some((part) => part.length > 1 && part.startsWith('0')),
  };
}

function parseIPv6(text: string): Found | undefined {
  const halves = text.split('::');
  if (halves.length > 2) return undefined;
  const tail = /^(.*:)?([^:]*\.[^:]*)$/.exec(halves.at(-1) as string);
  const embedded = tail === null ? undefined : parseIPv4(tail[2] as string);
  if (tail !== null && embedded === undefined) return undefined;
  if (tail !== null) halves[halves.length - 1] = (tail[1] ?? '').replace(/:$/, '');
  const [before, after] = halves.map((half) => (half === '' ? [] : half.split(':'))) as [string[], string[]?];
  const missing = (embedded === undefined ? 8 : 6) - before.length - (after?.length ?? 0);
  if (after === undefined ? missing !== 0 : missing < 1) return undefined;
  const groups = [...before, ...Array<string>(missing).fill('0'), ...(after ?? [])];
  if (!groups.every((group) => /^0*[0-9a-fA-F]{1,4}$/.test(group))) return undefined;
  const value = groups.reduce((sum, group) => (sum << 16n) | BigInt(`0x${group}`), 0n);
  return {
    value: embedded === undefined ? value : (value << 32n) | embedded.value,
    hasLeadingZeros: embedded?.hasLeadingZeros === true || groups.some((group) => group.length > 4),
  };
}

/** The first of the longest runs of zero groups. */
function longestZeros(groups: readonly number[]): { readonly start: number; readonly length: number } {
  let best = { start: 0, length: 0 };
  for (let start = 0; start < groups.length; start++) {
    let end = start;
    while (groups[end] === 0) end++;
    if (end - start > best.length) best = { start, length: end - start };
    start = end;
  }
  return best;
}
