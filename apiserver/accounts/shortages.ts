import { sizeText } from '../../base/size-text.ts';
import type { Shortage } from '../../base/usage-report.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { Clock, Logger } from '../../io/interfaces.ts';
import { ApiError } from '../errors.ts';
import type { Growth, GrowthGuard } from '../registry/write-target.ts';
import { Authors, heaviestFirst } from './authors.ts';
import { SHORTAGE_LIMITS } from './limits.ts';
import { authorOf, isAdministrator } from './parties.ts';
import { type Fullness, StoreSpace } from './store-space.ts';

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
  readonly stores: readonly KvClient[];
  /** Returns the memory that requests hold, by account. */
  readonly holdings: () => Iterable<readonly [string, number]>;
  /** Returns the size of the cached objects, by namespace. */
  readonly namespaceBytes: () => Iterable<readonly [string, number]>;
}

const UNLIMITED: MemoryUse = { usedShare: 0, ownShare: 0, limitBytes: Number.POSITIVE_INFINITY };

/**
 * Decides which writes may add data near a limit of the memory or of a store. When a shortage begins, only its heaviest
 * author is rejected. The bar then falls as the rest fills up, until only vital writes pass. Those draw on a reserve for
 * each author, so that nobody can use them to fill what is left.
 */
export class Shortages implements GrowthGuard {
  readonly authors = new Authors();
  readonly #parts: ShortageParts;
  readonly #spaces: ReadonlyMap<KvClient, StoreSpace>;
  /** What each author has added by vital writes since the shortage began. */
  readonly #reserves = new Authors();
  /** The shortages that are not resolved yet, and what was last logged about each. */
  readonly #logged = new Map<Resource, { readonly rejects: Shortage['rejects'] | undefined; readonly atMs: number }>();

  constructor(parts: ShortageParts) {
    this.#parts = parts;
    const stores = parts.memory === undefined ? [] : parts.stores;
    this.#spaces = new Map(stores.map((kv) => [kv, new StoreSpace(kv, parts.clock)]));
  }

  /** Returns what the server's memory currently makes it reject. */
  get memoryRejects(): Shortage['rejects'] | undefined {
    return this.#judge('memory', this.#memory());
  }

  /** Returns the current shortages. `refresh` makes the stores' sizes recent. */
  list(): readonly Shortage[] {
    return (['memory', 'store'] as const).flatMap((resource) => {
      const fullness = resource === 'memory' ? this.#memory() : this.#fullestStore();
      const rejects = this.#judge(resource, fullness);
      return rejects === undefined ? [] : [this.#describe(resource, fullness, rejects)];
    });
  }

  async refresh(): Promise<void> {
    await Promise.all([...this.#spaces.values()].map((space) => space.refresh()));
  }

  admit(growth: Growth): (isWritten: boolean) => void {
    const { context, namespace, sizeBytes, objects, kv } = growth;
    const { clock } = this.#parts;
    const author = authorOf(context.user, namespace);
    const weightBytes = sizeBytes + objects * SHORTAGE_LIMITS.objectBytes;
    const space = this.#spaces.get(kv);
    const write = { growth, author, weightBytes };
    let usesReserve = false;
    if (weightBytes > 0 && space !== undefined) {
      usesReserve = this.#check('memory', this.#memory(), write);
      this.#judge('store', this.#fullestStore());
      // The store rejects what exceeds its limit itself, and survives that.
      if (!isAdministrator(context.user)) usesReserve = this.#check('store', space.fullness, write) || usesReserve;
    }
    const count = (factor: 1 | -1): void => {
      this.authors.add(author, factor * weightBytes, clock.nowMs());
      if (usesReserve || weightBytes < 0) this.#reserves.add(author, factor * weightBytes, clock.nowMs());
    };
    // Growth counts at once, so that concurrent writes cannot all pass, and a deletion counts when it is done.
    if (weightBytes > 0) count(1);
    space?.expect(Math.max(0, sizeBytes));
    return (isWritten) => {
      space?.expect(-Math.max(0, sizeBytes));
      if (weightBytes > 0 ? !isWritten : isWritten) count(isWritten ? 1 : -1);
      if (!isWritten) return;
      space?.add(sizeBytes);
      context.charge?.countWrite();
    };
  }

  /** Reports whether the write passes only on its author's reserve. Errors: ApiError 429. */
  #check(
    resource: Resource,
    fullness: Fullness,
    { growth, author, weightBytes }: { readonly growth: Growth; readonly author: string; readonly weightBytes: number },
  ): boolean {
    const { begin, full } = SHORTAGE_LIMITS[resource];
    if (resource === 'memory') this.#judge(resource, fullness);
    if (fullness.usedShare < begin) return false;
    const reserveBytes = SHORTAGE_LIMITS.reserveShare * fullness.limitBytes;
    const left = (full - fullness.usedShare) / (full - begin);
    const addedBytes = this.authors.addedBytes.get(author) ?? 0;
    let heaviestBytes = reserveBytes;
    for (const sizeBytes of this.authors.addedBytes.values()) heaviestBytes = Math.max(heaviestBytes, sizeBytes);
    if (addedBytes + weightBytes < left * heaviestBytes || isRemedy(growth)) return false;
    const usedBytes = this.#reserves.addedBytes.get(author) ?? 0;
    if (isVital(growth) && usedBytes + Math.min(weightBytes, reserveBytes / 2) <= reserveBytes) return true;
    throw shortOf(
      resource,
      left > 0
        ? `${author} has recently added ${sizeText(Math.round(addedBytes + weightBytes))} including this write`
        : undefined,
    );
  }

  /** Returns what a resource makes the server reject, and logs a change. */
  #judge(resource: Resource, fullness: Fullness | MemoryUse): Shortage['rejects'] | undefined {
    const { begin, full } = SHORTAGE_LIMITS[resource];
    const { usedShare } = fullness;
    const isCritical = 'ownShare' in fullness && fullness.ownShare >= SHORTAGE_LIMITS.memory.critical;
    const rejects = isCritical ? 'most' : usedShare >= full ? 'growth' : usedShare >= begin ? 'heaviest' : undefined;
    const logged = this.#logged.get(resource);
    if (rejects !== logged?.rejects) this.#log(resource, fullness, rejects);
    else if (logged !== undefined && usedShare < begin - SHORTAGE_LIMITS.resolvedShare) {
      this.#logged.delete(resource);
      if (this.#logged.size === 0) for (const tallies of [this.authors, this.#reserves]) tallies.clear();
    }
    return rejects;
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
    const sizes = new Map(this.authors.addedBytes);
    for (const [account, heldBytes] of resource === 'memory' ? this.#parts.holdings() : [])
      sizes.set(`user ${account}`, (sizes.get(`user ${account}`) ?? 0) + heldBytes);
    // What is stored also names the cause on a server through which nothing was added.
    for (const [namespace, sizeBytes] of this.#parts.namespaceBytes())
      if (namespace !== '') sizes.set(`namespace ${namespace}`, sizeBytes);
    const authors = heaviestFirst(sizes)
      .filter(([, sizeBytes]) => sizeBytes >= SHORTAGE_LIMITS.reserveShare * limitBytes)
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
function isVital(growth: Growth): boolean {
  const { context, definition, namespace, isTerminating } = growth;
  if (isSmallUpdate(growth) || isTerminating || isAdministrator(context.user)) return true;
  if (definition.plural === 'leases') return namespace === 'kube-node-lease' || namespace === 'kube-system';
  return definition.builtIn && definition.plural === 'nodes';
}
