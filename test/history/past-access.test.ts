import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../kit/wait.ts';
import { type Body, PastCluster } from './kit.ts';
import { apps, core, names, ownedBy, RBAC } from './requests.ts';
import { deployment } from './shop.ts';

let cluster: PastCluster;
before(async () => {
  cluster = await PastCluster.start();
});
after(() => cluster?.close());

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
    await cluster.rejects(404, /not found/, 'history', named('secrets', 'key'), 'tenant');
    await cluster.rejects(404, /not found/, 'undelete', named('secrets', 'key'), 'tenant');
    await cluster.rejects(404, /did not exist/, 'undelete', { ...named('secrets', 'key'), at: since }, 'tenant');
    await cluster.rejects(403, /cluster scope/, 'undelete', named('namespaces', 'team'), 'tenant');
    await cluster.rejects(403, /cluster scope/, 'history', named('clusterroles', 'admin', RBAC), 'tenant');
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
    await cluster.rejects(403, /cannot list resource "secrets"/, 'history', named('secrets', 'key'), 'reader');
    await cluster.rejects(
      403,
      /cannot list/,
      'history',
      { ...named('configmaps', 'hen'), namespace: 'default' },
      'reader',
    );
    await cluster.rejects(403, /cannot list any resource at the cluster scope/, 'diff', { since }, 'reader');
    await cluster.rejects(403, /cannot list any resource/, 'deleted', { namespace: 'default' }, 'reader');
    await cluster.rejects(403, /cannot get path/, 'deleted', { namespace: 'team' }, 'system:anonymous');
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
    await cluster.rejects(403, /cannot undelete resource "deployments"/, 'undelete', web, 'dev');
    await cluster.grant('dev', 'team', ['undelete'], ['deployments']);
    await cluster.rejects(403, /^replicasets.apps is forbidden: .* cannot undelete/, 'undelete', web, 'dev');
    await cluster.grant('dev', 'team', ['undelete'], ['*']);
    await cluster.rejects(403, /cannot create resource "replicasets"/, 'undelete', web, 'dev');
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

    await cluster.rejects(
      403,
      /attempting to grant RBAC permissions/,
      'undelete',
      named('rolebindings', 'boss', RBAC),
      'dev',
    );
    const lines = await cluster.undelete(named('deployments', 'bait', 'apps'), 'dev');
    assert.ok(
      lines.some((line) => /^rolebindings\/owned failed: .*attempting to grant/.test(line)),
      lines.join('\n'),
    );
    assert.equal((await cluster.send('GET', `${bindings}/owned`)).code, 404);
    await cluster.rejects(403, /violates PodSecurity/, 'undelete', named('pods', 'root'), 'dev');
    await cluster.rejects(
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
