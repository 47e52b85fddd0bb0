import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulatedMetrics } from '../../../workloads/nodes/metrics.ts';
import { testCluster } from '../kit/cluster.ts';
import { ManualClock } from '../kit/manual-clock.ts';

test('the caches of built-in kinds stay when kinds come, also beside others of the same name', async () => {
  const { catalog, registry, close } = testCluster();
  const measured = { pods: async () => [], nodes: async () => [], hasNode: () => false, clock: new ManualClock(0) };
  const stored = catalog.all().filter((definition) => definition.stored && definition.builtIn);
  const caches = stored.map((definition) => registry.cache(definition));
  await Promise.all(caches.map((cache) => cache.ready()));
  catalog.replace([], simulatedMetrics(measured));
  // Versions that CRDs add to the groups of built-in kinds.
  const added = stored.map((definition) => ({ ...definition, version: 'v9', storageVersion: 'v9', builtIn: false }));
  catalog.replace([], added);
  catalog.replace(added, []);
  const closed = stored.filter((_, at) => caches[at]?.closed.aborted).map(({ group, plural }) => `${plural}.${group}`);
  assert.deepEqual(closed, []);
  await close();
});
