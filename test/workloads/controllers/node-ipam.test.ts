import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { EventRecorder } from '../../../apiserver/controller-runner/events.ts';
import { controllerOf } from '../../../apiserver/controller-runner/runner.ts';
import { at } from '../../../apiserver/scheme/json.ts';
import { apiServerSettings } from '../../../config/apiserver/options.ts';
import { Settings } from '../../../config/settings.ts';
import { nodeIpamController } from '../../../workloads/controllers/core/node-ipam.ts';
import { fakeCluster } from '../../apiserver/controllers/fake-registry.ts';
import { ManualClock } from '../../apiserver/kit/manual-clock.ts';

/** Starts with the nodes n0, n1 and so on, which have the given range, or none for ''. */
async function start(t: TestContext, flags: Record<string, string>, existing: readonly string[]) {
  const cluster = fakeCluster();
  const { registry } = cluster;
  const clock = new ManualClock(Date.parse('2026-01-01T00:00:00Z'));
  const nodes = cluster.definition('', 'nodes');
  const add = (name: string, cidr = '') => {
    const spec = cidr === '' ? {} : { podCIDRs: [cidr] };
    return registry.create(nodes, '', { kind: 'Node', apiVersion: 'v1', metadata: { name }, spec, status: {} });
  };
  for (const [i, cidr] of existing.entries()) await add(`n${i}`, cidr);
  const { podNetworks } = apiServerSettings(Settings.of('master', flags)).nodes;
  const events = new EventRecorder(cluster.registryOf, cluster.catalog, clock);
  t.after(await controllerOf(nodeIpamController(podNetworks), { ...cluster, events, clock }).start());
  const listOf = async (plural: string, ...path: string[]): Promise<readonly string[]> => {
    await clock.advance(6_000);
    const objects = registry.cache(cluster.definition('', plural)).list();
    return objects.map((one) => String(at(one.object(), ...path) ?? ''));
  };
  return {
    cluster,
    add,
    remove: (name: string) => registry.delete(nodes, '', name, {}),
    ranges: () => listOf('nodes', 'spec', 'podCIDRs'),
    reasons: () => listOf('events', 'reason'),
  };
}

describe('the Pod range of a node', () => {
  const network = { 'cluster-cidr': '10.244.0.0/22' };
  // biome-ignore format: one case a line
  const cases: readonly (readonly [string, Record<string, string>, others: readonly string[], string])[] = [
    ['is the first /24', network, [], '10.244.0.0/24'],
    ['has the mask size', { ...network, 'node-cidr-mask-size': '26' }, ['10.244.0.0/26'], '10.244.0.64/26'],
    ['avoids ranges of other sizes', network, ['10.244.0.0/23', '10.244.2.128/25'], '10.244.3.0/24'],
    ['ignores other networks', network, ['10.243.255.0/24', '10.244.4.0/24', '::/0'], '10.244.0.0/24'],
    ['is missing if another node has the whole network', network, ['10.0.0.0/8'], ''],
    ['avoids the Services', { 'cluster-cidr': '10.96.0.0/12' }, [], '10.97.0.0/24'],
    ['has both families in order', { 'cluster-cidr': 'fd00:1::/56,10.244.0.0/16' }, ['fd00:1::/64'], 'fd00:1:0:1::/64,10.244.0.0/24'],
  ];
  for (const [name, flags, others, expected] of cases)
    it(name, async (t) =>
      assert.deepEqual(await (await start(t, flags, ['', ...others])).ranges(), [expected, ...others]),
    );

  it('is reused last, and awaited while the network is full', async (t) => {
    const { add, remove, ranges, reasons } = await start(t, network, ['', '', '']);
    assert.deepEqual(await ranges(), ['10.244.0.0/24', '10.244.1.0/24', '10.244.2.0/24']);
    await remove('n0');
    for (const name of ['n3', 'n4', 'n5']) await add(name);
    assert.deepEqual((await ranges()).slice(2), ['10.244.3.0/24', '10.244.0.0/24', '']);
    assert.deepEqual(await reasons(), ['CIDRNotAvailable']);
    await remove('n1');
    assert.equal((await ranges()).at(-1), '10.244.1.0/24');
  });

  it('stays reserved after a write with an unknown outcome', async (t) => {
    const { cluster, add, ranges } = await start(t, { 'cluster-cidr': '10.244.0.0/24' }, []);
    t.mock.method(cluster.registry, 'update', () => Promise.reject(new Error('timeout')), { times: 1 });
    await add('n0');
    await add('n1');
    assert.deepEqual([await ranges(), cluster.errors.length], [['10.244.0.0/24', ''], 1]);
  });
});
