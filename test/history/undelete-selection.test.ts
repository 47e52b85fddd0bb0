import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../kit/wait.ts';
import { type Body, PastCluster } from './kit.ts';
import { apps, changed, core, names, RBAC } from './requests.ts';
import { deployment } from './shop.ts';

let cluster: PastCluster;
before(async () => {
  cluster = await PastCluster.start();
});
after(() => cluster?.close());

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
    await cluster.rejects(400, /needs the parameter since/, 'undelete', { labelSelector: '' });
    await cluster.rejects(400, /in the future/, 'undelete', { since: '2999-01-01T00:00:00Z' });
    await cluster.undelete({ since: middle });
    const find = async () =>
      cluster.audited.find(({ annotations }) => annotations?.['undelete.keelson/restored']?.includes('/wide'));
    assert.equal((await eventually('it is audited', find, { timeoutMs: 30_000 })).verb, 'undelete');
  });

  it('selects only what the user may list, and restores only what it may undelete', async () => {
    const all = { namespace: 'pick', since };
    await createAndRemove(core('pick', 'secrets'), { metadata: { name: 'hidden' } });
    await cluster.grant('picker', 'pick', ['create', 'undelete'], ['*']);
    await cluster.rejects(403, /cannot list any resource/, 'undelete', all, 'picker');
    await cluster.grant('picker', 'pick', ['list'], ['configmaps']);
    assert.deepEqual(await plan(all, 'picker'), ['configmaps/early']);
    await cluster.rejects(403, /cannot list any resource at the cluster scope/, 'undelete', { since }, 'picker');
    await cluster.grant('viewer', 'pick', ['create', 'list'], ['configmaps']);
    await cluster.rejects(403, /cannot undelete resource "configmaps"/, 'undelete', all, 'viewer');
    await cluster.rejects(403, /forbidden/, 'undelete', all, 'system:anonymous');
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
