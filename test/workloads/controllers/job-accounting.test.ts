import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { type TestContext, test } from 'node:test';
import type { ControllerRecord } from '../../../apiserver/controller-api/record.ts';
import { BASELINE_FEATURES } from '../../../apiserver/scheme/features.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { jobController } from '../../../workloads/controllers/batch/job.ts';
import { JobBackoff } from '../../../workloads/controllers/batch/job-backoff.ts';
import { jobOrphansController } from '../../../workloads/controllers/batch/job-orphans.ts';
import { isEnough } from '../../../workloads/controllers/batch/job-policies.ts';
import { countEnded, TRACKING } from '../../../workloads/controllers/batch/job-tracking.ts';
import { type Body, denied, pod, storageCluster } from '../storage/kit.ts';

const labels = { app: 'work' };
const INDEX = 'batch.kubernetes.io/job-completion-index';

async function withJob(t: TestContext, spec: object, controller = jobController(), ...others: ControllerRecord[]) {
  let clock: Clock | undefined;
  const s = storageCluster(t, (manual) => {
    clock = manual;
    return [controller, ...others];
  });
  const template = { metadata: { labels }, ...pod([], { restartPolicy: 'Never' }) };
  await s.create('job', 'j', { spec: { manualSelector: true, selector: { matchLabels: labels }, template, ...spec } });
  return {
    ...s,
    wallMs: (): number => clock?.wallMs() ?? assert.fail('the controller has not started'),
    names: (): string[] => s.list('pod').map(({ metadata }) => metadata.name),
    orphan: (name: string, metadata: object) =>
      s.create('pod', name, { ...template, metadata: { labels, ...metadata } }),
    report: (name: string | undefined, phase: string) =>
      s.change('pod', `${name}/status`, ({ status }) => (status.phase = phase)),
    conditions: async () => (await s.get('job', 'j')).status.conditions?.map(({ type }: Body) => type),
  };
}

