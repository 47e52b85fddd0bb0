import { formatCidr, type IpRange, parseCidr } from '../../../apiserver/api/meta/ip.ts';
import { assert } from '../../../base/assert.ts';
import type { PodNetwork } from '../../node-settings.ts';

/** Divides a Pod network into ranges of equal size, and tracks which are in use. */
export class NodeRanges {
  readonly #network: IpRange;
  readonly #bits: number;
  readonly #addressesPerRange: bigint;
  /** The number of CIDRs that overlap each range. Those from another mask size or set by hand may share one. */
  readonly #users: Uint32Array;
  #next = 0;

  constructor({ cidr, nodeBits, excluded }: PodNetwork) {
    const network = parseCidr(cidr);
    assert(network !== undefined, 'the Pod network was validated');
    this.#network = network;
    this.#bits = nodeBits;
    this.#users = new Uint32Array(2 ** (nodeBits - network.bits));
    this.#addressesPerRange = (network.last - network.first + 1n) / BigInt(this.#users.length);
    this.count(excluded, 1);
  }

  /** Adds or removes a user of each range that the CIDRs overlap. */
  count(cidrs: readonly string[], change: 1 | -1): void {
    const { family, first, last } = this.#network;
    const indexOf = (address: bigint): number => Number((address - first) / this.#addressesPerRange);
    for (const used of cidrs.map(parseCidr)) {
      if (used?.family !== family || used.last < first || used.first > last) continue;
      const end = Math.min(indexOf(used.last) + 1, this.#users.length);
      for (let i = Math.max(indexOf(used.first), 0); i < end; i++) this.#users[i] = (this.#users[i] ?? 0) + change;
    }
  }

  /** Returns a free range, if any. Ranges take turns, because routes to a deleted node may still exist. */
  nextFree(): string | undefined {
    const ahead = this.#users.indexOf(0, this.#next);
    const index = ahead < 0 ? this.#users.indexOf(0) : ahead;
    if (index < 0) return undefined;
    this.#next = index + 1;
    const { family, first } = this.#network;
    return formatCidr({ family, first: first + BigInt(index) * this.#addressesPerRange, bits: this.#bits });
  }
}
