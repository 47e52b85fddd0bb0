import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { StoreError } from '../../base/store-error.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { type Body, PastCluster } from './kit.ts';
import { apps, CRDS, changed, core, ownedBy, RBAC } from './requests.ts';
import { crd } from './shop.ts';

let cluster: PastCluster;
before(async () => {
  cluster = await PastCluster.start();
  await cluster.ok('POST', CRDS, crd('orders', 'Order'));
  await cluster.until('/apis/acme.io/v1/orders');
});
after(() => cluster?.close());

describe('undelete of an application', () => {
  const shop = { resource: 'namespaces', name: 'shop' };
  const web = { group: 'apps', resource: 'deployments', namespace: 'shop', name: 'web' };
  let original: Body;
  const removeShop = async (): Promise<void> => {
    await cluster.remove('/api/v1/namespaces/shop');
    await cluster.until('/api/v1/persistentvolumes', ({ items }) => items.length === 0);
  };

  it('brings a namespace back identical, with working tokens, and records it', async () => {
    await cluster.openShop('shop');
    original = await cluster.settled('shop');
    const { token } = (await cluster.ok('POST', `${core('shop', 'serviceaccounts')}/clerk/token`, { spec: {} })).status;
    await removeShop();
    const plan = await cluster.undelete({ ...shop, dryRun: 'All' });
    assert.equal((await cluster.send('GET', '/api/v1/namespaces/shop')).code, 404);
    assert.deepEqual(await cluster.undelete(shop), plan);
    assert.equal(plan.filter((line) => line.includes(' restored')).length, Object.keys(original).length);
    assert.deepEqual(await cluster.settled('shop'), original);
    const review = await cluster.ok('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { spec: { token } });
    assert.equal(review.status.authenticated, true);
    const { verb, object, annotations } = cluster.audited.at(-1) ?? {};
    assert.deepEqual([verb, object?.resource, object?.name], ['undelete', 'namespaces', 'shop']);
    assert.match(annotations?.['undelete.keelson/restored'] ?? '', /deployments\.apps\/shop\/web/);
  });

  it('shows changes of the status only on request', async () => {
    const count = async (more = {}) => (await cluster.ask('history', { ...web, ...more })).body.versions.length;
    assert.equal(await count(), 4, 'created, given a revision, deleted and undeleted');
    assert.ok((await count({ status: 'true' })) > 4);
  });

  it('continues after an interruption at every transaction, and after lost responses', async () => {
    await removeShop();
    let attempts = 0;
    for (let code = 0; code !== 200 && attempts < 20; attempts++) {
      let isFirst = true;
      cluster.onWrite = async (send) => {
        if (!isFirst) throw new StoreError('NO_SPACE');
        const response = await send();
        isFirst = !response.succeeded;
        if (attempts % 2 === 1) throw new StoreError('TIMEOUT');
        return response;
      };
      ({ code } = await cluster.ask('undelete', shop));
    }
    cluster.onWrite = undefined;
    assert.ok(attempts > 5 && attempts < 20, `${attempts} attempts`);
    assert.deepEqual(await cluster.settled('shop'), original);
  });

  it('brings back a Deployment that was deleted in the foreground', async () => {
    await cluster.remove(`${apps('shop', 'deployments')}/web`, { propagationPolicy: 'Foreground' });
    assert.equal((await cluster.undelete(web)).length, 5);
    const workloads = (all: Body) => Object.entries(all).filter(([name]) => !name.startsWith('endpoint'));
    assert.deepEqual(workloads(await cluster.settled('shop')), workloads(original));
  });

  it("protects restored dependents from kube-controller-manager's memory of deleted owners", async () => {
    const [{ metadata }] = (await cluster.ok('GET', apps('shop', 'replicasets'))).items;
    const headers = {
      'user-agent': 'kube-controller-manager/v1.34.0 (linux/amd64) kubernetes/0/generic-garbage-collector',
    };
    const answer = await cluster.send('DELETE', `${apps('shop', 'replicasets')}/${metadata.name}`, undefined, headers);
    assert.match(answer.body.message, /its owner Deployment "web" exists/);
  });

  it('does not bring back what was deleted after an undelete, unless a time is named', async () => {
    const at = await cluster.revision();
    await cluster.remove(`/apis/${RBAC}/v1/namespaces/shop/rolebindings/clerk`);
    const pod = Object.keys(original).find((name) => name.startsWith('pods/web-')) ?? '';
    await cluster.remove(`/api/v1/namespaces/shop/${pod}`);
    assert.ok(changed(await cluster.undelete(shop)).every((line) => line.endsWith('deleted after the undelete')));
    const lines = changed(await cluster.undelete({ ...shop, at }));
    assert.match(
      lines.join('\n'),
      /^pods\/web-\S+ skipped: its owner ReplicaSet .* manages it\nrolebindings\/clerk restored$/,
    );
  });

  it('keeps an address and a port where they are free, and reports the others', async () => {
    const services = core('shop', 'services');
    const ports = [80, 81].map((port) => ({ name: `p${port}`, port, nodePort: 30_000 + port }));
    const { spec } = await cluster.ok('POST', services, {
      metadata: { name: 'two' },
      spec: { type: 'NodePort', ports },
    });
    await cluster.remove(`${services}/two`);
    const rival = { type: 'NodePort', clusterIP: spec.clusterIP, ports: ports.slice(0, 1) };
    await cluster.ok('POST', services, { metadata: { name: 'rival' }, spec: rival });
    const [line] = await cluster.undelete({ resource: 'services', namespace: 'shop', name: 'two' });
    const now = (await cluster.ok('GET', `${services}/two`)).spec;
    const changes = `cluster IP ${spec.clusterIP} is not available, so it has ${now.clusterIP}: node port 30080 is not available, so it has ${now.ports[0].nodePort}`;
    assert.equal(line, `services/two restored: ${changes}`);
    const again = { metadata: { name: 'third' }, spec: { type: 'NodePort', ports: ports.slice(1) } };
    assert.match(
      (await cluster.send('POST', services, again)).body.message,
      /30081: provided port is already allocated/,
    );
  });

  it('advises the claim if a volume would be reclaimed without it', async () => {
    const volume = { resource: 'persistentvolumes', name: original.volume.metadata.name };
    await removeShop();
    await cluster.rejects(409, /to keep its disk, undelete its claim shop\/data-db-0 instead/, 'undelete', volume);
    await cluster.undelete(shop);
    await cluster.settled('shop');
  });

  it('binds a retained volume again', async () => {
    const volume = `/api/v1/persistentvolumes/${original.volume.metadata.name}`;
    await cluster.ok('PATCH', volume, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
    await cluster.remove(`${apps('shop', 'statefulsets')}/db`);
    await cluster.remove(`${core('shop', 'persistentvolumeclaims')}/data-db-0`);
    await cluster.until(volume, ({ status }) => status.phase === 'Released');
    await cluster.undelete({ resource: 'persistentvolumeclaims', namespace: 'shop', name: 'data-db-0' });
    await cluster.until(volume, ({ status }) => status.phase === 'Bound');
  });
});

describe('undelete of single objects', () => {
  const maps = core('default', 'configmaps');
  const map = (name: string) => ({ resource: 'configmaps', namespace: 'default', name });

  it('never replaces an object', async () => {
    const owner = await cluster.ok('POST', maps, { metadata: { name: 'owner' } });
    await cluster.ok('POST', maps, { metadata: { name: 'part', ownerReferences: ownedBy(owner) }, data: { v: 'old' } });
    await cluster.remove(`${maps}/owner`);
    await cluster.until(`${maps}/part`, (body) => body === undefined);
    await cluster.rejects(409, /its owner ConfigMap "owner" is deleted/, 'undelete', map('part'));
    const taken = await cluster.ok('POST', maps, { metadata: { name: 'part' }, data: { v: 'new' } });
    assert.equal((await cluster.ask('undelete', map('owner'))).body.blocked, true);
    assert.equal((await cluster.send('GET', `${maps}/owner`)).code, 404);
    assert.deepEqual(await cluster.undelete({ ...map('owner'), skipExisting: 'true' }), [
      'configmaps/owner restored',
      'configmaps/part conflict: another object has this name now',
    ]);
    assert.deepEqual(await cluster.ok('GET', `${maps}/part`), taken);
  });

  it('keeps an object that takes the name while it writes', async () => {
    await cluster.remove(`${maps}/part`);
    cluster.onWrite = async (send) => {
      cluster.onWrite = undefined;
      await cluster.ok('POST', maps, { metadata: { name: 'part' }, data: { v: 'racer' } });
      return send();
    };
    assert.deepEqual(await cluster.undelete(map('part')), [
      'configmaps/part conflict: another object has this name now',
    ]);
    assert.equal((await cluster.ok('GET', `${maps}/part`)).data.v, 'racer');
  });

  it('brings back a CRD with its objects and their dependents, in several transactions', async () => {
    await cluster.ok('POST', CRDS, crd('fleets', 'Fleet', 'Cluster'));
    await cluster.until('/apis/acme.io/v1/fleets');
    const body = { apiVersion: 'acme.io/v1', kind: 'Fleet', metadata: { name: 'one' } };
    const fleet = await cluster.ok('POST', '/apis/acme.io/v1/fleets', body);
    await cluster.namespace('fleet');
    const ships = `/apis/acme.io/v1/namespaces/fleet/orders`;
    for (let i = 0; i < 130; i++)
      await cluster.ok('POST', ships, {
        ...body,
        kind: 'Order',
        metadata: { name: `o${i}`, ownerReferences: ownedBy(fleet) },
      });
    const metadataOf = ({ items }: Body) => items.map(({ metadata }: Body) => ({ ...metadata, resourceVersion: '' }));
    const original = metadataOf(await cluster.ok('GET', ships));
    await cluster.remove(`${CRDS}/fleets.acme.io`);
    await cluster.until(ships, ({ items }) => items.length === 0);
    await cluster.rejects(409, /its CustomResourceDefinition "fleets.acme.io" is deleted/, 'undelete', {
      group: 'acme.io',
      resource: 'fleets',
      name: 'one',
    });
    await cluster.undelete({
      group: 'apiextensions.k8s.io',
      resource: 'customresourcedefinitions',
      name: 'fleets.acme.io',
    });
    assert.equal((await cluster.until('/apis/acme.io/v1/fleets/one')).metadata.uid, fleet.metadata.uid);
    assert.deepEqual(metadataOf(await cluster.ok('GET', ships)), original);
  });

  it('counts an owner without a CRD as deleted, also behind another owner', async () => {
    const maps = core('fleet', 'configmaps');
    const map = (name: string) => ({ resource: 'configmaps', namespace: 'fleet', name });
    const owner = (group: string) => [{ apiVersion: `${group}/v1`, kind: 'Database', name: 'orders', uid: 'gone' }];
    const create = (name: string, ownerReferences: object) =>
      cluster.ok('POST', maps, { metadata: { name, ownerReferences } });
    await cluster.ok('POST', '/apis/apiregistration.k8s.io/v1/apiservices', {
      metadata: { name: 'v1.aggregated.io' },
      spec: {
        group: 'aggregated.io',
        version: 'v1',
        groupPriorityMinimum: 1,
        versionPriority: 1,
        service: { namespace: 'fleet', name: 'none' },
      },
    });
    await create('direct', owner('forgotten.io'));
    await create('indirect', ownedBy(await create('between', owner('forgotten.io'))));
    await create('served', owner('aggregated.io'));
    for (const name of ['direct', 'indirect', 'served']) await cluster.remove(`${maps}/${name}`);
    await cluster.rejects(409, /its owner Database "orders" is deleted, and so is its CRD/, 'undelete', map('direct'));
    await cluster.rejects(409, /its owner ConfigMap "between" will be deleted/, 'undelete', map('indirect'));
    assert.deepEqual(await cluster.undelete(map('served')), ['configmaps/served restored']);
    await cluster.remove('/apis/apiregistration.k8s.io/v1/apiservices/v1.aggregated.io');
  });

  it('warns of a volume whose claim is skipped', async () => {
    const ownerReferences = [{ apiVersion: 'forgotten.io/v1', kind: 'Database', name: 'orders', uid: 'gone' }];
    const claims = core('hold', 'persistentvolumeclaims');
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await cluster.ok('POST', '/api/v1/namespaces', { metadata: { name: 'hold' } });
    await cluster.ok('POST', claims, { metadata: { name: 'data', ownerReferences }, spec });
    const bound = await cluster.until(`${claims}/data`, ({ status }) => status.phase === 'Bound');
    await cluster.remove('/api/v1/namespaces/hold');
    await cluster.until('/api/v1/persistentvolumes', (list) =>
      list.items.every(({ metadata }: Body) => metadata.name !== bound.spec.volumeName),
    );
    const lines = await cluster.undelete({ resource: 'namespaces', name: 'hold' });
    assert.match(lines.join('\n'), /skipped: its claim hold\/data does not return; to keep its disk/);
  });

  it('does not write an object that its present CRD could not read', async () => {
    const fleets = crd('fleets', 'Fleet', 'Cluster');
    await cluster.remove(`${CRDS}/fleets.acme.io`);
    await cluster.ok('POST', CRDS, JSON.stringify(fleets).replace('"name":"v1"', '"name":"v2"'));
    await cluster.until('/apis/acme.io/v2/fleets');
    await cluster.rejects(409, /no longer defines acme.io\/v1 Fleet/, 'undelete', {
      group: 'acme.io',
      resource: 'fleets',
      name: 'one',
    });
  });

  it('brings back objects that own each other', async () => {
    const first = await cluster.ok('POST', maps, { metadata: { name: 'hen' } });
    const second = await cluster.ok('POST', maps, { metadata: { name: 'egg', ownerReferences: ownedBy(first) } });
    await cluster.ok('PATCH', `${maps}/hen`, { metadata: { ownerReferences: ownedBy(second) } });
    await cluster.remove(`${maps}/hen`);
    await cluster.until(`${maps}/egg`, (body) => body === undefined);
    await cluster.undelete(map('hen'));
    const { annotations, ownerReferences } = (await cluster.ok('GET', `${maps}/hen`)).metadata;
    assert.deepEqual([annotations, ownerReferences], [undefined, ownedBy(second)]);
  });

  it('rejects bad requests', async () => {
    await cluster.ok('POST', maps, { metadata: { name: 'held', finalizers: ['acme.io/hold'] } });
    await cluster.ok('DELETE', `${maps}/held`);
    await cluster.rejects(409, /still being deleted/, 'undelete', map('held'));
    await cluster.rejects(409, /exists and was not deleted recently/, 'undelete', map('kube-root-ca.crt'));
    await cluster.rejects(404, /"never" not found; the history is complete/, 'undelete', map('never'));
    await cluster.rejects(404, /did not exist at that time/, 'undelete', { ...map('hen'), at: '2' });
    await cluster.rejects(400, /in the future/, 'undelete', { ...map('hen'), at: '2999-01-01T00:00:00Z' });
    await cluster.rejects(400, /must be a revision or a time/, 'undelete', { ...map('hen'), at: 'noon' });
    await cluster.rejects(400, /dryRun must be All/, 'undelete', { ...map('hen'), dryRun: 'true' });
    await cluster.rejects(400, /may not be/, 'history', { ...map('default/hen'), namespace: '' });
    await cluster.rejects(400, /name a namespace/, 'history', { ...map('hen'), namespace: '' });
    await cluster.rejects(404, /resource type "nothings.acme.io" not found/, 'history', {
      ...map('x'),
      group: 'acme.io',
      resource: 'nothings',
    });
    assert.equal((await cluster.send('GET', '/keelson/v1/undelete?resource=namespaces&name=shop')).code, 405);
  });
});

it('undelete notes a value that only a later release supports', async () => {
  const key = '/registry/statefulsets/default/later';
  const labels = { app: 'later' };
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace: 'default', name: 'later', uid: 'later' },
    spec: {
      replicas: 0,
      updateStrategy: { type: 'Recreate' },
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } },
    },
  };
  await cluster.kv.put({ ...EMPTY_PUT_REQUEST, key, value: Buffer.from(JSON.stringify(set)) });
  await cluster.kv.deleteRange({ key, rangeEnd: '', prevKv: false });
  const plan = await cluster.undelete({
    group: 'apps',
    resource: 'statefulsets',
    namespace: 'default',
    name: 'later',
    dryRun: 'All',
  });
  assert.match(
    plan.join(),
    /later restored: it may not work: its spec.updateStrategy needs another Kubernetes release/,
  );
});
