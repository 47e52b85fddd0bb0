import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { StoreError } from '../../base/store-error.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { eventually } from '../kit/wait.ts';
import { type Body, PastCluster } from './kit.ts';
import { crd, deployment } from './shop.ts';

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const RBAC = 'rbac.authorization.k8s.io';
const core = (namespace: string, plural: string): string => `/api/v1/namespaces/${namespace}/${plural}`;
const apps = (namespace: string, plural: string): string => `/apis/apps/v1/namespaces/${namespace}/${plural}`;
const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }: Body) => [{ apiVersion, kind, name, uid }];
const names = ({ objects }: Body): readonly string[] =>
  objects.map(({ resource, name }: Body) => `${resource}/${name}`);
const changed = (lines: readonly string[]) => lines.filter((line) => !line.endsWith(' exists')).toSorted();

let cluster: PastCluster;
before(async () => {
  cluster = await PastCluster.start();
  await cluster.ok('POST', CRDS, crd('orders', 'Order'));
  await cluster.until('/apis/acme.io/v1/orders');
});
after(() => cluster?.close());

async function rejects(code: number, message: RegExp, ...request: Parameters<PastCluster['ask']>): Promise<void> {
  const answer = await cluster.ask(...request);
  assert.equal(answer.code, code, JSON.stringify(answer.body));
  assert.match(answer.body.message, message);
}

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
    await rejects(409, /to keep its disk, undelete its claim shop\/data-db-0 instead/, 'undelete', volume);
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
    await rejects(409, /its owner ConfigMap "owner" is deleted/, 'undelete', map('part'));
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
    await rejects(409, /its CustomResourceDefinition "fleets.acme.io" is deleted/, 'undelete', {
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
    await rejects(409, /its owner Database "orders" is deleted, and so is its CRD/, 'undelete', map('direct'));
    await rejects(409, /its owner ConfigMap "between" will be deleted/, 'undelete', map('indirect'));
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
    await rejects(409, /no longer defines acme.io\/v1 Fleet/, 'undelete', {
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
    await rejects(409, /still being deleted/, 'undelete', map('held'));
    await rejects(409, /exists and was not deleted recently/, 'undelete', map('kube-root-ca.crt'));
    await rejects(404, /"never" not found; the history is complete/, 'undelete', map('never'));
    await rejects(404, /did not exist at that time/, 'undelete', { ...map('hen'), at: '2' });
    await rejects(400, /in the future/, 'undelete', { ...map('hen'), at: '2999-01-01T00:00:00Z' });
    await rejects(400, /must be a revision or a time/, 'undelete', { ...map('hen'), at: 'noon' });
    await rejects(400, /dryRun must be All/, 'undelete', { ...map('hen'), dryRun: 'true' });
    await rejects(400, /may not be/, 'history', { ...map('default/hen'), namespace: '' });
    await rejects(400, /name a namespace/, 'history', { ...map('hen'), namespace: '' });
    await rejects(404, /resource type "nothings.acme.io" not found/, 'history', {
      ...map('x'),
      group: 'acme.io',
      resource: 'nothings',
    });
    assert.equal((await cluster.send('GET', '/keelson/v1/undelete?resource=namespaces&name=shop')).code, 405);
  });
});

