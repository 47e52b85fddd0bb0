import assert from 'node:assert/strict';
import { after, before, describe, it, test } from 'node:test';
import { controllerOf } from '../../../apiserver/controller-runner/runner.ts';
import { localScales } from '../../../apiserver/controller-runner/scale.ts';
import { timestamp } from '../../../apiserver/registry/object-meta.ts';
import { disruptionController } from '../../../workloads/controllers/policy/disruption.ts';
import { fakeCluster } from '../../apiserver/controllers/fake-registry.ts';
import type { Answer } from '../../apiserver/kit/server.ts';
import { Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const BUDGETS = '/apis/policy/v1/namespaces/default/poddisruptionbudgets';
const PODS = '/api/v1/namespaces/default/pods';
const FLEETS = '/apis/acme.io/v1/namespaces/default';

/** A custom kind whose operator creates Pods itself. */
const kind = (plural: string, name: string, subresources: object): object => ({
  metadata: { name: `${plural}.acme.io` },
  spec: {
    group: 'acme.io',
    scope: 'Namespaced',
    names: { plural, singular: name.toLowerCase(), kind: name },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
        subresources,
      },
    ],
  },
});

describe('a PodDisruptionBudget for the Pods of a custom resource', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(0);
    const scale = { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' };
    const crds = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
    await cluster.create(crds, kind('fleets', 'Fleet', { scale }));
    await cluster.create(crds, kind('rafts', 'Raft', {}));
    for (const plural of ['fleets', 'rafts'])
      await cluster.until(`${FLEETS}/${plural}`, (body) => body !== undefined, `${plural} are served`);
  });
  after(() => cluster.close());

  /** Creates an object with three Pods, and a budget that allows one eviction. */
  const guard = async (plural: string, name: string): Promise<string> => {
    const owner = await cluster.create(`${FLEETS}/${plural}`, {
      apiVersion: 'acme.io/v1',
      kind: name,
      metadata: { name: plural },
      spec: { replicas: 3 },
    });
    const reference = { apiVersion: 'acme.io/v1', kind: name, name: plural, uid: owner.metadata.uid, controller: true };
    for (const name of [1, 2, 3].map((i) => `${plural}-${i}`)) {
      await cluster.create(PODS, {
        metadata: { name, labels: { app: plural }, ownerReferences: [reference] },
        spec: { containers: [{ name: 'main', image: 'x' }] },
      });
      await cluster.patch(`${PODS}/${name}/status`, { status: { conditions: [{ type: 'Ready', status: 'True' }] } });
    }
    const spec = { maxUnavailable: 1, selector: { matchLabels: { app: plural } } };
    await cluster.create(BUDGETS, { metadata: { name: plural }, spec });
    return `${BUDGETS}/${plural}`;
  };

  it('expects as many Pods as its scale reports', async () => {
    const { status } = await cluster.until(
      await guard('fleets', 'Fleet'),
      (body) => body.status.disruptionsAllowed === 1,
      'one may go',
    );
    assert.deepEqual([status.expectedPods, status.desiredHealthy, status.currentHealthy], [3, 2, 3]);
  });

  it('allows no eviction, and reports why, when the kind has no scale', async () => {
    const conditionOf = ({ status }: Body): Body => status.conditions?.[0];
    const budget = await cluster.until(
      await guard('rafts', 'Raft'),
      (body) => conditionOf(body)?.reason === 'SyncFailed',
      'it cannot count',
    );
    assert.equal(conditionOf(budget).message, 'rafts.acme.io does not implement the scale subresource');
    assert.equal(budget.status.disruptionsAllowed, 0);
  });
});

test('an eviction that is allowed while the Pods are counted is not forgotten', async () => {
  const cluster = fakeCluster();
  const { registry, definition, errors } = cluster;
  const [pods, budgets] = [definition('', 'pods'), definition('policy', 'poddisruptionbudgets')];
  const labels = { app: 'web' };
  for (const name of ['a', 'b'])
    registry.cache(pods).put({
      kind: 'Pod',
      apiVersion: 'v1',
      metadata: { name, namespace: 'default', labels },
      spec: { nodeName: 'node-1' },
      status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
    });
  await registry.create(budgets, 'default', {
    kind: 'PodDisruptionBudget',
    apiVersion: 'policy/v1',
    metadata: { name: 'web' },
    spec: { minAvailable: 1, selector: { matchLabels: labels } },
    status: {},
  });
  const cache = registry.cache(budgets);
  const update = registry.update.bind(registry);
  const disruptedPods = { a: timestamp(cluster.clock.wallMs()) };
  let isEvicted = false;
  registry.update = async (...call) => {
    const stored = cache.get('default', 'web')?.object();
    if (!isEvicted && stored !== undefined) {
      isEvicted = true;
      cache.put({ ...stored, status: { disruptionsAllowed: 0, disruptedPods } });
    }
    return update(...call);
  };
  const stop = await controllerOf(
    disruptionController({ discovery: cluster.catalog, scales: localScales(cluster) }),
    cluster,
  ).start();
  await cluster.clock.turn();
  await stop();
  const { status } = (await registry.get(budgets, 'default', 'web')) as Body;
  assert.deepEqual([status.disruptionsAllowed, status.currentHealthy, status.disruptedPods], [0, 1, disruptedPods]);
  assert.deepEqual(errors, []);
});
