import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { jobController } from '../../../workloads/controllers/batch/job.ts';
import { countEnded, TRACKING } from '../../../workloads/controllers/batch/job-tracking.ts';
import { type Body, denied, pod, storageCluster } from '../storage/kit.ts';

const labels = { app: 'work' };
const INDEX = 'batch.kubernetes.io/job-completion-index';

async function withJob(t: TestContext, spec: object, controller = jobController()) {
  const s = storageCluster(t, () => [controller]);
  const template = { metadata: { labels }, ...pod([], { restartPolicy: 'Never' }) };
  await s.create('job', 'j', { spec: { manualSelector: true, selector: { matchLabels: labels }, template, ...spec } });
  return {
    ...s,
    names: (): string[] => s.list('pod').map(({ metadata }) => metadata.name),
    orphan: (name: string, metadata: object) =>
      s.create('pod', name, { ...template, metadata: { labels, ...metadata } }),
    report: (name: string | undefined, phase: string) =>
      s.change('pod', `${name}/status`, ({ status }) => (status.phase = phase)),
    conditions: async () => (await s.get('job', 'j')).status.conditions?.map(({ type }: Body) => type),
  };
}

test('a Job pauses after a failure although its Pod is gone, but not after a suspension', async (t) => {
  const s = await withJob(t, {});
  await s.lead();
  for (const suspend of [true, false]) await s.change('job', 'j', ({ spec }) => (spec.suspend = suspend));
  assert.equal(s.names().length, 1);
  await s.remove('pod', s.names()[0] ?? '');
  assert.deepEqual([s.names(), (await s.get('job', 'j')).status.failed], [[], 1]);
  await s.advance(60_000);
  assert.equal(s.names().length, 1);
});

test('a Job counts an adopted Pod, which names it once', async (t) => {
  const s = await withJob(t, {});
  const { uid } = (await s.get('job', 'j')).metadata;
  await s.orphan('old', { ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name: 'j', uid }] });
  await s.lead();
  await s.report('old', 'Succeeded');
  assert.deepEqual([s.names(), await s.conditions()], [['old'], ['SuccessCriteriaMet', 'Complete']]);
  assert.equal((await s.get('pod', 'old')).metadata.ownerReferences.length, 1);
});

test('a Job that is suspended as its last Pod succeeds is complete', async (t) => {
  const s = await withJob(t, {});
  await s.lead();
  await s.stop();
  await s.report(s.names()[0], 'Succeeded');
  await s.change('job', 'j', ({ spec }) => (spec.suspend = true));
  await s.lead();
  assert.deepEqual(await s.conditions(), ['SuccessCriteriaMet', 'Complete']);
});

test('of several Pods with one index, the running one stays', async (t) => {
  const s = await withJob(t, { completionMode: 'Indexed', completions: 1 });
  for (const name of 'abc') await s.orphan(name, { annotations: { [INDEX]: '0' } });
  await s.report('b', 'Running');
  await s.lead();
  assert.deepEqual(s.names(), ['b']);
});

test('a scale-down releases the deleted Pod of an index that waits for its retry', async (t) => {
  const s = await withJob(t, { completionMode: 'Indexed', completions: 2, parallelism: 2, backoffLimitPerIndex: 3 });
  await s.lead();
  const [first, second = ''] = s.names();
  await s.remove('pod', second);
  await s.change('job', 'j', ({ spec }) => Object.assign(spec, { completions: 1, parallelism: 1 }));
  assert.deepEqual(s.names(), [first]);
});

test('a Job whose Pod cannot be deleted reports its outcome, but does not finish', async (t) => {
  const s = await withJob(t, { activeDeadlineSeconds: 30 }, denied(jobController(), 'remove'));
  await s.lead();
  await s.advance(31_000);
  assert.deepEqual([await s.conditions(), (await s.get('job', 'j')).status.active], [['FailureTarget'], 1]);
});

test("a Job's status lists a bounded number of ended Pods", () => {
  const pods: Body[] = Array.from({ length: 700 }, (_, i) => ({
    metadata: { uid: `${i}`, finalizers: [TRACKING] },
    status: { phase: 'Succeeded' },
  }));
  const first = countEnded({ spec: {}, status: {} } as Body, pods, () => false);
  const second = countEnded({ spec: {}, status: first } as Body, pods.slice(500), () => false);
  assert.deepEqual([second.succeeded, second.uncountedTerminatedPods?.succeeded?.length], [500, 200]);
});
