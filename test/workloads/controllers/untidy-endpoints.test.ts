import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { endpointSliceController } from '../../../workloads/controllers/network/endpoint-slices.ts';
import { endpointsController } from '../../../workloads/controllers/network/endpoints.ts';
import { type Body, node, pod, type Storage, storageCluster } from '../storage/kit.ts';

const labels = { app: 'web' };
const SERVICE = { spec: { clusterIP: 'None', clusterIPs: ['None'], selector: labels, ports: [{ port: 80 }] } };
const HOLD = ['example.com/hold'];

async function addPod(s: Storage, nodeName: string, ip: string): Promise<void> {
  await s.create('pod', ip, { metadata: { labels }, ...pod([], { nodeName }) });
  await s.change('pod', `${ip}/status`, ({ status }) => (status.podIPs = [{ ip }]));
}

async function serveOnePod(t: TestContext): Promise<Storage> {
  const s = storageCluster(t, () => [endpointSliceController()]);
  await s.create('node', 'a', node());
  await s.create('service', 'web', SERVICE);
  await addPod(s, 'a', '10.0.0.1');
  await s.lead();
  return s;
}

const addresses = (s: Storage): readonly string[] =>
  s
    .list('endpointSlice')
    .flatMap(({ metadata, endpoints }) => (metadata.deletionTimestamp ? [] : (endpoints ?? [])))
    .flatMap((one: Body) => one.addresses)
    .sort();

for (const owner of ['none', 'stale', 'current'] as const)
  test(`a restored EndpointSlice loses its addresses; owner: ${owner}`, async (t) => {
    const s = await serveOnePod(t);
    const [{ metadata, addressType, ports }] = s.list('endpointSlice');
    const current = metadata.ownerReferences;
    const ownerReferences = { none: [], stale: [{ ...current[0], uid: 'old' }], current }[owner];
    const endpoints = [{ addresses: ['10.0.0.9'] }];
    await s.create('endpointSlice', 'old', {
      metadata: { labels: metadata.labels, ownerReferences },
      addressType,
      ports,
      endpoints,
    });
    assert.deepEqual(addresses(s), ['10.0.0.1']);
  });

test('the Pods of a missing Node are no endpoints, unless the Service publishes unready ones', async (t) => {
  const s = await serveOnePod(t);
  await addPod(s, 'b', '10.0.0.2');
  assert.deepEqual(addresses(s), ['10.0.0.1']);
  await s.remove('node', 'a');
  await s.create('node', 'b', node());
  assert.deepEqual(addresses(s), ['10.0.0.2']);
  await s.change('service', 'web', ({ spec }) => (spec.publishNotReadyAddresses = true));
  assert.deepEqual(addresses(s), ['10.0.0.1', '10.0.0.2']);
});

test('a deleted EndpointSlice is replaced while a finalizer holds it', async (t) => {
  const s = await serveOnePod(t);
  const { name } = s.list('endpointSlice')[0].metadata;
  await s.change('endpointSlice', name, ({ metadata }) => (metadata.finalizers = HOLD));
  await s.remove('endpointSlice', name);
  assert.deepEqual(addresses(s), ['10.0.0.1']);
});

test('the slices of a deleted Service stay current while a finalizer holds it', async (t) => {
  const s = await serveOnePod(t);
  await s.change('service', 'web', ({ metadata }) => (metadata.finalizers = HOLD));
  await s.remove('service', 'web');
  await s.remove('pod', '10.0.0.1');
  await addPod(s, 'a', '10.0.0.2');
  assert.deepEqual(addresses(s), ['10.0.0.2']);
});

test("Endpoints without a Service stay until the controller starts, and a user's stay even then", async (t) => {
  const s = storageCluster(t, () => [endpointsController()]);
  const names = (): string =>
    s
      .list('endpoints')
      .map(({ metadata }) => metadata.name)
      .join();
  await s.lead();
  await s.create('endpoints', 'manual', {});
  await s.create('endpoints', 'web', {
    metadata: { labels: { 'endpoints.kubernetes.io/managed-by': 'endpoint-controller' } },
  });
  await s.change('endpoints', 'web', ({ metadata }) => (metadata.annotations = { restored: 'yes' }));
  assert.equal(names(), 'manual,web');
  await s.lead();
  assert.equal(names(), 'manual');
});
