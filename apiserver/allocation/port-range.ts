import type { Random } from '../../base/random.ts';
/** Ports from `first` to `last`, both included. */
export interface PortRange {
  readonly first: number;
  readonly last: number;
}

/**
 * Parses `30000-32767`, `30000+100` or a single port. Returns undefined for anything else. Source: apimachinery
 * pkg/util/net port_range.go.
 */
export function parsePortRange(text: string): PortRange | undefined {
  const [, from = '', sign = '', to = ''] = /^\s*(\d+)(?:([-+])(\d+))?\s*$/.exec(text) ?? [];
  if (from === '') return undefined;
  const first = Number(from);
  const last = sign === '' ? first : sign === '-' ? Number(to) : first + Number(to);
  return first <= last && last <= 65_535 ? { first, last } : undefined;
}

export const portRangeText = ({ first, last }: PortRange): string => `${first}-${last}`;
export const isWithin = ({ first, last }: PortRange, port: number): boolean => port >= first && port <= last;

/**
 * Returns a free port, trying those that users are likely to request last. Source: Kubernetes portallocator, KEP-3668.
 */
export function freePort(range: PortRange, used: ReadonlySet<number>, random: Random): number | undefined {
  const size = range.last - range.first + 1;
  const kept = size <= 16 ? 0 : Math.min(Math.max(Math.floor(size / 32), 16), 128);
  return (
    freeIn(range.first + kept, range.last, used, random) ??
    (kept === 0 ? undefined : freeIn(range.first, range.first + kept - 1, used, random))
  );
}

function freeIn(first: number, last: number, used: ReadonlySet<number>, random: Random): number | undefined {
  const size = last - first + 1;
  if (size < 1) return undefined;
  const start = random.between(0, size - 1);
  for (let i = 0; i < size; i++) {
    const port = first + ((start + i) % size);
    if (!used.has(port)) return port;
  }
  return undefined;
}

/** Encodes a port set as kube-apiserver stores it: a big-endian number whose lowest bit is the first port. */
export function portsToBits({ first, last }: PortRange, ports: ReadonlySet<number>): Buffer {
  const bytes = Buffer.alloc(Math.ceil((last - first + 1) / 8));
  for (const port of ports) {
    if (port < first || port > last) continue;
    const bit = port - first;
    const at = bytes.length - 1 - (bit >> 3);
    bytes[at] = (bytes[at] ?? 0) | (1 << (bit & 7));
  }
  const start = bytes.findIndex((byte) => byte !== 0);
  return start < 0 ? Buffer.alloc(0) : bytes.subarray(start);
}

export function portsOfBits(first: number, bits: Buffer): Set<number> {
  const ports = new Set<number>();
  for (const [i, byte] of bits.entries())
    for (let bit = 0; bit < 8; bit++) if ((byte & (1 << bit)) !== 0) ports.add(first + (bits.length - 1 - i) * 8 + bit);
  return ports;
}
