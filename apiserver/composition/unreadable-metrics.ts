import { Gauge, type Registry as MetricsRegistry } from 'prom-client';
import type { GroupResource } from '../errors.ts';
import { ownerOf, resourceRows } from '../filters/resource-rows.ts';
import type { CachePool } from '../registry/cache-pool.ts';
import type { Catalog } from '../registry/catalog.ts';

const labelNames = ['group', 'resource'] as const;

/** Exports the unreadable objects of the watch caches. Returns the function that counts a failed decoding. */
export function exportUnreadable(
  register: MetricsRegistry,
  catalog: Catalog,
  caches: () => CachePool,
): (of: GroupResource) => void {
  new Gauge({
    name: 'keelson_apiserver_unreadable_objects',
    help: 'Number of stored objects that cannot be decoded or decrypted, except because of an outage of a KMS.',
    labelNames,
    registers: [register],
    collect() {
      this.reset();
      for (const { resource, fault } of caches().unreadable()) if (fault !== 'unavailable') this.inc({ ...resource });
    },
  });
  new Gauge({
    name: 'keelson_apiserver_unreadable_resources',
    help: 'Is 1 for a resource with an unreadable object. The fault is unavailable, missing-key, damaged or unsupported.',
    labelNames: [...labelNames, 'fault'],
    registers: [register],
    collect() {
      this.reset();
      for (const { resource, fault = '' } of caches().unreadable()) this.set({ ...resource, fault }, 1);
    },
  });
  const errors = resourceRows(register, catalog).counter({
    name: 'apiserver_storage_decode_errors_total',
    help: 'Number of times a watch cache could not decode a stored object.',
    labelNames,
  });
  return (resource) => errors(ownerOf(resource), { ...resource }).add();
}
