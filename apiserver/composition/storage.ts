import type { Registry as MetricsRegistry } from 'prom-client';
import type { Random } from '../../base/random.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock, Logger } from '../../io/interfaces.ts';
import type { Admission } from '../admission/plugin.ts';
import type { PackingLimits } from '../cache/packer.ts';
import { StoreMetrics, type StoreSize } from '../filters/store-metrics.ts';
import { CachePool, type EvictionLimits } from '../registry/cache-pool.ts';
import { Catalog } from '../registry/catalog.ts';
import { StoreRegistry } from '../registry/store-registry.ts';
import type { GrowthGuard } from '../registry/write-target.ts';
import type { TransformerOf } from '../store/encryption/encryption.ts';
import { ObjectStore } from '../store/object-store.ts';
import { type OtherStore, openOtherStores } from '../store/other-stores.ts';
import { exportUnreadable } from './unreadable-metrics.ts';

/** The layers from the store up to the registry. The catalog starts empty. */
export interface Storage {
  readonly catalog: Catalog;
  /** The main store. `caches` finds that of a resource. */
  readonly store: ObjectStore;
  readonly caches: CachePool;
  readonly registry: StoreRegistry;
  readonly clock: Clock;
}

interface StorageParts {
  readonly kv: KvClient;
  readonly otherStores?: readonly OtherStore[];
  readonly storePrefix: string;
  readonly transformerOf?: TransformerOf;
  readonly admission: Admission;
  readonly metrics: MetricsRegistry;
  readonly clock: Clock;
  readonly storeClock?: Clock;
  /** The clock of the code that serves requests (`Accounts.clock`). */
  readonly requestClock: Clock;
  readonly growth: GrowthGuard;
  readonly limitBytes: number | undefined;
  readonly packing?: PackingLimits | undefined;
  readonly eviction?: EvictionLimits | undefined;
  readonly worker?: { readonly count: number } | undefined;
  readonly random: Random;
  readonly logger: Logger;
  readonly onError: (what: string, error: unknown) => void;
}

export function buildStorage(parts: StorageParts): Storage {
  const { kv, storePrefix, transformerOf, admission, metrics, clock, storeClock, random, onError } = parts;
  const catalog = new Catalog();
  const { otherStores = [], packing, requestClock, growth, limitBytes } = parts;
  const sizes = async () => (await Promise.all([parts, ...otherStores].map((each) => sizeOf(each.kv)))).flat();
  const requests = new StoreMetrics(metrics, catalog, sizes);
  const open = (client: KvClient): ObjectStore =>
    new ObjectStore(client, {
      prefix: storePrefix,
      clock: storeClock ?? clock,
      job: requestClock.job,
      ...(transformerOf === undefined ? {} : { transformerOf }),
      answered: (operation, resource, seconds, hasFailed) => requests.answered(operation, resource, seconds, hasFailed),
    });
  const store = open(kv);
  const otherStoreOf = openOtherStores(otherStores, open);
  const onUnreadable = exportUnreadable(metrics, catalog, () => caches);
  const caches: CachePool = new CachePool({
    store,
    otherStoreOf,
    catalog,
    clock,
    random,
    packing,
    eviction: parts.eviction,
    processes: parts.worker?.count,
    limitBytes,
    onError,
    onUnreadable,
    onUncached: (resource) =>
      parts.logger.warn(resource, 'too many objects to cache: their lists are read from the store'),
  });
  const registry = new StoreRegistry({ store, caches, admission, clock: requestClock, random, growth });
  return { catalog, store, caches, clock, registry };
}

/** Returns the store's size for metrics, or nothing if the store is unreachable. */
async function sizeOf(kv: KvClient): Promise<readonly StoreSize[]> {
  const status = await kv.status({ timeoutMs: 2_000 }).catch(() => undefined);
  return status === undefined
    ? []
    : [{ bytes: status.dbSize, clusterId: (status.header?.clusterId ?? 0n).toString(16) }];
}
