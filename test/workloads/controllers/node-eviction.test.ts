import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { EventRecorder } from '../../../apiserver/controller-runner/events.ts';
import { controllerOf } from '../../../apiserver/controller-runner/runner.ts';
import { at, isArray } from '../../../apiserver/scheme/json.ts';
import { nodeEvictionController } from '../../../workloads/controllers/core/node-eviction.ts';
import { DEFAULT_NODE_SETTINGS, type NodeSettings } from '../../../workloads/node-settings.ts';
import { fakeCluster } from '../../apiserver/controllers/fake-registry.ts';
import { ManualClock } from '../../apiserver/kit/manual-clock.ts';

type Group = readonly [zone: string, ready: number, failed: number, labels?: Record<string, string>];

async function start(t: TestContext, groups: readonly Group[], settings?: Partial<NodeSettings>) {
  const cluster = fakeCluster();
  const { registry, catalog } = cluster;
  const clock = new ManualClock(Date.parse('2026-01-01T00:00:00Z'));
  const nodes = cluster.definition('', 'nodes');
  const statusOf = (status: string) => ({ conditions: [{ type: 'Ready', status }] });
  for (const [zone, ready, failed, labels] of groups)
    for (let i = 0; i < ready + failed; i++) {
      const metadata = { name: `${zone}-${i}`, labels: { 'topology.kubernetes.io/zone': zone, ...labels } };
      const status = statusOf(i < ready ? 'True' : 'Unknown');
      await registry.create(nodes, '', { kind: 'Node', apiVersion: 'v1', metadata, spec: {}, status });
    }
  const events = new EventRecorder(cluster.registryOf, catalog, clock);
  t.after(
    await controllerOf(nodeEvictionController({ ...DEFAULT_NODE_SETTINGS, ...settings }), {
      ...cluster,
      events,
      clock,
    }).start(),
  );
  return {
    setReady: (name: string, status: string) =>
      registry.update(nodes, '', name, (node) => ({ ...node, status: statusOf(status) }), { subresource: 'status' }),
    async taintedAfter(seconds: number): Promise<number> {
      for (let i = 0; i < seconds; i++) await clock.advance(1_000);
      assert.deepEqual(cluster.errors, []);
      const all = registry.cache(nodes).list();
      return all.filter((node) => isArray(at(node.object(), 'spec', 'taints'))).length;
    },
  };
}

describe('eviction from failed nodes', () => {
  const excluded = { 'node.kubernetes.io/exclude-disruption': '' };
  // biome-ignore format: one case a line
  const cases: readonly (readonly [string, readonly Group[], seconds: number, tainted: number, Partial<NodeSettings>?])[] = [
    ['taints one node in ten seconds', [['a', 5, 4]], 15, 2],
    ['limits each zone separately', [['a', 5, 4], ['b', 5, 4]], 15, 4],
    ['continues when two of three nodes fail', [['a', 1, 2]], 15, 2],
    ['stops in a small unhealthy zone', [['a', 2, 3]], 15, 0],
    ['slows down in a large unhealthy zone', [['a', 20, 31]], 110, 2],
    ['empties a zone that is down while another is up', [['a', 0, 3], ['b', 1, 0]], 25, 3],
    ['stops when all zones are down', [['a', 0, 2], ['b', 0, 1]], 15, 0],
    ['does not count excluded nodes', [['a', 0, 2], ['b', 1, 0, excluded]], 15, 0],
    ['follows the rate', [['a', 5, 4]], 5, 4, { evictionRate: 2 }],
    ['stops at a rate of 0', [['a', 5, 4]], 15, 0, { evictionRate: 0 }],
    ['follows the threshold of unhealthy zones', [['a', 5, 4]], 15, 0, { unhealthyZoneShare: 0.4 }],
    ['follows the size and rate of large zones', [['a', 2, 3]], 5, 3, { largeZoneNodes: 4, secondaryEvictionRate: 1 }],
  ];
  for (const [name, groups, seconds, tainted, settings] of cases)
    it(name, async (t) => assert.equal(await (await start(t, groups, settings)).taintedAfter(seconds), tainted));

  it('is cancelled when the last node fails, and resumes when one returns', async (t) => {
    const { setReady, taintedAfter } = await start(t, [['a', 1, 1]]);
    assert.equal(await taintedAfter(3), 1);
    await setReady('a-0', 'Unknown');
    assert.equal(await taintedAfter(15), 0);
    await setReady('a-0', 'True');
    assert.equal(await taintedAfter(3), 1);
  });
});
