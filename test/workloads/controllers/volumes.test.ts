import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const CLAIMS = '/api/v1/namespaces/default/persistentvolumeclaims';
const CLASSES = '/apis/storage.k8s.io/v1/storageclasses';

describe('a claim that is older than its class', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(1);
    await cluster.until(`${CLASSES}/standard`, (body) => body !== undefined, 'a default class');
    await cluster.remove(`${CLASSES}/standard`);
  });
  after(() => cluster.close());

  const claim = async (name: string, spec: object): Promise<void> => {
    const common = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await cluster.create(CLAIMS, { metadata: { name }, spec: { ...common, ...spec } });
    await cluster.until(`${CLAIMS}/${name}`, ({ status }) => status.phase === 'Pending', `${name} waits`);
  };
  const provisionerOf = ({ metadata }: Body): string | undefined =>
    metadata.annotations?.['volume.kubernetes.io/storage-provisioner'];

  it('is handed to the provisioner when the class is created', async () => {
    await claim('early', { storageClassName: 'fast' });
    await cluster.create(CLASSES, { metadata: { name: 'fast' }, provisioner: 'example.com/fast' });
    const isAsked = (body: Body): boolean => provisionerOf(body) === 'example.com/fast';
    await cluster.until(`${CLAIMS}/early`, isAsked, 'its provisioner is asked');
  });

  it('gets the class that becomes the default one, unless it asked for none', async () => {
    await claim('any', {});
    await claim('none', { storageClassName: '' });
    const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
    await cluster.patch(`${CLASSES}/fast`, { metadata: { annotations } });
    await cluster.until(`${CLAIMS}/any`, (body) => provisionerOf(body) !== undefined, 'its provisioner is asked');
    assert.equal((await cluster.get(`${CLAIMS}/any`)).spec.storageClassName, 'fast');
    assert.equal((await cluster.get(`${CLAIMS}/none`)).spec.storageClassName, '');
  });
});

describe('claims that wait for the node of their Pod', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(1);
  });
  after(() => cluster.close());

  it('take one volume each, even when all are created at once', async () => {
    const storageClassName = 'local';
    const [provisioner, accessModes] = ['kubernetes.io/no-provisioner', ['ReadWriteOnce']];
    const kind = { metadata: { name: storageClassName }, provisioner, volumeBindingMode: 'WaitForFirstConsumer' };
    await cluster.create(CLASSES, kind);
    const names = ['a', 'b', 'c', 'd'];
    for (const name of names) {
      const spec = { capacity: { storage: '1Gi' }, accessModes, storageClassName, hostPath: { path: '/data' } };
      await cluster.create('/api/v1/persistentvolumes', { metadata: { name }, spec });
      const resources = { requests: { storage: '1Gi' } };
      await cluster.create(CLAIMS, { metadata: { name }, spec: { accessModes, storageClassName, resources } });
    }
    const pods = '/api/v1/namespaces/default/pods';
    const using = (claimName: string): object => ({
      containers: [{ name: 'main', image: 'x' }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
    });
    await Promise.all(names.map((name) => cluster.create(pods, { metadata: { name }, spec: using(name) })));
    for (const name of names)
      await cluster.until(`${pods}/${name}`, ({ status }) => status.phase === 'Running', `${name} runs`);
    const { items } = await cluster.get('/api/v1/persistentvolumes');
    assert.deepEqual(items.map(({ spec }: Body) => spec.claimRef.name).sort(), names);
  });
});
