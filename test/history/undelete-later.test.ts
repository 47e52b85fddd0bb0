import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../kit/wait.ts';
import { type Body, PastCluster } from './kit.ts';
import { CRDS, changed, core } from './requests.ts';
import { crd } from './shop.ts';

let cluster: PastCluster;
before(async () => {
  cluster = await PastCluster.start();
});
after(() => cluster?.close());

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
    await cluster.rejects(409, /its ServiceAccount "bot" is deleted/, 'undelete', named('secrets', 'bot'));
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
