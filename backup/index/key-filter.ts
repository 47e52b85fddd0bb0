/** A Bloom filter with double hashing. Source: Kirsch and Mitzenmacher 2006. It is stored, so its numbers must not change. */

/** These give one false match in 2,000. */
const BYTES_PER_KEY = 2;
const PROBES = 11;

export function buildFilter(keys: ReadonlySet<string>): Buffer {
  const filter = Buffer.alloc(BYTES_PER_KEY * keys.size);
  for (const key of keys)
    everyBit(key, filter, (at, mask) => {
      filter[at] = (filter[at] ?? 0) | mask;
      return true;
    });
  return filter;
}

/** Returns false only for a key that the filter does not have. */
export const mayHave = (filter: Buffer, key: string): boolean =>
  everyBit(key, filter, (at, mask) => ((filter[at] ?? 0) & mask) !== 0);

/** The hashes are FNV-1a, and the same with the multiplier of MurmurHash2. */
function everyBit(key: string, { length }: Buffer, passes: (at: number, mask: number) => boolean): boolean {
  let first = 0x811c9dc5;
  let step = first;
  for (let i = 0; i < key.length; i++) {
    first = Math.imul(first ^ key.charCodeAt(i), 0x01000193);
    step = Math.imul(step ^ key.charCodeAt(i), 0x5bd1e995);
  }
  for (let probe = 0; probe < PROBES; probe++) {
    const bit = ((first >>> 0) + probe * (step >>> 0)) % (8 * length);
    if (!passes(bit >>> 3, 1 << (bit & 7))) return false;
  }
  return true;
}
