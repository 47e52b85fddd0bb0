import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { ControllerRecord } from '../../../apiserver/controller-api/record.ts';
import { controllerOf } from '../../../apiserver/controller-runner/runner.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { endedPodsController } from '../../../workloads/controllers/core/ended-pods.ts';
import { taintEvictionController } from '../../../workloads/controllers/core/taint-eviction.ts';
import { fakeCluster } from '../../apiserver/controllers/fake-registry.ts';
import { ManualClock } from '../../apiserver/kit/manual-clock.ts';

/** Runs a controller on Pods of the node `gone`, which does not exist. `statuses`: by the name of the Pod. */
async function start(t: TestContext, record: ControllerRecord, statuses: Record<string, object>) {
  const cluster = fakeCluster();
  const { registry, definition } = cluster;
  const clock = new ManualClock(Date.parse('2026-01-01T00:00:00Z'));
  const pods = definition('', 'pods');
  for (const [name, status] of Object.entries(statuses)) {
    const pod = {
      kind: 'Pod',
      apiVersion: 'v1',
      metadata: { namespace: 'default', name, uid: name },
      spec: { nodeName: 'gone', containers: [] },
      status,
    };
    registry.cache(pods).put(pod as KubeObject);
  }
  t.after(await controllerOf(record, { ...cluster, clock }).start());
  const namesAfter = async (ms: number): Promise<string> => {
    await clock.advance(ms);
    assert.deepEqual(cluster.errors, []);
    return String(
      registry
        .cache(pods)
        .list()
        .map(({ name }) => name),
    );
  };
  return namesAfter;
}

test('an old Pod whose node is missing gets 40 seconds, in which the node may register again', async (t) => {
  const old = { phase: 'Running', startTime: '2020-01-01T00:00:00Z' };
  const namesAfter = await start(t, taintEvictionController(), { old });
  assert.equal(await namesAfter(39_000), 'old');
  assert.equal(await namesAfter(2_000), '');
});

test('ended Pods beyond the limit are deleted, evicted ones first', async (t) => {
  const [done, evicted] = [{ phase: 'Succeeded' }, { phase: 'Failed', reason: 'Evicted' }];
  const statuses = { a: { phase: 'Running' }, b: done, c: done, d: done, e: evicted };
  const namesAfter = await start(t, endedPodsController(2), statuses);
  assert.equal(await namesAfter(21_000), 'a,c,d');
});
