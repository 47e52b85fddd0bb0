import type { Random } from '../../base/random.ts';
import type { IpRange } from '../api/meta/ip.ts';

/**
 * Yields the allocatable addresses of a range in the order in which they are tried: from a random start, with those
 * that users are likely to request last. Source: Kubernetes ipallocator, KEP-3070.
 */
export function* addressesToTry(range: IpRange, random: Random): Generator<bigint> {
  const { first, last } = usable(range);
  const size = last - first + 1n;
  if (size <= 0n) return;
  const kept = keptForRequests(range.last - range.first + 1n);
  const start = first + (kept < size ? kept : 0n);
  yield* from(start, last, random);
  if (start > first) yield* from(first, start - 1n, random);
}

/** Excludes the network address and, in IPv4, the broadcast address. */
export const usable = ({ family, first, last }: IpRange): { readonly first: bigint; readonly last: bigint } => ({
  first: first + 1n,
  last: family === 'IPv4' ? last - 1n : last,
});

/** Returns a sixteenth of the range, clamped to between 16 and 256. */
function keptForRequests(size: bigint): bigint {
  if (size <= 16n) return 0n;
  const part = size / 16n;
  return part < 16n ? 16n : part > 256n ? 256n : part;
}

function* from(first: bigint, last: bigint, random: Random): Generator<bigint> {
  const size = last - first + 1n;
  const offset = random.uint64() % size;
  for (let i = 0n; i < size; i++) yield first + ((offset + i) % size);
}
