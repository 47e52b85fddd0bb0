import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type RevertOptions, revert } from '../../cli/past/revert.ts';
import { type Ref, Site } from './generated/site.ts';

let site: Site;
before(async () => {
  site = await Site.start(0);
});
after(() => site.stop());

const settle = async (): Promise<string> => (await site.settle(2_000)).revision;
const run = (words: readonly string[], options: RevertOptions) =>
  revert(
    words,
    { kubeconfig: site.cluster.kubeconfig, ...options },
    { show: () => undefined, confirm: async () => true },
  );

test('the published CAs are reverted only by name', async () => {
  const info: Ref = ['ConfigMap', 'kube-public', 'cluster-info'];
  const refs: readonly Ref[] = [info, ['ConfigMap', 'kube-system', 'extension-apiserver-authentication']];
  await site.create(info);
  for (const ref of refs) await site.patch(ref, { data: { ca: 'retired' } });
  const to = await settle();
  for (const ref of refs) await site.patch(ref, { data: { ca: 'new' } });
  assert.match((await run([], { to, allNamespaces: true })).text, /keep +configmaps\/cluster-info.*only by name/s);
  for (const ref of refs) assert.equal((await site.get(ref)).data.ca, 'new');
  await run(['cm/cluster-info'], { to, namespace: 'kube-public' });
  assert.equal((await site.get(info)).data.ca, 'retired');
});

test('a replaced claim is reported with its workload, to users who may list claims', async () => {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const claim: Ref = ['PersistentVolumeClaim', 'default', 'disk-db-0'];
  const workload = (app: string, volumes: readonly object[] = []) => ({
    replicas: 0,
    selector: { matchLabels: { app } },
    template: { metadata: { labels: { app } }, spec: { containers: [{ name: app, image: app }], volumes } },
  });
  for (const name of ['db', 'other']) {
    const annotations = { 'meta.helm.sh/release-name': name, 'meta.helm.sh/release-namespace': 'default' };
    const volumeClaimTemplates = [{ metadata: { name: 'disk' }, spec }];
    await site.create(
      ['StatefulSet', 'default', name],
      { spec: { ...workload(name), volumeClaimTemplates } },
      { annotations },
    );
  }
  const volume = { name: 'disk', persistentVolumeClaim: { claimName: 'disk-db-0' } };
  await site.create(['Deployment', 'default', 'web'], { spec: workload('web', [volume]) });
  await site.create(claim, { spec });
  const to = await settle();
  await site.remove(claim);
  await settle();
  await site.create(claim, { spec });
  const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'ann', namespace: 'default' } };
  await site.cluster.apply([
    { ...rbac, kind: 'Role', rules: [{ apiGroups: ['apps'], resources: ['*'], verbs: ['*'] }] },
    { ...rbac, kind: 'RoleBinding', roleRef: { kind: 'Role', name: 'ann' }, subjects: [{ kind: 'User', name: 'ann' }] },
  ]);
  await settle();
  const kubeconfig = await site.cluster.kubeconfigOf({ name: 'ann' });
  for (const [words, options, count] of [
    [['sts/db'], {}, 1],
    [['deploy/web'], {}, 1],
    [['ns/default'], {}, 1],
    [[], { release: 'db' }, 1],
    [['sts/other'], {}, 0],
    [[], { release: 'other' }, 0],
    [['sts/db'], { kubeconfig }, 0],
  ] as const) {
    const { text, isComplete } = await run(words, { to, ...options });
    assert.deepEqual([text.match(/disk-db-0/g)?.length ?? 0, isComplete], [count, count === 0], text);
  }
});

test('a rejected write is still marked as rejected in the final comparison', async () => {
  const frozen: Ref = ['ConfigMap', 'default', 'frozen'];
  await site.create(frozen);
  const to = await settle();
  await site.patch(frozen, { immutable: true });
  assert.match((await run(['cm/frozen'], { to })).text, /still differs:\nrejected configmaps\/frozen/);
});

test('two different namespaces and a mistyped manager are reported', async () => {
  const to = await settle();
  await assert.rejects(run(['ns/default'], { to, namespace: 'shop' }), /select different namespaces/);
  assert.match((await run([], { to, manager: 'kubctl' })).text, /No change by the manager "kubctl"/);
});

test('the error for a time before the start of the API server suggests a revision', async () => {
  await assert.rejects(run(['ns/default'], { to: '1999-01-01T00:00:00Z' }), /try a revision from keelson history/);
});