test('a Job pauses for 10 s after a failure although its Pod is gone, but not after a suspension', async (t) => {
  const s = await withJob(t, {});
  await s.lead();
  for (const suspend of [true, false]) await s.change('job', 'j', ({ spec }) => (spec.suspend = suspend));
  assert.equal(s.names().length, 1);
  const [name = ''] = s.names();
  // A deletion is stamped with the real time, so a condition dates the failure on the controller's clock.
  const failedMs = Math.floor(s.wallMs() / 1000) * 1000;
  const unready = { type: 'Ready', status: 'False', lastTransitionTime: new Date(failedMs).toISOString() };
  await s.change('pod', `${name}/status`, ({ status }) => (status.conditions = [unready]));
  await s.remove('pod', name);
  await s.advance(failedMs + 9500 - s.wallMs());
  assert.deepEqual([s.names(), (await s.get('job', 'j')).status.failed], [[], 1]);
  await s.advance(failedMs + 10_000 - s.wallMs());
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

for (const late of ['adoption', 'cleanup'])
  test(`an orphan with the tracking finalizer is counted if its ${late} is written last`, async (t) => {
    const gate = new EventEmitter();
    const [held, released] = [once(gate, 'held'), once(gate, 'released')];
    const delayed = (record: ControllerRecord): ControllerRecord => ({
      ...record,
      reconcile(key, tools) {
        const update = tools.update.bind(tools);
        tools.update = async (...call: [Body, Body, Body, Body?]): Promise<Body> => {
          gate.emit('held');
          await released;
          return update(...call);
        };
        return record.reconcile(key, tools);
      },
    });
    const s = await (late === 'adoption'
      ? withJob(t, {}, delayed(jobController()), jobOrphansController)
      : withJob(t, {}, jobController(), delayed(jobOrphansController)));
    await s.orphan('old', { finalizers: [TRACKING] });
    await s.lead();
    await held;
    const { ownerReferences, finalizers } = (await s.get('pod', 'old')).metadata;
    gate.emit('released');
    assert.deepEqual(
      [ownerReferences?.length, finalizers],
      late === 'adoption' ? [undefined, undefined] : [1, [TRACKING]],
    );
    await s.advance();
    assert.deepEqual((await s.get('pod', 'old')).metadata.finalizers, [TRACKING]);
    await s.report('old', 'Succeeded');
    assert.deepEqual([s.names(), await s.conditions()], [['old'], ['SuccessCriteriaMet', 'Complete']]);
    assert.equal((await s.get('pod', 'old')).metadata.finalizers, undefined);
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

test('a deleted Job reports on its Pods, and neither keeps nor replaces them', async (t) => {
  const s = await withJob(t, { completions: 3, parallelism: 3, backoffLimit: 0 });
  await s.change('job', 'j', ({ metadata }) => (metadata.finalizers = ['example.com/keep']));
  await s.lead();
  await s.stop();
  const [first, second = '', third] = s.names();
  await s.report(first, 'Succeeded');
  await s.remove('job', 'j');
  await s.remove('pod', second);
  await s.lead();
  await s.advance(60_000);
  const { active, succeeded, conditions } = (await s.get('job', 'j')).status;
  assert.deepEqual([s.names(), active, succeeded, conditions], [[first, third], 1, 1, undefined]);
  assert.ok(s.list('pod').every(({ metadata }) => metadata.finalizers === undefined));
});

test('failures whose pause is over are replaced in batches, with one call between them', () => {
  const backoff = new JobBackoff();
  const job: Body = { metadata: {}, spec: { backoffLimitPerIndex: 1 }, status: {} };
  const failAt = (ms: number): number => {
    const failed: Body = {
      metadata: { uid: `${ms}`, creationTimestamp: '1970-01-01T00:00:01Z' },
      status: { phase: 'Failed' },
    };
    return backoff.observe(job, [failed], { nowMs: ms, ageMs: (_, time) => ms - Number(time) });
  };
  assert.deepEqual([50_000, 50_500, 51_100, 51_200].map(failAt), [51_000, 51_000, 51_000, 52_200]);
});

test('a new suspended Job gets its status after a pause, and keeps what another writer has added', async () => {
  const metadata = { generation: 1, creationTimestamp: '1970-01-01T00:00:00Z' };
  const job = { metadata, spec: { suspend: true, template: pod([]) }, status: {} };
  const writtenAt = async (ms: number, status: Body): Promise<Body> => {
    const [draft, none] = [{ status }, () => []];
    const update = async (_: unknown, __: unknown, change: Body) => change(draft);
    const reads = { get: () => job, controlledBy: none, orphans: none, clock: { wallMs: () => ms } };
    const tools: Body = { ...reads, update, again: none, event: none, features: BASELINE_FEATURES };
    await jobController().reconcile({ namespace: '', name: '' }, tools);
    return draft.status.conditions?.[0].type;
  };
  assert.equal(await writtenAt(1_000, {}), undefined);
  assert.equal(await writtenAt(2_000, {}), 'Suspended');
  assert.equal(await writtenAt(2_000, { conditions: [{ type: 'Other' }] }), 'Other');
});

test('an index that fails after the outcome is decided is still listed', async (t) => {
  const s = await withJob(t, { completionMode: 'Indexed', completions: 2, parallelism: 2, backoffLimitPerIndex: 0 });
  await s.lead();
  await s.stop();
  await s.change('job', 'j/status', ({ status }) => (status.conditions = [{ type: 'FailureTarget', status: 'True' }]));
  await s.report(s.names()[0], 'Failed');
  await s.lead();
  assert.equal((await s.get('job', 'j')).status.failedIndexes, '0');
});

test('a success policy with an empty list of indexes is never met', () => {
  assert.equal(isEnough({ spec: { successPolicy: { rules: [{ succeededIndexes: '' }] } } } as Body, '1'), undefined);
});

test('an index that succeeded before a scale-down counts its failures when it runs again', async (t) => {
  const s = await withJob(t, { completionMode: 'Indexed', completions: 2, parallelism: 2, backoffLimitPerIndex: 1 });
  const end = (phase: string) =>
    s.report(s.list('pod').findLast(({ status }) => status.phase === 'Pending').metadata.name, phase);
  await s.lead();
  await end('Succeeded');
  for (const n of [1, 2])
    await s.change('job', 'j', ({ spec }) => Object.assign(spec, { completions: n, parallelism: n }));
  await end('Failed');
  await s.advance(60_000);
  await end('Failed');
  assert.equal((await s.get('job', 'j')).status.failedIndexes, '1');
});

test('a Pod that vanishes uncounted is replaced after a second', () => {
  const backoff = new JobBackoff();
  const observe = (active: number, ms: number) =>
    backoff.observe({ metadata: {}, status: { active } } as Body, [], { nowMs: ms, ageMs: () => 0 });
  assert.deepEqual([observe(1, 5_000), observe(0, 5_100)], [6_000, 6_000]);
});
