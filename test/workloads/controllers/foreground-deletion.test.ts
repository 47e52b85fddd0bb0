import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { template, Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const APPS = '/apis/apps/v1/namespaces/default';
const PODS = '/api/v1/namespaces/default/pods';

/** A controller that replaced a dependent of a deleted owner would race the garbage collector, possibly forever. */
describe('a workload that is deleted in the foreground', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(1);
  });
  after(() => cluster.close());

  for (const [plural, dependents, ready] of [
    ['statefulsets', 'controllerrevisions', 'readyReplicas'],
    ['daemonsets', 'controllerrevisions', 'numberReady'],
    ['deployments', 'replicasets', 'readyReplicas'],
  ] as const)
    it(`${plural}: creates no ${dependents}, and still reports its status`, async () => {
      const path = `${APPS}/${plural}/${plural}`;
      const own = `labelSelector=app%3D${plural}`;
      const spec = { selector: { matchLabels: { app: plural } }, template: template(plural, 'one') };
      await cluster.create(`${APPS}/${plural}`, { metadata: { name: plural, finalizers: ['test.io/hold'] }, spec });
      await cluster.until(path, ({ status }: Body) => status[ready] === 1, 'it runs');

      await cluster.remove(path, { propagationPolicy: 'Foreground' });
      const isReleased = ({ metadata, status }: Body): boolean => metadata.finalizers.length === 1 && !status[ready];
      await cluster.until(path, isReleased, 'its dependents are gone');
      // The finalizer keeps the owner, so that its controller certainly sees it again without dependents.
      const { metadata } = await cluster.patch(path, { spec: { minReadySeconds: 1 } });
      await cluster.until(path, ({ status }: Body) => status.observedGeneration === metadata.generation, 'it is seen');
      assert.deepEqual((await cluster.get(`${APPS}/${dependents}?${own}`)).items, []);
      assert.deepEqual((await cluster.get(`${PODS}?${own}`)).items, []);
    });
});