describe('undelete after the cluster has moved on', () => {
  const named = (resource: string, name: string) => ({ resource, namespace: 'later', name });
  const later = { resource: 'namespaces', name: 'later' };
  const containers = [{ name: 'main', image: 'x' }];
  before(() => cluster.namespace('later'));

  it('restores on a repeat what it has skipped, but not what was deleted since', async () => {
    const bins = '/apis/acme.io/v1/namespaces/later/bins';
    await cluster.ok('POST', CRDS, crd('bins', 'Bin'));
    await cluster.until(bins);
    await cluster.ok('POST', bins, { apiVersion: 'acme.io/v1', kind: 'Bin', metadata: { name: 'one' } });
    await cluster.ok('POST', core('later', 'configmaps'), { metadata: { name: 'spare' } });
    await cluster.remove('/api/v1/namespaces/later');
    await cluster.remove(`${CRDS}/bins.acme.io`);
    assert.match((await cluster.undelete(later)).join('\n'), /^bins\/one skipped: its CustomResourceDefinition/m);
    await cluster.remove(`${core('later', 'configmaps')}/spare`);
    await cluster.ok('POST', CRDS, crd('bins', 'Bin'));
    await cluster.until(bins);
    assert.deepEqual(changed(await cluster.undelete(later)), [
      'bins/one restored',
      'configmaps/spare skipped: it was deleted after the undelete',
    ]);
  });

  it("gives neither a Pod nor an endpoint another Pod's address", async () => {
    const ip = '10.244.0.7';
    const run = async (name: string): Promise<Body> => {
      // No scheduler has this name, so no node changes the status.
      await cluster.ok('POST', core('later', 'pods'), {
        metadata: { name },
        spec: { containers, schedulerName: 'no' },
      });
      const status = { phase: 'Running', podIP: ip, conditions: [{ type: 'Ready', status: 'True' }] };
      return cluster.ok('PATCH', `${core('later', 'pods')}/${name}/status`, { status });
    };
    const targetRef = { kind: 'Pod', name: 'old', uid: (await run('old')).metadata.uid };
    const [metadata, ports] = [{ name: 'door' }, [{ port: 80 }]];
    await cluster.ok('POST', core('later', 'services'), { metadata, spec: { ports } });
    const addresses = [{ ip, targetRef }, { ip: '10.244.0.8' }];
    await cluster.ok('POST', core('later', 'endpoints'), { metadata, subsets: [{ addresses, ports }] });
    await cluster.remove(`${core('later', 'services')}/door`);
    await cluster.until(`${core('later', 'endpoints')}/door`, (body) => body === undefined);
    await cluster.remove(`${core('later', 'pods')}/old`);
    await run('new');
    assert.match((await cluster.undelete(named('pods', 'old'))).join(), /another Pod has its address 10.244.0.7/);
    const { status } = await cluster.ok('GET', `${core('later', 'pods')}/old`);
    assert.deepEqual([status.podIP, status.podIPs, status.conditions[0].status], [undefined, undefined, 'False']);
    await cluster.undelete(named('services', 'door'));
    const { subsets } = await cluster.ok('GET', `${core('later', 'endpoints')}/door`);
    assert.deepEqual(subsets[0].addresses, [{ ip: '10.244.0.8' }]);
  });

  it('brings back a ServiceAccount with its token Secrets, for a user who may undelete those', async () => {
    const [account, secret] = [`${core('later', 'serviceaccounts')}/bot`, `${core('later', 'secrets')}/bot`];
    await cluster.ok('POST', core('later', 'serviceaccounts'), { metadata: { name: 'bot' } });
    await cluster.ok('POST', core('later', 'secrets'), {
      metadata: { name: 'bot', annotations: { 'kubernetes.io/service-account.name': 'bot' } },
      type: 'kubernetes.io/service-account-token',
    });
    const token = atob((await cluster.until(secret, (body) => body?.data?.token)).data.token);
    await cluster.remove(account);
    await cluster.until(secret, (body) => body === undefined);
    await rejects(409, /its ServiceAccount "bot" is deleted/, 'undelete', named('secrets', 'bot'));
    await cluster.grant('keeper', 'later', ['create', 'undelete'], ['serviceaccounts']);
    const bot = named('serviceaccounts', 'bot');
    assert.deepEqual(await cluster.undelete({ ...bot, dryRun: 'All' }, 'keeper'), ['serviceaccounts/bot restored']);
    assert.deepEqual(await cluster.undelete(bot), ['serviceaccounts/bot restored', 'secrets/bot restored']);
    const review = () => cluster.ok('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { spec: { token } });
    await eventually('the token works', async () => (await review()).status.authenticated || undefined, {
      timeoutMs: 30_000,
    });
  });

  it('revives a token that was deleted on its own only on request', async () => {
    const since = await cluster.revision();
    await cluster.remove(`${core('later', 'secrets')}/bot`);
    const selection = { namespace: 'later', since };
    assert.match(JSON.stringify((await cluster.ask('undelete', selection)).body), /skipped.*--allow-tokens/);
    assert.match(
      JSON.stringify((await cluster.ask('revert', { namespace: 'later', to: since })).body),
      /--allow-tokens/,
    );
    assert.deepEqual(await cluster.undelete({ ...named('secrets', 'bot'), dryRun: 'All' }), ['secrets/bot restored']);
    assert.deepEqual(await cluster.undelete({ ...selection, allow: 'tokens' }), ['secrets/bot restored']);
  });

  it('advises to retain the volume of a terminating claim, which saves it', async () => {
    const claim = `${core('later', 'persistentvolumeclaims')}/data`;
    const since = await cluster.revision();
    await cluster.ok('POST', core('later', 'persistentvolumeclaims'), {
      metadata: { name: 'data', finalizers: ['acme.io/hold'] },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    });
    await cluster.until(claim, ({ status }) => status.phase === 'Bound');
    await cluster.ok('DELETE', claim);
    const data = named('persistentvolumeclaims', 'data');
    const { message } = (await cluster.ask('undelete', data)).body;
    const [, name, patch = ''] = /kubectl patch pv (\S+) -p '(.*?)'/.exec(message) ?? [];
    const { blocked, notes } = (await cluster.ask('undelete', { namespace: 'later', since })).body;
    assert.ok(blocked && notes.some((note: string) => note.includes(`patch pv ${name}`)));
    await cluster.ok('PATCH', `/api/v1/persistentvolumes/${name}`, JSON.parse(patch));
    await cluster.ok('PATCH', claim, { metadata: { finalizers: null } });
    await cluster.until(`/api/v1/persistentvolumes/${name}`, ({ status }) => status.phase === 'Released');
    assert.deepEqual(await cluster.undelete(data), [
      'persistentvolumeclaims/data restored',
      `persistentvolumes/${name} exists`,
    ]);
  });

  it('advises a revision for a reused namespace name, which brings back the earlier namespace', async () => {
    const twice = { resource: 'namespaces', name: 'twice' };
    await cluster.namespace('twice');
    await cluster.ok('POST', core('twice', 'secrets'), { metadata: { name: 'first' } });
    await cluster.remove('/api/v1/namespaces/twice');
    await cluster.namespace('twice');
    const { notes } = (await cluster.ask('undelete', twice)).body;
    const [, at = ''] = /deleting it destroys .* keelson undelete namespaces\/twice --at (\d+)$/.exec(notes[0]) ?? [];
    const selected = await cluster.undelete({ namespace: 'twice', since: at, skipExisting: 'true' });
    assert.match(selected.join('\n'), /^secrets\/first skipped: .* another one has that name now$/m);
    await cluster.remove('/api/v1/namespaces/twice');
    assert.ok((await cluster.undelete({ ...twice, at })).includes('secrets/first restored'));
  });
});

describe('undelete of a selection', () => {
  const maps = core('pick', 'configmaps');
  const roles = `/apis/${RBAC}/v1/clusterroles`;
  const plan = async (parameters: Record<string, string>, user?: string) =>
    changed(await cluster.undelete({ ...parameters, dryRun: 'All' }, user)).map((line) => line.split(' ')[0]);
  const createAndRemove = async (path: string, object: Body): Promise<void> =>
    cluster.remove(`${path}/${(await cluster.ok('POST', path, object)).metadata.name}`);
  let since: string;
  before(async () => {
    await cluster.namespace('pick');
    since = await cluster.revision();
  });

  it('selects by label and by time, in a namespace or everywhere, and records it', async () => {
    const labels = { set: 'a' };
    await createAndRemove(maps, { metadata: { name: 'early', labels } });
    const middle = await cluster.revision();
    await createAndRemove(maps, { metadata: { name: 'plain' } });
    await createAndRemove(roles, { metadata: { name: 'wide', labels } });
    assert.deepEqual(await plan({ labelSelector: 'set=a' }), ['clusterroles/wide', 'configmaps/early']);
    assert.deepEqual(await plan({ labelSelector: 'set=a', namespace: 'pick' }), ['configmaps/early']);
    assert.deepEqual(await plan({ since: middle }), ['clusterroles/wide', 'configmaps/plain']);
    assert.deepEqual(await plan({ since, until: middle }), ['configmaps/early']);
    assert.deepEqual(names((await cluster.ask('deleted', { labelSelector: 'set=a', until: middle })).body), [
      'configmaps/early',
    ]);
    await rejects(400, /needs the parameter since/, 'undelete', { labelSelector: '' });
    await rejects(400, /in the future/, 'undelete', { since: '2999-01-01T00:00:00Z' });
    await cluster.undelete({ since: middle });
    const find = async () =>
      cluster.audited.find(({ annotations }) => annotations?.['undelete.keelson/restored']?.includes('/wide'));
    assert.equal((await eventually('it is audited', find, { timeoutMs: 30_000 })).verb, 'undelete');
  });

  it('selects only what the user may list, and restores only what it may undelete', async () => {
    const all = { namespace: 'pick', since };
    await createAndRemove(core('pick', 'secrets'), { metadata: { name: 'hidden' } });
    await cluster.grant('picker', 'pick', ['create', 'undelete'], ['*']);
    await rejects(403, /cannot list any resource/, 'undelete', all, 'picker');
    await cluster.grant('picker', 'pick', ['list'], ['configmaps']);
    assert.deepEqual(await plan(all, 'picker'), ['configmaps/early']);
    await rejects(403, /cannot list any resource at the cluster scope/, 'undelete', { since }, 'picker');
    await cluster.grant('viewer', 'pick', ['create', 'list'], ['configmaps']);
    await rejects(403, /cannot undelete resource "configmaps"/, 'undelete', all, 'viewer');
    await rejects(403, /forbidden/, 'undelete', all, 'system:anonymous');
  });

  it('leaves out what controllers delete in the ordinary course', async () => {
    const since = await cluster.revision();
    const pods = core('pick', 'pods');
    await cluster.ok('POST', apps('pick', 'deployments'), deployment('web', 1));
    const [old] = (await cluster.until(pods, ({ items }) => items.length === 1)).items;
    await cluster.remove(`${pods}/${old.metadata.name}`);
    const [{ metadata }] = (await cluster.until(pods, ({ items }) => items.length === 1)).items;
    await createAndRemove(core('pick', 'events'), { metadata: { name: 'e' }, involvedObject: { namespace: 'pick' } });
    await createAndRemove(maps, { metadata: { name: 'hook', annotations: { 'helm.sh/hook': 'pre-upgrade' } } });
    const spec = { containers: [{ name: 'main', image: 'x' }], schedulerName: 'no' };
    await cluster.ok('POST', pods, { metadata: { name: 'done' }, spec });
    await cluster.ok('PATCH', `${pods}/done/status`, { status: { phase: 'Succeeded' } });
    await cluster.remove(`${pods}/done`);
    assert.deepEqual(await plan({ since }), []);
    await cluster.remove(`${apps('pick', 'deployments')}/web`);
    await cluster.until(pods, ({ items }) => items.length === 0);
    await createAndRemove(maps, { metadata: { name: 'last' } });
    const replicaSet = `replicasets/${metadata.ownerReferences[0].name}`;
    assert.deepEqual(await plan({ since }), [
      'configmaps/last',
      'deployments/web',
      `pods/${metadata.name}`,
      replicaSet,
    ]);
  });

  it('brings back the records of a Helm release only with all its objects', async () => {
    const secrets = core('pick', 'secrets');
    const annotations = { 'meta.helm.sh/release-name': 'r', 'meta.helm.sh/release-namespace': 'pick' };
    const record = (version: number, status: string) => ({
      metadata: { name: `sh.helm.release.v1.r.v${version}`, labels: { owner: 'helm', name: 'r', status } },
    });
    await createAndRemove(secrets, record(1, 'superseded'));
    // The record of an upgrade that was reverted.
    await createAndRemove(secrets, record(3, 'deployed'));
    await cluster.ok('POST', secrets, record(2, 'deployed'));
    await cluster.ok('POST', maps, { metadata: { name: 'r', annotations, labels: { part: 'map' } } });
    await cluster.ok('POST', roles, { metadata: { name: 'r', annotations, labels: { part: 'role' } } });
    const path = `${secrets}/sh.helm.release.v1.r.v2`;
    await cluster.ok('PATCH', path, record(2, 'uninstalling'));
    for (const one of [`${maps}/r`, `${roles}/r`, path]) await cluster.remove(one);
    const whole = ['clusterroles/r', 'configmaps/r', 'secrets/sh.helm.release.v1.r.v2'];
    assert.deepEqual(await plan({ labelSelector: 'part=map' }), ['configmaps/r']);
    assert.deepEqual(await plan({ labelSelector: 'part' }), whole);
    const release = { namespace: 'pick', labelSelector: 'owner=helm,name=r' };
    assert.deepEqual(await plan(release), whole);
    await cluster.grant('picker', 'pick', ['list'], ['*']);
    assert.deepEqual(await plan(release, 'picker'), whole.slice(1));
    await cluster.undelete(release);
    assert.equal((await cluster.ok('GET', path)).metadata.labels.status, 'deployed');
  });
});

describe('a user with few rights', () => {
  const named = (resource: string, name: string, group = '') => ({ group, resource, namespace: 'team', name });
  const secret = { metadata: { name: 'key' }, stringData: { word: 'first' } };
  let since: string;

  before(async () => {
    await cluster.namespace('team');
    await cluster.ok('POST', core('team', 'secrets'), secret);
    await cluster.ok('POST', core('team', 'configmaps'), { metadata: { name: 'former' } });
    since = await cluster.revision();
    await cluster.remove('/api/v1/namespaces/team');
    await cluster.namespace('team');
  });

  it('sees nothing of an earlier namespace with the same name', async () => {
    await cluster.grant('tenant', 'team', ['*'], ['*']);
    await rejects(404, /not found/, 'history', named('secrets', 'key'), 'tenant');
    await rejects(404, /not found/, 'undelete', named('secrets', 'key'), 'tenant');
    await rejects(404, /did not exist/, 'undelete', { ...named('secrets', 'key'), at: since }, 'tenant');
    await rejects(403, /cluster scope/, 'undelete', named('namespaces', 'team'), 'tenant');
    await rejects(403, /cluster scope/, 'history', named('clusterroles', 'admin', RBAC), 'tenant');
    assert.deepEqual(await cluster.undelete({ namespace: 'team', since }, 'tenant'), []);
    await cluster.ok('POST', core('team', 'secrets'), { ...secret, stringData: { word: 'second' } });
    const { versions } = (await cluster.ask('history', named('secrets', 'key'), 'tenant')).body;
    assert.deepEqual(
      versions.map(({ object }: Body) => atob(object.data.word)),
      ['second'],
    );
    const { objects } = (await cluster.ask('diff', { namespace: 'team', since }, 'tenant')).body;
    assert.ok(objects.length > 0 && objects.every((object: Body) => object.before === undefined));
    assert.deepEqual(names((await cluster.ask('deleted', { namespace: 'team' }, 'tenant')).body), []);
    assert.equal((await cluster.ask('history', named('secrets', 'key'))).body.versions.length, 3);
  });

  it('reads only what it may list, and nothing once its binding is revoked', async () => {
    const binding = await cluster.grant('reader', 'team', ['list'], ['configmaps']);
    await cluster.grant('reader', 'team', ['get'], ['secrets']);
    const since = await cluster.revision();
    await cluster.ok('POST', core('team', 'configmaps'), { metadata: { name: 'notes' } });
    await cluster.remove(`${core('team', 'secrets')}/key`);
    assert.deepEqual(names((await cluster.ask('diff', { namespace: 'team', since }, 'reader')).body), [
      'configmaps/notes',
    ]);
    await cluster.remove(`${core('team', 'configmaps')}/notes`);
    assert.deepEqual(names((await cluster.ask('deleted', { namespace: 'team' }, 'reader')).body), ['configmaps/notes']);
    await rejects(403, /cannot list resource "secrets"/, 'history', named('secrets', 'key'), 'reader');
    await rejects(403, /cannot list/, 'history', { ...named('configmaps', 'hen'), namespace: 'default' }, 'reader');
    await rejects(403, /cannot list any resource at the cluster scope/, 'diff', { since }, 'reader');
    await rejects(403, /cannot list any resource/, 'deleted', { namespace: 'default' }, 'reader');
    await rejects(403, /cannot get path/, 'deleted', { namespace: 'team' }, 'system:anonymous');
    await cluster.remove(binding);
    const isForbidden = async () => (await cluster.ask('history', named('configmaps', 'notes'), 'reader')).code === 403;
    await eventually('the history is forbidden', isForbidden, { timeoutMs: 30_000 });
  });

  it('needs the verbs undelete and create for every object', async () => {
    const web = named('deployments', 'web', 'apps');
    await cluster.ok('POST', apps('team', 'deployments'), deployment('web', 0));
    await cluster.until(apps('team', 'replicasets'), ({ items }) => items.length === 1);
    await cluster.remove(`${apps('team', 'deployments')}/web`, { propagationPolicy: 'Foreground' });
    await cluster.grant('dev', 'team', ['list', 'create'], ['deployments']);
    await rejects(403, /cannot undelete resource "deployments"/, 'undelete', web, 'dev');
    await cluster.grant('dev', 'team', ['undelete'], ['deployments']);
    await rejects(403, /^replicasets.apps is forbidden: .* cannot undelete/, 'undelete', web, 'dev');
    await cluster.grant('dev', 'team', ['undelete'], ['*']);
    await rejects(403, /cannot create resource "replicasets"/, 'undelete', web, 'dev');
    await cluster.grant('dev', 'team', ['create'], ['replicasets', 'rolebindings', 'pods']);
    assert.equal((await cluster.undelete(web, 'dev')).length, 2);
  });

  it('cannot escalate through a deleted binding or a privileged Pod', async () => {
    const bindings = `/apis/${RBAC}/v1/namespaces/team/rolebindings`;
    const owner = await cluster.ok('POST', apps('team', 'deployments'), deployment('bait', 0));
    const roleRef = { apiGroup: RBAC, kind: 'ClusterRole', name: 'cluster-admin' };
    const subjects = [{ kind: 'User', name: 'dev' }];
    await cluster.ok('POST', bindings, { metadata: { name: 'boss' }, roleRef, subjects });
    await cluster.ok('POST', bindings, {
      metadata: { name: 'owned', ownerReferences: ownedBy(owner) },
      roleRef,
      subjects,
    });
    const containers = [{ name: 'main', image: 'x', securityContext: { privileged: true } }];
    await cluster.ok('POST', core('team', 'pods'), { metadata: { name: 'root' }, spec: { containers } });
    await cluster.remove(`${bindings}/boss`);
    await cluster.remove(`${apps('team', 'deployments')}/bait`, { propagationPolicy: 'Foreground' });
    await cluster.until(`${bindings}/owned`, (body) => body === undefined);
    await cluster.ok('PATCH', '/api/v1/namespaces/team', {
      metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } },
    });
    await cluster.remove(`${core('team', 'pods')}/root`);

    await rejects(403, /attempting to grant RBAC permissions/, 'undelete', named('rolebindings', 'boss', RBAC), 'dev');
    const lines = await cluster.undelete(named('deployments', 'bait', 'apps'), 'dev');
    assert.ok(
      lines.some((line) => /^rolebindings\/owned failed: .*attempting to grant/.test(line)),
      lines.join('\n'),
    );
    assert.equal((await cluster.send('GET', `${bindings}/owned`)).code, 404);
    await rejects(403, /violates PodSecurity/, 'undelete', named('pods', 'root'), 'dev');
    await rejects(
      403,
      /cannot \* resource "\*"/,
      'undelete',
      { ...named('pods', 'root'), skipAdmission: 'true' },
      'tenant',
    );
    assert.deepEqual(await cluster.undelete({ ...named('pods', 'root'), skipAdmission: 'true' }), [
      'pods/root restored',
    ]);
  });
});

