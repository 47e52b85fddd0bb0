import { type Features, isAvailable } from '../../../apiserver/scheme/features.ts';
import { groupBy, repeats } from '../../../apiserver/scheme/lists.ts';
import { Counters } from './counters.ts';
import type { Amounts, Slice } from './offers.ts';
import { Usage } from './usage.ts';

/** A pool's devices for one node, or the reason why they cannot be allocated. */
export type PoolOnNode =
  | { readonly type: 'usable'; readonly slices: readonly Slice[]; readonly counters: Counters }
  /** Its driver is still publishing it, its slices contradict each other, or it has moved to other nodes. */
  | { readonly type: 'incomplete' | 'invalid' | 'outdated' };

/** The facts about all slices of one generation. */
interface Generation {
  readonly sliceCount: number;
  readonly isNewest: boolean;
  readonly repeatsDevices: boolean;
  readonly counters: Counters;
}

/** The slices of a driver's pool, and the allocations of its devices. Either can exist without the other. */
export class Pool {
  readonly key: string;
  readonly usage = new Usage<string>();
  readonly #slices = new Set<Slice>();
  /** Derived on first use after a change of the slices, so that publishing a large pool takes linear time. */
  #generations: ReadonlyMap<bigint, Generation> | undefined;

  constructor(key: string) {
    this.key = key;
  }

  get isEmpty(): boolean {
    return this.#slices.size === 0 && this.usage.isEmpty;
  }

  add(slice: Slice): void {
    this.#slices.add(slice);
    this.#generations = undefined;
  }

  remove(slice: Slice): void {
    this.#slices.delete(slice);
    this.#generations = undefined;
  }

  /** Adds or removes an allocation, which is exclusive if it has no share. */
  count(device: string, share: Amounts | undefined, change: 1 | -1): void {
    if (!this.usage.count(device, share, change)) return;
    for (const { counters } of this.#generations?.values() ?? []) counters.count(device, change);
  }

  /**
   * Returns the pool for a node, given the slices that reach it. Those of other nodes matter only if these are not
   * complete by themselves. Source: dynamic-resource-allocation/structured GatherPools.
   */
  on(reaching: readonly Slice[], features: Features): PoolOnNode {
    const newest = newestOf(reaching);
    const slices = reaching.filter((one) => generationOf(one) === newest).sort((a, b) => (a.name < b.name ? -1 : 1));
    const expected = slices[0]?.spec.pool.resourceSliceCount;
    this.#generations ??= this.#deriveGenerations();
    const whole = this.#generations.get(newest);
    if (whole === undefined || (slices.length !== expected && !whole.isNewest)) return { type: 'outdated' };
    if (slices.length !== expected && whole.sliceCount !== expected) return { type: 'incomplete' };
    const counters = whole.sliceCount === expected ? whole.counters : new Counters(slices, this.usage);
    if (whole.repeatsDevices && repeatsDevices(slices)) return { type: 'invalid' };
    if (counters.isInvalid && isAvailable(features, { gate: 'DRAPartitionableDevices' })) return { type: 'invalid' };
    return { type: 'usable', slices, counters };
  }

  #deriveGenerations(): ReadonlyMap<bigint, Generation> {
    const all = [...this.#slices];
    const newest = newestOf(all);
    const generations = new Map<bigint, Generation>();
    for (const [generation, slices] of groupBy(all, generationOf))
      generations.set(generation, {
        sliceCount: slices.length,
        isNewest: generation === newest,
        repeatsDevices: repeatsDevices(slices),
        counters: new Counters(slices, this.usage),
      });
    return generations;
  }
}

const generationOf = ({ spec }: Slice): bigint => BigInt(spec.pool.generation);

const newestOf = (slices: readonly Slice[]): bigint => slices.map(generationOf).reduce((a, b) => (b > a ? b : a));

const repeatsDevices = (slices: readonly Slice[]): boolean =>
  repeats(slices.flatMap(({ offers }) => offers.map(({ device }) => device.name))).includes(true);
