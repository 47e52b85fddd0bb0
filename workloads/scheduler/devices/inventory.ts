import type { Node } from '../../../apiserver/api/core/node.ts';
import type { DeviceRequestAllocationResult, ResourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import type { ResourceSlice } from '../../../apiserver/api/resource/resource-slice.ts';
import type { Change } from '../../../apiserver/controller-api/informer.ts';
import { type Features, isAvailable } from '../../../apiserver/scheme/features.ts';
import { groupBy } from '../../../apiserver/scheme/lists.ts';
import { consumedAmounts } from './capacity.ts';
import type { Counters } from './counters.ts';
import { includesNode, type Offer, parseSlice, poolKey, type Slice } from './offers.ts';
import { Pool } from './pools.ts';
import type { Use } from './usage.ts';

/** A device with its stored allocations, and the counters of its pool. */
export interface Candidate {
  readonly offer: Offer;
  readonly use: Readonly<Use> | undefined;
  readonly counters: Counters;
}

/** The devices in the slices that reach a node. It is valid until the inventory changes. */
export interface NodeDevices {
  /** In the order in which they are tried: by driver, pool and slice, but pools with binding conditions last. */
  readonly candidates: readonly Candidate[];
  readonly flaws: readonly Flaw[];
}

/** A pool whose devices are left out. */
interface Flaw {
  readonly type: 'incomplete' | 'invalid';
  /** The number of candidates that precede it. */
  readonly position: number;
}

const SEVERAL_NODES = '';

/** The published devices and their allocations, kept as the caches change. Applying a change twice is harmless. */
export class Inventory {
  readonly #pools = new Map<string, Pool>();
  readonly #slices = new Map<string, Slice>();
  /** The slices for each node's name, or for `SEVERAL_NODES`, with their pools. */
  readonly #byNode = new Map<string, Map<Slice, Pool>>();
  /** The results that are counted for each claim. */
  readonly #results = new Map<string, readonly DeviceRequestAllocationResult[]>();

  /** Whether nothing is retained. */
  get isEmpty(): boolean {
    return this.#pools.size + this.#slices.size + this.#byNode.size + this.#results.size === 0;
  }

  /** Adds the existing slices and claims. */
  load(slices: readonly ResourceSlice[], claims: readonly ResourceClaim[]): void {
    for (const now of slices) this.applySlice({ now, before: undefined });
    for (const now of claims) this.applyClaim({ now, before: undefined });
  }

  applySlice({ now, before }: Change<ResourceSlice>): void {
    const known = this.#slices.get((now ?? before)?.metadata.name ?? '');
    if (known?.spec === now?.spec) return;
    if (known !== undefined) this.#removeSlice(known);
    if (now !== undefined) this.#addSlice(parseSlice(now));
  }

  applyClaim({ now, before }: Change<ResourceClaim>): void {
    const metadata = (now ?? before)?.metadata;
    const key = `${metadata?.namespace}/${metadata?.name}`;
    const results = now?.status.allocation?.devices.results;
    for (const result of results ?? []) this.#count(result, 1);
    for (const result of this.#results.get(key) ?? []) this.#count(result, -1);
    if (results === undefined) this.#results.delete(key);
    else this.#results.set(key, results);
  }

  /** Returns a node's devices. It visits no slice that names only other nodes. */
  on(node: Node, features: Features): NodeDevices {
    const mayWait = isAvailable(features, { gate: 'DRADeviceBindingConditions' });
    const ready: Candidate[] = [];
    const slow: Candidate[] = [];
    const flaws: Flaw[] = [];
    const pools = [...groupBy(this.#reaching(node, features), ([, pool]) => pool)];
    for (const [pool, entries] of pools.sort(([a], [b]) => (a.key < b.key ? -1 : 1))) {
      const reaching = entries.map(([slice]) => slice);
      const found = pool.on(reaching, features);
      if (found.type === 'usable') {
        const { slices, counters } = found;
        const candidates = mayWait && slices.some((slice) => slice.hasBindingConditions) ? slow : ready;
        for (const { offers } of slices)
          for (const offer of offers) candidates.push({ offer, use: pool.usage.of(offer.device.name), counters });
      } else if (found.type !== 'outdated') flaws.push({ type: found.type, position: ready.length });
    }
    return { candidates: ready.concat(slow), flaws };
  }

  #reaching(node: Node, features: Features): readonly (readonly [Slice, Pool])[] {
    const found = [...(this.#byNode.get(node.metadata.name ?? '') ?? [])];
    for (const [slice, pool] of this.#byNode.get(SEVERAL_NODES) ?? [])
      if (slice.reaches.some((reach) => includesNode(reach, node))) found.push([slice, pool]);
    if (isAvailable(features, { gate: 'DRAPartitionableDevices' })) return found;
    return found.filter(([{ spec }]) => !spec.perDeviceNodeSelection && !spec.sharedCounters?.length);
  }

  #addSlice(slice: Slice): void {
    const pool = this.#pool(slice.spec.driver, slice.spec.pool.name);
    pool.add(slice);
    this.#slices.set(slice.name, slice);
    for (const name of nodeNamesOf(slice))
      this.#byNode.set(name, (this.#byNode.get(name) ?? new Map<Slice, Pool>()).set(slice, pool));
  }

  #removeSlice(slice: Slice): void {
    const pool = this.#pool(slice.spec.driver, slice.spec.pool.name);
    pool.remove(slice);
    if (pool.isEmpty) this.#pools.delete(pool.key);
    this.#slices.delete(slice.name);
    for (const name of nodeNamesOf(slice)) {
      const slices = this.#byNode.get(name);
      slices?.delete(slice);
      if (slices?.size === 0) this.#byNode.delete(name);
    }
  }

  #count(result: DeviceRequestAllocationResult, change: 1 | -1): void {
    if (result.adminAccess) return;
    const pool = this.#pool(result.driver, result.pool);
    const share = result.shareID ? consumedAmounts(result.consumedCapacity ?? {}, result.driver) : undefined;
    pool.count(result.device, share, change);
    if (pool.isEmpty) this.#pools.delete(pool.key);
  }

  #pool(driver: string, name: string): Pool {
    const key = poolKey(driver, name);
    const pool = this.#pools.get(key) ?? new Pool(key);
    this.#pools.set(key, pool);
    return pool;
  }
}

function nodeNamesOf({ reaches }: Slice): readonly string[] {
  const names = reaches.map(({ nodeName }) => nodeName ?? SEVERAL_NODES);
  return names.includes(SEVERAL_NODES) ? [SEVERAL_NODES] : names;
}
