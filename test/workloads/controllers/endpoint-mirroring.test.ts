import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { repackSubsets } from '../../../workloads/controllers/network/repack-subsets.ts';
import type { Answer } from '../../apiserver/kit/server.ts';
import { Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const SERVICES = '/api/v1/namespaces/default/services';
const ENDPOINTS = '/api/v1/namespaces/default/endpoints';
const slicesOf = (name: string): string =>
  `/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector=kubernetes.io%2Fservice-name%3D${name}`;
const hasSlices =
  (count: number) =>
  ({ items }: Body): boolean =>
    items.length === count;

describe('Endpoints that users write', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(0);
  });
  after(() => cluster.close());

  const PORTS = [{ name: 'sql', port: 5432, protocol: 'TCP' }];
  const write = async (name: string, endpoints: object): Promise<Body> => {
    await cluster.create(SERVICES, { metadata: { name }, spec: { ports: [{ name: 'sql', port: 5432 }] } });
    return cluster.create(ENDPOINTS, { metadata: { name }, ...endpoints });
  };

  it('are mirrored to one EndpointSlice for each family of addresses, which follows them', async () => {
    const { metadata } = await write('db', {
      metadata: {
        name: 'db',
        labels: { team: 'data' },
        annotations: { note: 'ours', 'kubectl.kubernetes.io/last-applied-configuration': '{}' },
      },
      subsets: [
        { addresses: [{ ip: '10.1.2.3', hostname: 'one' }, { ip: 'fd00::1' }], ports: PORTS },
        { notReadyAddresses: [{ ip: '10.1.2.4', nodeName: 'far' }], ports: PORTS },
      ],
    });
    const { items } = await cluster.until(slicesOf('db'), hasSlices(2), 'two slices');
    const [four, six] = ['IPv4', 'IPv6'].map((type) => items.find((one: Body) => one.addressType === type));
    assert.match(four.metadata.name, /^db-\w{5}$/);
    assert.deepEqual(four.metadata.labels, {
      team: 'data',
      'endpointslice.kubernetes.io/managed-by': 'endpointslicemirroring-controller.k8s.io',
      'kubernetes.io/service-name': 'db',
    });
    assert.deepEqual(four.metadata.annotations, { note: 'ours' });
    const owner = { apiVersion: 'v1', kind: 'Endpoints', name: 'db', uid: metadata.uid };
    assert.deepEqual(four.metadata.ownerReferences, [{ ...owner, controller: true, blockOwnerDeletion: true }]);
    assert.deepEqual(four.ports, PORTS);
    assert.deepEqual(four.endpoints, [
      { addresses: ['10.1.2.3'], conditions: { ready: true }, hostname: 'one' },
      { addresses: ['10.1.2.4'], conditions: { ready: false }, nodeName: 'far' },
    ]);
    assert.deepEqual(six.endpoints, [{ addresses: ['fd00::1'], conditions: { ready: true } }]);

    const subsets = [{ addresses: [{ ip: '10.1.2.5' }], ports: [{ name: 'sql', port: 5433 }] }];
    await cluster.patch(`${ENDPOINTS}/db`, { subsets, metadata: { labels: { team: null } } });
    const isMoved = (body: Body): boolean => body.items.length === 1 && body.items[0].ports[0].port === 5433;
    const moved = await cluster.until(slicesOf('db'), isMoved, 'the change arrives');
    assert.equal(moved.items[0].metadata.name, four.metadata.name, 'the slice is the same one');
    assert.equal(moved.items[0].metadata.labels.team, undefined);
    assert.deepEqual(moved.items[0].endpoints[0].addresses, ['10.1.2.5']);
  });

  const subsets = [{ addresses: [{ ip: '10.1.2.3' }], ports: PORTS }];
  const ends: readonly (readonly [what: string, name: string, end: (name: string) => Promise<unknown>])[] = [
    ['the Endpoints go', 'gone', (name) => cluster.remove(`${ENDPOINTS}/${name}`)],
    [
      'the Endpoints ask for it',
      'skipped',
      (name) =>
        cluster.patch(`${ENDPOINTS}/${name}`, {
          metadata: { labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' } },
        }),
    ],
    ['the Service goes', 'alone', (name) => cluster.remove(`${SERVICES}/${name}`)],
  ];
  for (const [what, name, end] of ends)
    it(`are no longer mirrored when ${what}`, async () => {
      await write(name, { subsets });
      await cluster.until(slicesOf(name), hasSlices(1), 'a slice');
      await end(name);
      await cluster.until(slicesOf(name), hasSlices(0), 'no slice');
    });

  it('are no longer mirrored when the Service gets a selector', async () => {
    await write('chosen', { subsets });
    await cluster.until(slicesOf('chosen'), hasSlices(1), 'a slice');
    await cluster.patch(`${SERVICES}/chosen`, { spec: { selector: { app: 'chosen' } } });
    const isOther = ({ items }: Body): boolean =>
      items.length === 1 &&
      items[0].metadata.labels['endpointslice.kubernetes.io/managed-by'] === 'endpointslice-controller.k8s.io';
    await cluster.until(slicesOf('chosen'), isOther, 'only the slice of the selector');
  });

  it('are mirrored up to a thousand addresses, and an event reports how many are missing', async () => {
    const addresses = Array.from({ length: 1_002 }, (_, i) => ({ ip: `10.2.${i >> 8}.${i & 255}` }));
    await write('crowd', { subsets: [{ addresses, ports: PORTS }] });
    const { items } = await cluster.until(slicesOf('crowd'), hasSlices(1), 'a slice');
    assert.equal(items[0].endpoints.length, 1_000);
    const text =
      'A max of 1000 addresses can be mirrored to EndpointSlices per Endpoints subset. 2 addresses were skipped';
    const isTold = ({ items: events }: Body): boolean =>
      events.some(
        ({ involvedObject, reason, message }: Body) =>
          involvedObject.name === 'crowd' && reason === 'TooManyAddressesToMirror' && message === text,
      );
    await cluster.until('/api/v1/namespaces/default/events', isTold, 'the event');
  });
});

it('subsets are grouped by their ports', () => {
  const [one, two] = [{ ip: '10.0.0.1' }, { ip: '10.0.0.2' }];
  const [http, admin] = [{ port: 80 }, { port: 81 }];
  const packed = (subsets: Parameters<typeof repackSubsets>[0]): readonly string[] =>
    repackSubsets(subsets).map(
      ({ ports, addresses }) =>
        `${ports.map(({ port }) => port)}: ${addresses.map(({ address, isReady }) => `${address.ip}${isReady ? '' : '!'}`)}`,
    );
  assert.deepEqual(
    packed([
      { addresses: [one], ports: [http] },
      { addresses: [one], ports: [admin] },
    ]),
    ['80,81: 10.0.0.1'],
  );
  assert.deepEqual(
    packed([
      { addresses: [one, two], ports: [http] },
      { addresses: [one], ports: [admin] },
    ]),
    ['80: 10.0.0.1,10.0.0.2', '81: 10.0.0.1'],
  );
  assert.deepEqual(
    packed([
      { addresses: [one, two], ports: [http] },
      { notReadyAddresses: [one], ports: [http] },
    ]),
    ['80: 10.0.0.2,10.0.0.1!'],
  );
  assert.deepEqual(packed([{ addresses: [one] }]), [': 10.0.0.1']);
});
