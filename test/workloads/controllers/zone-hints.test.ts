import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endpointSliceController } from '../../../workloads/controllers/network/endpoint-slices.ts';
import { type Body, node, pod, storageCluster } from '../storage/kit.ts';

test('topology-mode gives each zone endpoints in proportion to its CPUs, or no hints at all', async (t) => {
  const s = storageCluster(t, () => [endpointSliceController()]);
  const hints = (): string =>
    s
      .list('endpointSlice')
      .flatMap(({ endpoints }) => endpoints.map((one: Body) => one.hints?.forZones[0].name ?? '-'))
      .sort()
      .join('');
  const labels = { app: 'web' };
  for (const zone of 'ab') await s.create('node', zone, node({ 'topology.kubernetes.io/zone': zone }));
  await s.create('node', 'master', node({ 'node-role.kubernetes.io/control-plane': '' }));
  await s.create('service', 'web', {
    metadata: { annotations: { 'service.kubernetes.io/topology-mode': 'Auto' } },
    spec: {
      clusterIP: 'None',
      clusterIPs: ['None'],
      selector: labels,
      publishNotReadyAddresses: true,
      trafficDistribution: 'PreferSameZone',
    },
  });
  await s.lead();
  for (const [i, expected] of ['-', 'ab', '---', 'aabb'].entries()) {
    await s.create('pod', `p${i}`, { metadata: { labels }, ...pod([], { nodeName: 'a' }) });
    await s.change('pod', `p${i}/status`, ({ status }) => (status.podIPs = [{ ip: `10.0.0.${i + 1}` }]));
    assert.equal(hints(), expected);
  }
  await s.change('node', 'b/status', ({ status }) => (status.allocatable.cpu = '3'));
  assert.equal(hints(), 'abbb');
  await s.create('node', 'without-zone', node());
  assert.deepEqual([hints(), s.events.at(-1)], ['----', 'web TopologyAwareHintsDisabled']);
  await s.change('service', 'web', ({ metadata }) => delete metadata.annotations);
  assert.equal(hints(), 'aaaa');
});
