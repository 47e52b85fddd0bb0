import { BoundedMap } from '../../base/bounded-map.ts';
import { sizeText } from '../../base/size-text.ts';
import type { Shortage } from '../../base/usage-report.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock, Logger } from '../../io/interfaces.ts';
import { ApiError } from '../errors.ts';
import type { Growth, GrowthGuard } from '../registry/write-target.ts';
import { Authors, type CachedBytes } from './authors.ts';
import { ACCOUNT_LIMITS, SHORTAGE_LIMITS } from './limits.ts';
import { authorOf, isAdministrator, resourceName } from './parties.ts';
import { type Fullness, StoreSpace } from './store-space.ts';
import { addTo, type StoredBytes, sumStoredBytes } from './stored-bytes.ts';

type Resource = Shortage['resource'];

/** The memory of an API server, compared with its tightest limit. */
export interface MemoryUse extends Fullness {
  /** The share without the controllers' process, which can stop growth, but never the requests that find the cause. */
  readonly ownShare: number;
}

export interface ShortageParts {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Default: nothing is ever short. */
  readonly memory: (() => MemoryUse) | undefined;
  /** The number of processes that divide each reserve. Default: 1. */
  readonly workers?: number | undefined;
  readonly stores: readonly KvClient[];
  /** Returns the memory that requests hold, by account. */
  readonly holdings: () => Iterable<readonly [string, number]>;
  readonly cachedBytes: () => CachedBytes;
}

interface Survey {
  readonly atMs: number;
  readonly namespaces: ReadonlyMap<string, number>;
  /** The size of the largest namespace, and what the heaviest author has added. */
  readonly largestBytes: number;
  readonly heaviestBytes: number;
}

const UNLIMITED: MemoryUse = { usedShare: 0, ownShare: 0, limitBytes: Number.POSITIVE_INFINITY };

/**
 * Decides which writes may add data near a limit of the memory or of a store. When a shortage begins, only its heaviest
 * author is rejected. The threshold then falls as the rest fills up, until only essential writes pass. Those draw on a
 * reserve for each author, so that nobody can use them to fill what is left.
 */
export class Shortages implements GrowthGuard {
  readonly #authors: Authors;
  readonly #parts: ShortageParts;
  readonly #spaces: ReadonlyMap<KvClient, StoreSpace>;
  /** What each author has added by essential writes since the shortage began. */
  readonly #reserves = new BoundedMap<number>(SHORTAGE_LIMITS.reservesBytes);
  #surveyed: Survey | undefined;
  /** The shortages that are not resolved yet, and what was last logged about each. */
  readonly #logged = new Map<Resource, { readonly rejects: Shortage['rejects'] | undefined; readonly atMs: number }>();

  constructor(parts: ShortageParts) {
    this.#parts = parts;
    this.#authors = new Authors(parts.clock.nowMs());
    const stores = parts.memory === undefined ? [] : parts.stores;
    this.#spaces = new Map(stores.map((kv) => [kv, new StoreSpace(kv, parts.clock)]));
  }

  /** Returns what the server's memory currently makes it reject. */
  get memoryRejects(): Shortage['rejects'] | undefined {
    return this.#evaluate('memory', this.#memory());
  }

