import { type Amounts, NO_AMOUNTS } from './offers.ts';

/** The allocations of one device, without those for admin access. */
export interface Use {
  count: number;
  /** How many of them have the whole device. */
  exclusive: number;
  /** The sum of the others' shares, by qualified name. */
  readonly consumed: Map<string, bigint>;
}

/** Counts the allocations of devices. An unused device has no entry. */
export class Usage<Key> {
  readonly #uses = new Map<Key, Use>();

  get isEmpty(): boolean {
    return this.#uses.size === 0;
  }

  of(device: Key): Readonly<Use> | undefined {
    return this.#uses.get(device);
  }

  /** Adds or removes an allocation, which is exclusive if it has no share. Reports whether it is the only one. */
  count(device: Key, share: Amounts | undefined, change: 1 | -1): boolean {
    const use: Use = this.#uses.get(device) ?? { count: 0, exclusive: 0, consumed: new Map() };
    const wasUnused = use.count === 0;
    use.count += change;
    if (share === undefined) use.exclusive += change;
    addAmounts(use.consumed, share ?? NO_AMOUNTS, change);
    if (use.count > 0) this.#uses.set(device, use);
    else this.#uses.delete(device);
    return wasUnused || use.count === 0;
  }
}

/** Adds or subtracts amounts. A sum of zero has no entry. */
export function addAmounts(sums: Map<string, bigint>, amounts: Amounts, sign: 1 | -1): void {
  for (const [name, amount] of amounts) {
    const sum = (sums.get(name) ?? 0n) + BigInt(sign) * amount;
    if (sum === 0n) sums.delete(name);
    else sums.set(name, sum);
  }
}
