import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { template, Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const SETS = '/apis/apps/v1/namespaces/default/statefulsets';

describe('a StatefulSet', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(1);
  });
  after(() => cluster.close());

  it('with Parallel replaces Pods that cannot start when its template is fixed', async () => {
    const isReady = ({ status }: Body): boolean => status.readyReplicas === 2 && status.updatedReplicas === 2;
    const set = {
      replicas: 2,
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: { app: 'all' } },
      template: template('all', 'one'),
    };
    await cluster.create(SETS, { metadata: { name: 'all' }, spec: set });
    await cluster.until(`${SETS}/all`, isReady, 'it runs');
    const broken = template('all', 'two', { 'simulation.keelson/image-error': 'not found' });
    await cluster.patch(`${SETS}/all`, { spec: { template: broken } });
    const pods = '/api/v1/namespaces/default/pods';
    const isBroken = (body: Body): boolean =>
      body?.status.containerStatuses?.[0]?.state.waiting?.reason === 'ErrImagePull';
    await cluster.until(`${pods}/all-1`, isBroken, 'its last Pod has no image');
    assert.equal((await cluster.get(`${pods}/all-0`)).spec.containers[0].image, 'one', 'the update waits for it');
    const annotations = { 'simulation.keelson/image-error': null };
    await cluster.patch(`${SETS}/all`, { spec: { template: { metadata: { annotations } } } });
    await cluster.until(`${SETS}/all`, isReady, 'both Pods are new');
  });

  it('gives a Pod a new claim when both are deleted', async () => {
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    const set = {
      replicas: 2,
      selector: { matchLabels: { app: 'disk' } },
      template: template('disk', 'one'),
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    };
    await cluster.create(SETS, { metadata: { name: 'disk' }, spec: set });
    const isReady = ({ status }: Body): boolean => status.readyReplicas === 2;
    await cluster.until(`${SETS}/disk`, isReady, 'it runs');
    const core = '/api/v1/namespaces/default';
    const path = `${core}/persistentvolumeclaims/data-disk-0`;
    const { metadata } = await cluster.get(path);
    await cluster.remove(path);
    await cluster.remove(`${core}/pods/disk-0`);
    const isNew = (body: Body): boolean => body !== undefined && body.metadata.uid !== metadata.uid;
    await cluster.until(path, isNew, 'there is another claim');
    await cluster.until(`${SETS}/disk`, isReady, 'it runs again');
  });
});
