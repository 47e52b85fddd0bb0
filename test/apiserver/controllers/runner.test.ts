import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configMap } from '../../../apiserver/api/core/config-map.ts';
import { defineController } from '../../../apiserver/controller-api/record.ts';
import { each } from '../../../apiserver/controller-api/watches.ts';
import { controllerOf } from '../../../apiserver/controller-runner/runner.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { fakeCluster } from './fake-registry.ts';

const DAY_MS = 86_400_000;

test('a long delay ends with its object', async (t) => {
  const cluster = fakeCluster();
  const clock = new ManualClock(0);
  const maps = cluster.registry.cache(cluster.definition('', 'configmaps'));
  const calls: string[] = [];
  const record = defineController({
    name: 'waiting',
    component: 'job-controller',
    watches: [each(configMap)],
    async reconcile({ namespace, name }, tools) {
      calls.push(name);
      if (clock.nowMs() === 0 && tools.get(configMap, namespace, name) !== undefined) tools.again(DAY_MS);
    },
  });
  const put = (name: string): unknown => maps.put({ metadata: { namespace: 'default', name } });
  for (const name of ['changed', 'deleted']) put(name);
  t.after(await controllerOf(record, { ...cluster, clock }).start());
  await clock.advance(1_000);
  put('changed');
  maps.remove('default', 'deleted');
  await clock.advance(1_000);
  calls.length = 0;
  await clock.advance(DAY_MS);
  assert.deepEqual(calls, ['changed']);
});