  /** Returns the current shortages. `refresh` makes the stores' sizes recent. */
  list(): readonly Shortage[] {
    return (['memory', 'store'] as const).flatMap((resource) => {
      const fullness = resource === 'memory' ? this.#memory() : this.#fullestStore();
      const rejects = this.#evaluate(resource, fullness);
      return rejects === undefined ? [] : [this.#describe(resource, fullness, rejects)];
    });
  }

  async refresh(): Promise<void> {
    await Promise.all([...this.#spaces.values()].map((space) => space.refresh()));
  }

  /** Returns the stored bytes by user, namespace and resource. */
  storedBytes(): StoredBytes {
    return sumStoredBytes(this.#settle(), this.#authors);
  }

  admit(growth: Growth): (isWritten: boolean) => void {
    const { context, definition, namespace, sizeBytes, kv } = growth;
    if (this.#parts.clock.nowMs() - this.#authors.settledMs > ACCOUNT_LIMITS.periodMs) this.#settle();
    const author = authorOf(context.user, namespace);
    const space = this.#spaces.get(kv);
    let usesReserve = false;
    if (sizeBytes > 0 && space !== undefined) {
      usesReserve = this.#check('memory', this.#memory(), { growth, author });
      this.#evaluate('store', this.#fullestStore());
      // The store rejects what exceeds its limit itself, and survives that.
      if (!isAdministrator(context.user))
        usesReserve = this.#check('store', space.fullness, { growth, author }) || usesReserve;
    }
    const count = (changeBytes: number): void => {
      this.#authors.add({ author, resource: resourceName(definition), namespace, sizeBytes: changeBytes });
      const usedBytes = this.#reserves.get(author);
      if (usesReserve || (sizeBytes < 0 && usedBytes !== undefined))
        this.#reserves.set(author, Math.max(0, (usedBytes ?? 0) + changeBytes));
    };
    // Growth counts at once, so that concurrent writes cannot all pass. A deletion counts when it is done.
    const addedBytes = Math.max(0, sizeBytes);
    if (addedBytes > 0) count(addedBytes);
    space?.expect(addedBytes);
    return (isWritten) => {
      space?.expect(-addedBytes);
      const restBytes = (isWritten ? sizeBytes : 0) - addedBytes;
      if (restBytes !== 0) count(restBytes);
      if (!isWritten) return;
      space?.add(sizeBytes);
      context.charge?.countWrite();
    };
  }

  /** Reports whether the write passes only on its author's reserve. Errors: ApiError 429. */
  #check(
    resource: Resource,
    fullness: Fullness,
    { growth, author }: { readonly growth: Growth; readonly author: string },
  ): boolean {
    const { begin, full } = SHORTAGE_LIMITS[resource];
    if (resource === 'memory') this.#evaluate(resource, fullness);
    if (fullness.usedShare < begin || isRemedy(growth)) return false;
    const reserveBytes = (SHORTAGE_LIMITS.reserveShare * fullness.limitBytes) / (this.#parts.workers ?? 1);
    const left = (full - fullness.usedShare) / (full - begin);
    const { namespaces, largestBytes, heaviestBytes } = this.#survey();
    const ownBytes = this.#authors.totals.get(author) ?? 0;
    // A large namespace may have been filled through another server. Only writes to much smaller ones compare with it.
    const isAside = (namespaces.get(growth.namespace) ?? 0) < (left * largestBytes) / 2;
    const thresholdBytes = left * Math.max(reserveBytes, heaviestBytes, isAside ? largestBytes : 0);
    if (ownBytes + growth.sizeBytes < thresholdBytes) return false;
    const usedBytes = this.#reserves.get(author) ?? 0;
    if (isEssential(growth) && usedBytes + Math.min(growth.sizeBytes, reserveBytes / 2) <= reserveBytes) return true;
    const added = sizeText(Math.round(ownBytes + growth.sizeBytes));
    throw shortOf(resource, left > 0 ? `${author} has recently added ${added} including this write` : undefined);
  }

  #settle(): CachedBytes {
    const cached = this.#parts.cachedBytes();
    this.#authors.settle(cached, this.#parts.clock.nowMs());
    return cached;
  }

  /** Returns the sizes that a write is compared with. They take long to sum up, and so are reused briefly. */
  #survey(): Survey {
    const atMs = this.#parts.clock.nowMs();
    if (this.#surveyed !== undefined && atMs - this.#surveyed.atMs < SHORTAGE_LIMITS.sampleMs) return this.#surveyed;
    const { stored: namespaces, added } = this.storedBytes().namespaces;
    for (const [namespace, sizeBytes] of added) addTo(namespaces, namespace, sizeBytes);
    const largestBytes = largestOf(namespaces);
    const heaviestBytes = largestOf(this.#authors.totals);
    return (this.#surveyed = { atMs, namespaces, largestBytes, heaviestBytes });
  }

  /** Returns what a resource makes the server reject, and logs a change. */
  #evaluate(resource: Resource, fullness: Fullness | MemoryUse): Shortage['rejects'] | undefined {
    const { begin, full } = SHORTAGE_LIMITS[resource];
    const { usedShare } = fullness;
    const isCritical = 'ownShare' in fullness && fullness.ownShare >= SHORTAGE_LIMITS.memory.critical;
    const rejects = isCritical ? 'most' : usedShare >= full ? 'growth' : usedShare >= begin ? 'heaviest' : undefined;
    const logged = this.#logged.get(resource);
    if (rejects !== logged?.rejects) this.#log(resource, fullness, rejects);
    else if (logged !== undefined && usedShare < begin - SHORTAGE_LIMITS.resolvedShare) {
      this.#logged.delete(resource);
      if (this.#logged.size === 0) this.#forget();
    }
    return rejects;
  }

  /** Called when space was freed. No cache confirms the tallies of some resources, and they are probably what was deleted. */
  #forget(): void {
    const cached = this.#settle();
    this.#authors.keep(({ resource }) => cached.has(resource));
    this.#reserves.clear();
    this.#surveyed = undefined;
  }

  #log(resource: Resource, fullness: Fullness, rejects: Shortage['rejects'] | undefined): void {
    const { clock, logger } = this.#parts;
    const atMs = clock.nowMs();
    const last = this.#logged.get(resource);
    // The use of a limit can hover at a threshold.
    if (last !== undefined && atMs - last.atMs < SHORTAGE_LIMITS.logMs) return;
    this.#logged.set(resource, { rejects, atMs });
    const { name, sufficient } = WORDS[resource];
    if (rejects === undefined) logger.info({ resource, usedShare: fullness.usedShare }, sufficient);
    else logger.warn(this.#describe(resource, fullness, rejects), `short of ${name}: rejecting requests with 429`);
  }

  #describe(resource: Resource, { usedShare, limitBytes }: Fullness, rejects: Shortage['rejects']): Shortage {
    const { namespaces } = this.#survey();
    const sizes = new Map(this.#authors.totals);
    for (const [account, heldBytes] of resource === 'memory' ? this.#parts.holdings() : [])
      addTo(sizes, `user ${account}`, heldBytes);
    // What is stored also names the cause on a server through which nothing was added.
    for (const [namespace, sizeBytes] of namespaces)
      if (namespace !== '') sizes.set(`namespace ${namespace}`, sizeBytes);
    const leastBytes = Math.max(
      SHORTAGE_LIMITS.reserveShare * limitBytes,
      SHORTAGE_LIMITS.namedShare * largestOf(sizes),
    );
    const authors = [...sizes]
      .filter(([, sizeBytes]) => sizeBytes >= leastBytes)
      .sort((a, b) => b[1] - a[1])
      .slice(0, SHORTAGE_LIMITS.maxNamedAuthors)
      .map(([name, sizeBytes]) => ({ name, sizeBytes: Math.round(sizeBytes) }));
    return { resource, usedShare: Math.round(1_000 * usedShare) / 1_000, rejects, authors };
  }

  #memory(): MemoryUse {
    return this.#parts.memory?.() ?? UNLIMITED;
  }

  #fullestStore(): Fullness {
    let fullest: Fullness = { usedShare: 0, limitBytes: UNLIMITED.limitBytes };
    for (const { fullness } of this.#spaces.values()) if (fullness.usedShare > fullest.usedShare) fullest = fullness;
    return fullest;
  }
}

function largestOf(sizes: ReadonlyMap<string, number>): number {
  let largestBytes = 0;
  for (const sizeBytes of sizes.values()) largestBytes = Math.max(largestBytes, sizeBytes);
  return largestBytes;
}

const WORDS = {
  memory: { name: 'memory', sufficient: 'memory is sufficient again', cause: 'the server is short of memory' },
  // Runbooks and alerts look for etcd's words.
  store: {
    name: 'space in the store',
    sufficient: 'space in the store is sufficient again',
    cause: 'the store is nearly full (database space exceeded)',
  },
} as const satisfies Record<Resource, object>;

/** Returns the rejection for a shortage. `detail` says why it hits this request. */
export function shortOf(resource: Resource, detail?: string): ApiError {
  const message = `${WORDS[resource].cause}${detail === undefined ? '' : `, and ${detail}`}, please try again later`;
  return new ApiError(429, 'TooManyRequests', message, { retryAfterSeconds: SHORTAGE_LIMITS.retryAfterSeconds });
}

const isSmallUpdate = ({ objects, sizeBytes }: Growth): boolean =>
  objects === 0 && sizeBytes <= SHORTAGE_LIMITS.smallGrowthBytes;

/** An administrator can always set a quota and scale down, even after using up the reserve. */
const isRemedy = (growth: Growth): boolean =>
  isAdministrator(growth.context.user) && (isSmallUpdate(growth) || growth.definition.plural === 'resourcequotas');

/** Without their heartbeats, nodes would be evicted and leaders would step down. Tenants cannot write to these places. */
function isEssential(growth: Growth): boolean {
  const { context, definition, namespace, isTerminating } = growth;
  if (isSmallUpdate(growth) || isTerminating || isAdministrator(context.user)) return true;
  if (definition.plural === 'leases') return namespace === 'kube-node-lease' || namespace === 'kube-system';
  return definition.builtIn && definition.plural === 'nodes';
}
