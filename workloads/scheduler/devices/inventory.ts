import type { Node } from '../../../apiserver/api/core/node.ts';
import type { ResourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import { groupBy } from '../../../apiserver/scheme/lists.ts';
import { fitsSelector } from '../node-match.ts';
import { nanosOf, type Share } from './capacity.ts';
import type { Offer, Pool } from './pools.ts';

/** The allocations of one device. */
interface Use {
  count: number;
  /** How many of them have the whole device. */
  exclusive: number;
  readonly consumed: Map<string, bigint>;
}

/** The published devices and their use, for one scheduling attempt. An allocation without a share is exclusive. */
export class Inventory {
  /** Devices that several nodes can reach have the key ''. */
  readonly #byNode: ReadonlyMap<string, readonly { offer: Offer; flaw: Pool['flaw']; rank: number }[]>;
  readonly #uses = new Map<Offer, Use>();
  readonly #countersLeft: Map<string, number>;

  constructor(pools: readonly Pool[], claims: readonly ResourceClaim[]) {
    const entries = pools.flatMap(({ offers, flaw }, rank) => offers.map((offer) => ({ offer, flaw, rank })));
    this.#byNode = groupBy(entries, ({ offer }) => offer.reach.nodeName ?? '');
    this.#countersLeft = new Map(pools.flatMap(({ counters }) => [...counters]));
    const results = groupBy(
      claims.flatMap(({ status }) => status.allocation?.devices.results ?? []),
      ({ driver, pool, device }) => `${driver} ${pool} ${device}`,
    );
    for (const { offer } of entries)
      for (const result of results.get(`${offer.driver} ${offer.pool} ${offer.device.name}`) ?? [])
        if (!result.adminAccess) this.count(offer, result.shareID ? (result.consumedCapacity ?? {}) : undefined, 1);
  }

  /** Returns the devices that a node can use, and the flaws of the pools whose devices are left out. */
  on(node: Node): { readonly offers: readonly Offer[]; readonly flaws: ReadonlySet<Pool['flaw']> } {
    const remote = this.#byNode.get('')?.filter(({ offer }) => fitsSelector(offer.reach.nodeSelector, node)) ?? [];
    const all = [...(this.#byNode.get(node.metadata.name ?? '') ?? []), ...remote].sort((a, b) => a.rank - b.rank);
    return {
      offers: all.filter(({ flaw }) => flaw === undefined).map(({ offer }) => offer),
      flaws: new Set(all.flatMap(({ flaw }) => flaw ?? [])),
    };
  }

  isUsed(offer: Offer): boolean {
    return this.#uses.has(offer);
  }

  isFree(offer: Offer, share: Share | undefined): boolean {
    const use = this.#uses.get(offer);
    if (use === undefined)
      return [...offer.consumes].every(([counter, amount]) => amount <= (this.#countersLeft.get(counter) ?? 0));
    if (share === undefined || use.exclusive > 0) return false;
    return Object.entries(share).every(
      ([name, amount]) =>
        (use.consumed.get(name) ?? 0n) + nanosOf(amount) <= nanosOf(offer.device.capacity?.[name]?.value),
    );
  }

  /** Adds or removes an allocation. A device takes from its pool's counters once, however many it has. */
  count(offer: Offer, share: Share | undefined, change: 1 | -1): void {
    const use: Use = this.#uses.get(offer) ?? { count: 0, exclusive: 0, consumed: new Map() };
    if (use.count === 0 || use.count + change === 0)
      for (const [counter, amount] of offer.consumes)
        this.#countersLeft.set(counter, (this.#countersLeft.get(counter) ?? 0) - change * amount);
    use.count += change;
    if (share === undefined) use.exclusive += change;
    for (const [name, amount] of Object.entries(share ?? {}))
      use.consumed.set(name, (use.consumed.get(name) ?? 0n) + BigInt(change) * nanosOf(amount));
    if (use.count > 0) this.#uses.set(offer, use);
    else this.#uses.delete(offer);
  }
}
