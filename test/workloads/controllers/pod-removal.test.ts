import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const PODS = '/api/v1/namespaces/default/pods';
const containers = [{ name: 'main', image: 'x' }];
const finalizers = ['example.com/wait'];
const isEmpty = ({ items }: Body): boolean => items.length === 0;

describe('removal of Pods', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start();
  });
  after(() => cluster.close());

  it('fails and releases the Pods of a node that is out of service', async () => {
    const status = { conditions: [{ type: 'Ready', status: 'Unknown' }] };
    await cluster.create('/api/v1/nodes', { metadata: { name: 'dead' }, status });
    await cluster.create(PODS, { metadata: { name: 'stuck', finalizers }, spec: { nodeName: 'dead', containers } });
    const taints = [{ key: 'node.kubernetes.io/out-of-service', value: 'nodeshutdown', effect: 'NoExecute' }];
    await cluster.patch('/api/v1/nodes/dead', { spec: { taints } });
    const pod = await cluster.until(
      `${PODS}/stuck`,
      (one) => one.metadata.deletionGracePeriodSeconds === 0,
      'released',
    );
    assert.equal(pod.status.phase, 'Failed');
    assert.equal(pod.status.conditions.find(({ type }: Body) => type === 'DisruptionTarget').observedGeneration, 1);
  });

  it('fails a Pod that is deleted before it has a node', async () => {
    await cluster.create(PODS, {
      metadata: { name: 'early', finalizers },
      spec: { schedulerName: 'none', containers },
    });
    await cluster.remove(`${PODS}/early`);
    await cluster.until(`${PODS}/early`, ({ status }) => status.phase === 'Failed', 'it has failed');
  });

  it('comes before the other content of a namespace', async () => {
    const home = '/api/v1/namespaces/ordered';
    await cluster.create('/api/v1/namespaces', { metadata: { name: 'ordered' } });
    await cluster.until(`${home}/serviceaccounts`, (list) => !isEmpty(list), 'the default account exists');
    await cluster.create(`${home}/secrets`, { metadata: { name: 'key' } });
    await cluster.create(`${home}/pods`, { metadata: { name: 'slow', finalizers }, spec: { containers } });
    await cluster.remove(home);
    await cluster.until(home, ({ status }) => status.conditions !== undefined, 'the first pass is done');
    assert.equal((await cluster.get(`${home}/secrets`)).items.length, 1);
    await cluster.patch(`${home}/pods/slow`, { metadata: { finalizers: null } });
    await cluster.until(`${home}/secrets`, isEmpty, 'the Secret is deleted');
  });
});
