import { groupBy, repeats } from '../../../apiserver/scheme/lists.ts';
import type { Offer, Slice } from './offers.ts';
import type { Usage } from './usage.ts';

/** The shared counters of a pool. A device takes from them once, however many allocations it has. */
export class Counters {
  /** Whether a set is defined twice, an amount is negative, or a device names an unknown counter. */
  readonly isInvalid: boolean;
  readonly #left: Map<string, bigint>;
  readonly #overdrawn = new Set<string>();
  readonly #consumers: ReadonlyMap<string, readonly Offer[]>;

  constructor(slices: readonly Slice[], usage: Usage<string>) {
    const consumers = slices.flatMap(({ offers }) => offers.filter(({ consumes }) => consumes.size > 0));
    this.#left = new Map(slices.flatMap(({ counters }) => [...counters]));
    this.#consumers = groupBy(consumers, ({ device }) => device.name);
    this.isInvalid =
      repeats(slices.flatMap(({ spec }) => spec.sharedCounters?.map(({ name }) => name) ?? [])).includes(true) ||
      [...this.#left.values()].some((amount) => amount < 0n) ||
      consumers.some(({ consumes }) => [...consumes].some(([name, amount]) => amount < 0n || !this.#left.has(name)));
    for (const device of this.#consumers.keys()) if (usage.of(device)) this.count(device, 1);
  }

  /** Whether the allocated devices exceed a counter, as after a driver has lowered it. */
  get isOverdrawn(): boolean {
    return this.#overdrawn.size > 0;
  }

  left(counter: string): bigint {
    return this.#left.get(counter) ?? 0n;
  }

  /** Called when a device gets its first allocation, or loses its last. */
  count(device: string, change: 1 | -1): void {
    for (const { consumes } of this.#consumers.get(device) ?? [])
      for (const [name, amount] of consumes) {
        const left = this.left(name) - BigInt(change) * amount;
        this.#left.set(name, left);
        if (left < 0n) this.#overdrawn.add(name);
        else this.#overdrawn.delete(name);
      }
  }
}
