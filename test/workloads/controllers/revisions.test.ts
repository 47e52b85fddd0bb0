import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { template, Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const APPS = '/apis/apps/v1/namespaces/default';

const workload = (app: string, image = 'nginx:1.27') => ({
  selector: { matchLabels: { app } },
  template: {
    metadata: { labels: { app } },
    spec: {
      nodeSelector: { on: 'no-node' },
      volumes: [{ name: 'settings', configMap: { name: 'settings' } }],
      containers: [
        {
          name: 'main',
          image,
          args: ['a && b > c'],
          resources: { requests: { cpu: '250m', memory: '128Mi', 'ephemeral-storage': '100Ti' } },
          readinessProbe: { httpGet: { port: 'http' } },
        },
      ],
    },
  },
});

describe('revisions of workloads', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(1);
  });
  after(() => cluster.close());

  const listOf = async (resource: string, app: string, count: number): Promise<Body[]> => {
    const path = `${APPS}/${resource}?labelSelector=app%3D${app}`;
    return (await cluster.until(path, ({ items }) => items.length === count, `${count} ${resource}`)).items;
  };

  // The StatefulSet's hash was computed with the Go packages of Kubernetes 1.36.
  for (const [owners, app, dependents, label, form] of [
    ['deployments', 'web', 'replicasets', 'pod-template-hash', /^[b-df4-9]{1,10}$/],
    ['daemonsets', 'agent', 'controllerrevisions', 'controller-revision-hash', /^[b-df4-9]{1,10}$/],
    ['statefulsets', 'db', 'controllerrevisions', 'controller.kubernetes.io/hash', /^7757c44fb7$/],
  ] as const)
    it(`of ${owners} have a hash in their name, and the change cause`, async () => {
      const annotations = { 'kubernetes.io/change-cause': 'first release' };
      await cluster.create(`${APPS}/${owners}`, { metadata: { name: app, annotations }, spec: workload(app) });
      const [{ metadata }] = await listOf(dependents, app, 1);
      assert.match(metadata.labels[label], form);
      assert.deepEqual(
        [metadata.name, metadata.annotations['kubernetes.io/change-cause']],
        [`${app}-${metadata.labels[label]}`, 'first release'],
      );
    });

  it("keep the ReplicaSet that Kubernetes has named after a Deployment's template", async () => {
    const { selector, template } = workload('taken');
    const labels = { ...selector.matchLabels, 'pod-template-hash': '745dbf687f' };
    const spec = { selector: { matchLabels: labels }, template: { ...template, metadata: { labels } } };
    await cluster.create(`${APPS}/replicasets`, { metadata: { name: 'taken-745dbf687f', labels }, spec });
    await cluster.until(`${APPS}/replicasets/taken-745dbf687f`, ({ status }) => status.replicas === 1, 'it has a Pod');
    await cluster.create(`${APPS}/deployments`, { metadata: { name: 'taken' }, spec: workload('taken') });
    await cluster.until(`${APPS}/deployments/taken`, ({ status }) => status.updatedReplicas === 1, 'it is up to date');
    const [{ metadata }] = await listOf('replicasets', 'taken', 1);
    assert.equal(metadata.name, 'taken-745dbf687f');
  });

  it('are kept when they have the same template under another name', async () => {
    const set = { metadata: { name: 'old' }, spec: workload('old') };
    const { template } = (await cluster.create(`${APPS}/statefulsets?dryRun=All`, set)).spec;
    template.metadata.creationTimestamp = null;
    const data = { spec: { template: { ...template, $patch: 'replace' } } };
    const metadata = { name: 'old-other', labels: { app: 'old' } };
    await cluster.create(`${APPS}/controllerrevisions`, { metadata, data, revision: 7 });
    // The controller has seen that revision once it has seen a later one.
    await cluster.create(`${APPS}/daemonsets`, { metadata: { name: 'later' }, spec: workload('later') });
    await cluster.until(`${APPS}/daemonsets/later`, ({ status }) => status.observedGeneration === 1, 'it is seen');
    await cluster.create(`${APPS}/statefulsets`, set);
    const { status } = await cluster.until(
      `${APPS}/statefulsets/old`,
      (one) => one.status.updateRevision,
      'it is seen',
    );
    assert.equal(status.updateRevision, 'old-other');
  });

  it('do not replace daemon Pods when another controller records their template again', async () => {
    const spec = { selector: { matchLabels: { app: 'twice' } }, template: template('twice', 'x') };
    const [path, pods] = [`${APPS}/daemonsets/twice`, '/api/v1/namespaces/default/pods?labelSelector=app%3Dtwice'];
    await cluster.create(`${APPS}/daemonsets`, { metadata: { name: 'twice' }, spec });
    await cluster.until(path, ({ status }) => status.numberAvailable === 1, 'its Pod runs');
    const podStates = async () =>
      (await cluster.get(pods)).items.map(({ metadata }: Body) => [metadata.uid, metadata.deletionTimestamp]);
    const running = await podStates();
    const [{ data }] = await listOf('controllerrevisions', 'twice', 1);
    const metadata = { name: 'twice-other', labels: { app: 'twice', 'controller-revision-hash': 'other' } };
    await cluster.create(`${APPS}/controllerrevisions`, { metadata, data, revision: 2 });
    await cluster.until(`${APPS}/controllerrevisions/twice-other`, (one) => one.metadata.ownerReferences, 'adopted');
    await cluster.patch(path, { spec: { revisionHistoryLimit: 5 } });
    await cluster.until(path, ({ status }) => status.observedGeneration === 2, 'another pass is done');
    assert.deepEqual(await podStates(), running);
  });

  it('count beyond 2^53', async () => {
    const REVISION = 'deployment.kubernetes.io/revision';
    await cluster.create(`${APPS}/deployments`, { metadata: { name: 'big' }, spec: workload('big') });
    const [first] = await listOf('replicasets', 'big', 1);
    const annotations = { [REVISION]: '3546343826724305832' };
    await cluster.patch(`${APPS}/replicasets/${first.metadata.name}`, { metadata: { annotations } });
    const isAt = (revision: string) => (one: Body) => one.metadata.annotations?.[REVISION] === revision;
    await cluster.until(`${APPS}/deployments/big`, isAt('3546343826724305832'), 'the revision is taken over');
    await cluster.patch(`${APPS}/deployments/big`, { spec: workload('big', 'nginx:1.28') });
    await cluster.until(`${APPS}/deployments/big`, isAt('3546343826724305833'), 'the next revision');
  });
});
