import assert from 'node:assert/strict';
import { test } from 'node:test';
import { localCaches } from '../../../apiserver/controller-runner/shared-cache.ts';
import { countedChanges } from '../../../workloads/controllers/core/counted-changes.ts';
import { widgets } from '../../apiserver/kit/api.ts';
import { testCluster } from '../../apiserver/kit/cluster.ts';
import { until } from '../../kit/wait.ts';

test('deleting a counted object wakes the quotas of its namespace, and removing the kind wakes all', async () => {
  const cluster = testCluster();
  const { registry, catalog } = cluster;
  const [widget, quotas] = [cluster.definition('widgets.test.io'), cluster.definition('resourcequotas')];
  for (const namespace of ['a', 'b']) {
    await registry.create(quotas, namespace, { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'q' } });
    await registry.create(widget, namespace, { apiVersion: 'test.io/v1', kind: 'Widget', metadata: { name: 'w' } });
  }
  await registry.cache(quotas).waitFresh();
  await registry.cache(widget).waitFresh();
  const { watch, follow } = countedChanges();
  const woken: string[] = [];
  const stop = watch(localCaches(registry, catalog))?.start(({ namespace }) => void woken.push(namespace));
  follow(registry.cache(widget));

  await registry.create(widget, 'a', { apiVersion: 'test.io/v1', kind: 'Widget', metadata: { name: 'new' } });
  await registry.delete(widget, 'b', 'w');
  await until(() => woken.length > 0, { what: 'the quota wakes' });
  assert.deepEqual(woken, ['b']);
  catalog.replace(widgets, []);
  assert.deepEqual(woken, ['b', 'a', 'b']);
  stop?.();
  await cluster.close();
});