describe('history and diff', () => {
  const path = core('log', 'configmaps');
  const story = { resource: 'configmaps', namespace: 'log', name: 'story' };
  const events = async (more = {}): Promise<string> =>
    (await cluster.ask('history', { ...story, ...more })).body.versions.map(({ event }: Body) => event).join(' ');

  it('names every step of an object, and the differences since a time', async () => {
    await cluster.namespace('log');
    for (const name of ['story', 'gone', 'same'])
      await cluster.ok('POST', path, { metadata: { name }, data: { v: '1' } });
    const revision = await cluster.revision();
    const since = new Date().toISOString();
    await eventually('time passes', async () => Date.now() > Date.parse(since) + 1, {
      everyMs: 1,
      timeoutMs: 30_000,
    });
    await cluster.ok('PATCH', `${path}/story`, { data: { v: '2' } });
    await cluster.remove(`${path}/story`, { propagationPolicy: 'Foreground' });
    await cluster.undelete(story);
    await cluster.remove(`${path}/gone`);
    await cluster.ok('POST', path, { metadata: { name: 'new' } });
    assert.equal(await events(), 'undeleted deleted terminating changed created');
    assert.equal(await events({ limit: '2' }), 'undeleted deleted');
    for (const moment of [since, revision]) {
      const { objects } = (await cluster.ask('diff', { namespace: 'log', since: moment })).body;
      const seen = objects.map(({ name, before, after }: Body) => `${name} ${before?.data.v} ${after?.data?.v}`);
      assert.deepEqual(seen, ['gone 1 undefined', 'new undefined undefined', 'story 1 2']);
    }
    assert.deepEqual(names((await cluster.ask('deleted', { namespace: 'log', since })).body), ['configmaps/gone']);
  });

  it('says where the history ends after a compaction', async () => {
    const revision = Number(await cluster.revision());
    await cluster.kv.compact({ revision, physical: true });
    assert.equal(await events(), 'existed');
    await rejects(404, /begins at revision \d+; the API server has no archive/, 'undelete', { ...story, name: 'gone' });
    await rejects(410, new RegExp(`the store has revisions ${revision} to`), 'diff', { since: String(revision - 1) });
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
