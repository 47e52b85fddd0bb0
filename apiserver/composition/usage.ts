import { Counter, Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { UsageReport } from '../../base/usage-report.ts';
import type { Accounts } from '../accounts/accounts.ts';
import { resourceName } from '../accounts/parties.ts';
import { Shortages } from '../accounts/shortages.ts';
import type { CachePool } from '../registry/cache-pool.ts';
import type { ServerSettings } from './options.ts';

/** Builds a server's guard against shortages. `caches` exists once the storage, which needs the guard, is built. */
export function buildShortages(
  { clock, logger, host, kv, otherStores = [], worker }: ServerSettings,
  { accounts, caches }: { readonly accounts: Accounts; readonly caches: () => CachePool },
): Shortages {
  return new Shortages({
    clock,
    logger,
    memory: host?.memory,
    workers: worker?.count,
    stores: [kv, ...otherStores.map((store) => store.kv)],
    holdings: () => accounts.holdings(),
    cachedBytes: () =>
      new Map(
        caches()
          .namespaceBytes()
          .map(([definition, sizes]) => [resourceName(definition), sizes]),
      ),
  });
}

/** Returns the function that builds the report of a server's use. It needs no quorum. */
export function usageReporter(
  { listMasters }: ServerSettings,
  parts: {
    readonly accounts: Accounts;
    readonly shortages: Shortages;
    readonly name: () => string;
  },
): () => Promise<UsageReport> {
  const { accounts, shortages, name } = parts;
  return async () => {
    const [masters] = await Promise.all([listMasters?.(), shortages.refresh()]);
    const tables = accounts.report(shortages.storedBytes());
    return { server: name(), shortages: shortages.list(), ...tables, masters };
  };
}

/** Exports the use of the memory and the thread, and the shortages with their authors. */
export function exportUsage(
  metrics: MetricsRegistry,
  host: NonNullable<ServerSettings['host']>,
  shortages: Pick<Shortages, 'refresh' | 'list'>,
): void {
  const registers = [metrics];
  new Gauge({
    name: 'keelson_apiserver_memory_used_ratio',
    help: 'Used share of the tightest memory limit: a heap, the cgroup or the machine.',
    registers,
    collect() {
      this.set(host.memory().usedShare);
    },
  });
  new Counter({
    name: 'keelson_apiserver_thread_seconds_total',
    help: 'Time in which the thread that serves requests was busy.',
    registers,
    collect() {
      this.reset();
      this.inc(host.busyMs() / 1_000);
    },
  });
  new Gauge({
    name: 'keelson_apiserver_shortage',
    help: 'Whether requests are rejected because the memory or the store is nearly full.',
    labelNames: ['resource'],
    registers,
    async collect() {
      await shortages.refresh();
      for (const resource of ['memory', 'store']) this.set({ resource }, 0);
      for (const { resource } of shortages.list()) this.set({ resource }, 1);
    },
  });
  new Gauge({
    name: 'keelson_apiserver_shortage_author_bytes',
    help: 'Bytes of the heaviest users and namespaces, only during a shortage.',
    labelNames: ['resource', 'author'],
    registers,
    async collect() {
      await shortages.refresh();
      this.reset();
      for (const { resource, authors } of shortages.list())
        for (const { name, sizeBytes } of authors) this.set({ resource, author: name }, sizeBytes);
    },
  });
}
