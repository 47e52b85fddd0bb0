import type { Registry as MetricsRegistry } from 'prom-client';
import type { GroupResource } from '../errors.ts';
import type { Catalog } from '../registry/catalog.ts';
import { MetricRows, SERVER } from './metric-rows.ts';

/** Returns the owner of a resource's rows. The core group has no CRDs, but has names that are not in the catalog. */
export const ownerOf = ({ group, resource }: GroupResource): string => (group === '' ? SERVER : `${resource}.${group}`);

/** Returns metrics whose rows disappear when their resource is no longer served. */
export const resourceRows = (registry: MetricsRegistry, catalog: Catalog): MetricRows =>
  new MetricRows(registry, () => catalog.all().map(({ group, plural }) => ownerOf({ group, resource: plural })));
