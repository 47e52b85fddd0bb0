import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Cluster } from '../../embed/keelson.d.ts';
import { startCluster } from '../../embed/start-cluster.ts';
import { ask } from './ask.ts';

/** Jobs whose Pods fail, on a clock that the test advances, so that backoff takes no time. */
describe('a Job with failing Pods', { timeout: 120_000 }, () => {
  let cluster: Cluster;
  before(async () => {
    cluster = await startCluster({ seed: 1 });
  });
  after(() => cluster.stop());

  // biome-ignore lint/suspicious/noExplicitAny: answers of the API are read as they are.
  const get = async (path: string): Promise<any> => (await ask(cluster.kubeconfig, 'GET', path)).body;
  // biome-ignore lint/suspicious/noExplicitAny: as above.
  const run = async (name: string, spec: object, annotations: object, seconds: number): Promise<any> => {
    const template = {
      metadata: { annotations },
      spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'x' }] },
    };
    await cluster.apply({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name }, spec: { ...spec, template } });
    for (let passed = 0; passed < seconds; passed += 5) await cluster.advance(5_000);
    return get(`/apis/batch/v1/namespaces/default/jobs/${name}`);
  };
  const podsOf = async (name: string): Promise<readonly { metadata: { annotations: Record<string, string> } }[]> =>
    (await get(`/api/v1/namespaces/default/pods?labelSelector=job-name%3D${name}`)).items;
  const failing = { 'simulation.keelson/exit-code': '1' };
  const indexed = { completionMode: 'Indexed', completions: 2, parallelism: 2 };

  it('is complete after two seconds if nothing fails', async () => {
    await run('quick', {}, {}, 0);
    await cluster.advance(2_000);
    assert.equal((await get('/apis/batch/v1/namespaces/default/jobs/quick')).status.succeeded, 1);
  });

  it('tries each index as often as backoffLimitPerIndex allows', async () => {
    const { status } = await run('each', { ...indexed, backoffLimitPerIndex: 1 }, failing, 40);
    assert.deepEqual(
      status.conditions.map(({ type, reason }: Record<string, string>) => `${type} ${reason}`),
      ['FailureTarget FailedIndexes', 'Failed FailedIndexes'],
    );
    assert.deepEqual([status.failedIndexes, status.failed], ['0,1', 4]);
    const tries = (await podsOf('each')).map(({ metadata: { annotations } }) =>
      ['job-completion-index', 'job-index-failure-count'].map((name) => annotations[`batch.kubernetes.io/${name}`]),
    );
    assert.deepEqual(tries.map(String).sort(), ['0,0', '0,1', '1,0', '1,1']);
  });

  it('ends when more indexes failed than maxFailedIndexes allows', async () => {
    const spec = { ...indexed, backoffLimitPerIndex: 0, maxFailedIndexes: 0 };
    const { status } = await run('few', spec, failing, 10);
    assert.equal(status.conditions.at(-1).reason, 'MaxFailedIndexesExceeded');
  });

  it('backs off longer after each failure, and reports once that it gave up', async () => {
    const { status } = await run('twice', { backoffLimit: 1 }, failing, 10);
    assert.equal(status.conditions, undefined, 'it waits for the second try');
    await cluster.advance(20_000);
    const job = await get('/apis/batch/v1/namespaces/default/jobs/twice');
    assert.equal(job.status.conditions.at(-1).reason, 'BackoffLimitExceeded');
    assert.equal((await podsOf('twice')).length, 2);
    const { items } = await get('/api/v1/namespaces/default/events?fieldSelector=reason%3DBackoffLimitExceeded');
    assert.deepEqual(
      items.map(({ count }: { count: number }) => count),
      [1],
    );
  });

  it('deletes the Pods that still run at its deadline, and reports that once', async () => {
    const slow = { 'simulation.keelson/run-seconds': '600' };
    const { status } = await run('late', { activeDeadlineSeconds: 5 }, slow, 15);
    assert.deepEqual(
      status.conditions.map(({ type, reason }: Record<string, string>) => `${type} ${reason}`),
      ['FailureTarget DeadlineExceeded', 'Failed DeadlineExceeded'],
    );
    const { items } = await get('/api/v1/namespaces/default/events?fieldSelector=involvedObject.name%3Dlate');
    assert.deepEqual(
      items.map(({ reason, count }: { reason: string; count: number }) => `${reason} ${count}`),
      ['SuccessfulCreate 1', 'SuccessfulDelete 1', 'DeadlineExceeded 1'],
    );
  });

  it('does not count the Pods that it deletes when it is suspended', async () => {
    const slow = { 'simulation.keelson/run-seconds': '30' };
    await run('rest', { parallelism: 2, completions: 2, backoffLimit: 0 }, slow, 5);
    const path = '/apis/batch/v1/namespaces/default/jobs/rest';
    const suspend = async (suspended: boolean): Promise<void> => {
      const { spec } = await get(path);
      const change = { ...spec, suspend: suspended };
      await cluster.apply({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'rest' }, spec: change });
      await cluster.advance(5_000);
    };
    await suspend(true);
    const { status } = await get(path);
    assert.deepEqual([status.active, status.failed, status.startTime], [undefined, undefined, undefined]);
    assert.equal((await podsOf('rest')).length, 0);
    await suspend(false);
    await cluster.advance(40_000);
    assert.equal((await get(path)).status.succeeded, 2);
  });
});
