import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { template, Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const APPS = '/apis/apps/v1/namespaces/default';
const PODS = '/api/v1/namespaces/default/pods';

const deployment = (name: string, spec: object): object => ({
  metadata: { name },
  spec: { replicas: 3, selector: { matchLabels: { app: name } }, template: template(name, 'one'), ...spec },
});
const isDone =
  (replicas: number) =>
  ({ metadata, status }: Body): boolean =>
    status.observedGeneration >= metadata.generation &&
    status.updatedReplicas === replicas &&
    status.replicas === replicas &&
    status.availableReplicas === replicas;

describe('a Deployment', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start();
  });
  after(() => cluster.close());

  const setsOf = async (name: string): Promise<Body[]> => {
    const { items } = await cluster.get(`${APPS}/replicasets?labelSelector=app%3D${name}`);
    const revision = ({ metadata }: Body): number => Number(metadata.annotations['deployment.kubernetes.io/revision']);
    return items.sort((a: Body, b: Body) => revision(a) - revision(b));
  };
  const conditionOf = ({ status }: Body, type: string): Body =>
    status.conditions.find((one: Body) => one.type === type);

  it('runs its Pods, and reports its progress', async () => {
    await cluster.create(`${APPS}/deployments`, deployment('web', {}));
    const done = await cluster.until(`${APPS}/deployments/web`, isDone(3), 'three Pods are available');
    const [set] = await setsOf('web');
    assert.equal(set.metadata.name, `web-${set.metadata.labels['pod-template-hash']}`);
    assert.equal(conditionOf(done, 'Available').reason, 'MinimumReplicasAvailable');
    assert.equal(conditionOf(done, 'Progressing').reason, 'NewReplicaSetAvailable');
    assert.equal(
      conditionOf(done, 'Progressing').message,
      `ReplicaSet "${set.metadata.name}" has successfully progressed.`,
    );
    assert.equal(done.metadata.generation, 1);
    const { items } = await cluster.get(`${PODS}?labelSelector=app%3Dweb`);
    assert.deepEqual(new Set(items.map(({ spec }: Body) => spec.nodeName)).size, 3, 'on three nodes');
    assert.equal(new Set(items.map(({ status }: Body) => status.podIP)).size, 3);
    for (const { metadata, status } of items) {
      assert.ok(metadata.name.startsWith(`${set.metadata.name}-`));
      assert.equal(metadata.ownerReferences[0].uid, set.metadata.uid);
      assert.equal(status.phase, 'Running');
    }
    const reported = await cluster.events('web');
    assert.deepEqual(reported, [`ScalingReplicaSet: Scaled up replica set ${set.metadata.name} from 0 to 3`]);
  });

  it('rolls a new template out within its limits, and back again', async () => {
    const limits = { maxSurge: 1, maxUnavailable: 0 };
    await cluster.create(`${APPS}/deployments`, deployment('roll', { strategy: { rollingUpdate: limits } }));
    await cluster.until(`${APPS}/deployments/roll`, isDone(3), 'the first revision runs');
    await cluster.patch(`${APPS}/deployments/roll`, { spec: { template: template('roll', 'two') } });
    // The Deployment's status may count more, because it adds up statuses that lag behind the sizes.
    const seen: (readonly [size: number, available: number])[] = [];
    const keep = ({ items }: Body): boolean => {
      const sum = (of: (set: Body) => number | undefined): number =>
        items.reduce((total: number, set: Body) => total + (of(set) ?? 0), 0);
      seen.push([sum(({ spec }) => spec.replicas), sum(({ status }) => status.availableReplicas)]);
      return items.some(({ spec }: Body) => spec.replicas === 0 && spec.template.spec.containers[0].image !== 'two');
    };
    await cluster.until(`${APPS}/replicasets?labelSelector=app%3Droll`, keep, 'the first revision is scaled down');
    await cluster.until(`${APPS}/deployments/roll`, isDone(3), 'the second revision runs');
    assert.deepEqual(
      seen.filter(([size, available]) => size > 4 || available < 3),
      [],
      'never more Pods than the surge allows, or fewer available ones than wanted',
    );
    const [first, second] = await setsOf('roll');
    assert.deepEqual([first.spec.replicas, second.spec.replicas], [0, 3]);
    await cluster.patch(`${APPS}/deployments/roll`, { spec: { template: template('roll', 'one') } });
    await cluster.until(`${APPS}/deployments/roll`, isDone(3), 'the first revision runs again');
    const [, newest] = await setsOf('roll');
    assert.equal(newest.metadata.uid, first.metadata.uid);
    assert.equal(newest.metadata.annotations['deployment.kubernetes.io/revision'], '3');
    assert.equal(newest.metadata.annotations['deployment.kubernetes.io/revision-history'], '1');
  });

  it('waits for the last old Pod with the strategy Recreate', async () => {
    await cluster.create(`${APPS}/deployments`, deployment('anew', { strategy: { type: 'Recreate' } }));
    await cluster.until(`${APPS}/deployments/anew`, isDone(3), 'the first revision runs');
    await cluster.patch(`${APPS}/deployments/anew`, { spec: { template: template('anew', 'two') } });
    let mixed = false;
    await cluster.until(
      `${PODS}?labelSelector=app%3Danew`,
      ({ items }) => {
        const images = items.map(({ spec }: Body) => spec.containers[0].image);
        mixed ||= new Set(images).size > 1;
        return images.length === 3 && images.every((image: string) => image === 'two');
      },
      'only new Pods are there',
    );
    assert.ok(!mixed, 'old and new Pods at the same time');
  });

  it('stops midway when it is paused, but still scales', async () => {
    await cluster.create(`${APPS}/deployments`, deployment('paused', { paused: true }));
    const paused = await cluster.until(
      `${APPS}/deployments/paused`,
      ({ status }) => status.conditions !== undefined,
      'reported',
    );
    assert.equal(conditionOf(paused, 'Progressing').reason, 'DeploymentPaused');
    assert.deepEqual(await setsOf('paused'), []);
    await cluster.patch(`${APPS}/deployments/paused`, { spec: { paused: false } });
    await cluster.until(`${APPS}/deployments/paused`, isDone(3), 'it goes on');
    await cluster.patch(`${APPS}/deployments/paused`, { spec: { paused: true, template: template('paused', 'two') } });
    await cluster.patch(`${APPS}/deployments/paused`, { spec: { replicas: 5 } });
    await cluster.until(`${APPS}/deployments/paused`, ({ status }) => status.availableReplicas === 5, 'five old Pods');
    assert.equal((await setsOf('paused')).length, 1);
  });

  it('reports a lack of progress when its deadline has passed', async () => {
    const never = template('stuck', 'one', { 'simulation.keelson/ready': 'false' });
    await cluster.create(`${APPS}/deployments`, deployment('stuck', { template: never, progressDeadlineSeconds: 1 }));
    const stuck = await cluster.until(
      `${APPS}/deployments/stuck`,
      (body) =>
        body.status.conditions !== undefined && conditionOf(body, 'Progressing')?.reason === 'ProgressDeadlineExceeded',
      'the deadline passes',
    );
    assert.equal(conditionOf(stuck, 'Progressing').status, 'False');
    assert.equal(conditionOf(stuck, 'Available').status, 'False');
  });

  it('keeps the configured number of old revisions', async () => {
    await cluster.create(`${APPS}/deployments`, deployment('short', { revisionHistoryLimit: 1 }));
    for (const image of ['two', 'three', 'four']) {
      await cluster.until(`${APPS}/deployments/short`, isDone(3), `before ${image}`);
      await cluster.patch(`${APPS}/deployments/short`, { spec: { template: template('short', image) } });
    }
    const two = ({ items }: Body): boolean => items.length === 2;
    await cluster.until(
      `${APPS}/replicasets?labelSelector=app%3Dshort`,
      two,
      'the newest and one old ReplicaSet are left',
    );
  });

  it('is deleted with its Pods', async () => {
    await cluster.remove(`${APPS}/deployments/web`);
    await cluster.until(`${PODS}?labelSelector=app%3Dweb`, ({ items }) => items.length === 0, 'its Pods are gone');
  });
});
