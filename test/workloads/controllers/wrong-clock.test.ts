import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import type { ControllerRecord } from '../../../apiserver/controller-api/record.ts';
import { Ages } from '../../../apiserver/controller-runner/ages.ts';
import { BASELINE_FEATURES, featuresOf } from '../../../apiserver/scheme/features.ts';
import { daemonSetController } from '../../../workloads/controllers/apps/daemon-set.ts';
import { deploymentController } from '../../../workloads/controllers/apps/deployment.ts';
import { replicaSetController } from '../../../workloads/controllers/apps/replica-set.ts';
import { statefulSetController } from '../../../workloads/controllers/apps/stateful-set.ts';
import { autoscalingController } from '../../../workloads/controllers/autoscaling/horizontal.ts';
import { cronJobController } from '../../../workloads/controllers/batch/cron-job.ts';
import { jobController } from '../../../workloads/controllers/batch/job.ts';
import { ttlAfterFinishedController } from '../../../workloads/controllers/batch/ttl-after-finished.ts';
import { cleaningController } from '../../../workloads/controllers/certificates/cleaning.ts';
import { taintEvictionController } from '../../../workloads/controllers/core/taint-eviction.ts';
import { serviceCidrController } from '../../../workloads/controllers/network/service-cidrs.ts';
import { disruptionController } from '../../../workloads/controllers/policy/disruption.ts';
import { staleDisruptionController } from '../../../workloads/controllers/policy/stale-disruptions.ts';
import { untilEvictionMs } from '../../../workloads/controllers/resource/device-eviction.ts';
import { WORKLOAD_LIMITS } from '../../../workloads/limits.ts';
import { nodeHeartbeat } from '../../../workloads/nodes/node-heartbeat.ts';
import { simulatedNodes } from '../../../workloads/nodes/node-objects.ts';
import { podRunner } from '../../../workloads/nodes/pod-runner.ts';
import { deviceWaitOf } from '../../../workloads/scheduler/devices/readiness.ts';
import { ManualClock } from '../../apiserver/kit/manual-clock.ts';
import { type Body, node, pod, type Storage, storageCluster } from '../storage/kit.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const labels = { app: 'work' };
const selector = { matchLabels: labels };
const template = { metadata: { labels }, ...pod([]) };
const jobSpec = { template: { metadata: { labels }, ...pod([], { restartPolicy: 'Never' }) } };

const start = (t: TestContext, recordsOf: (clock: ManualClock) => ControllerRecord): Storage =>
  storageCluster(t, (clock) => [recordsOf(clock)], { sharesClock: true });
const now = ({ clock }: Storage): string => timestamp(clock.wallMs());
const hasReason = ({ status }: Body, wanted: string): boolean =>
  status.conditions?.some(({ reason }: Body) => reason === wanted) === true;
const createJob = (s: Storage, spec: object): Promise<void> =>
  s.create('job', 'j', { spec: { manualSelector: true, selector, ...jobSpec, ...spec } });

function report(s: Storage, phase: string, type: string, status: string): Promise<void> {
  const conditions = [{ type, status, lastTransitionTime: now(s) }];
  return s.change('pod', `${s.list('pod')[0].metadata.name}/status`, (draft) =>
    Object.assign(draft.status, { phase, conditions }),
  );
}

/** A wait that counts from a time that `begin` stores. */
interface Wait {
  readonly record: (clock: ManualClock) => ControllerRecord;
  readonly waitMs: number;
  readonly begin: (s: Storage) => Promise<void>;
  readonly isOver: (s: Storage) => boolean;
}

const availability = (kind: 'replicaSet' | 'statefulSet' | 'daemonSet', record: Wait['record']): Wait => ({
  record,
  waitMs: MINUTE,
  async begin(s) {
    await s.create('node', 'a', node());
    await s.create(kind, 'web', { spec: { selector, template, minReadySeconds: 60 } });
    await report(s, 'Running', 'Ready', 'True');
  },
  isOver: (s) => s.list(kind).some(({ status }) => (status.availableReplicas ?? status.numberAvailable) === 1),
});

const failure = (spec: object): Wait => ({
  record: jobController,
  waitMs: 10_000,
  begin: (s) => createJob(s, spec).then(() => report(s, 'Failed', 'Ready', 'False')),
  isOver: (s) => s.list('pod').length === 2,
});

const simulatedPod = (annotations: object, spec: object, phase: string): Wait => ({
  record: (clock) => podRunner(simulatedNodes(1), clock),
  waitMs: MINUTE,
  begin: (s) =>
    s.create('pod', 'p', {
      metadata: { annotations: { 'simulation.keelson/start-seconds': '0', ...annotations } },
      ...pod([], { nodeName: 'node-1', ...spec }),
    }),
  isOver: (s) => s.list('pod')[0].status.phase === phase,
});

const WAITS: Readonly<Record<string, Wait>> = {
  "a ReplicaSet's minReadySeconds": availability('replicaSet', () => replicaSetController),
  "a StatefulSet's minReadySeconds": availability('statefulSet', () => statefulSetController),
  "a DaemonSet's minReadySeconds": availability('daemonSet', daemonSetController),
  "a Deployment's progress deadline": {
    record: () => deploymentController,
    waitMs: MINUTE,
    begin: (s) => s.create('deployment', 'web', { spec: { selector, template, progressDeadlineSeconds: 60 } }),
    isOver: (s) => hasReason(s.list('deployment')[0], 'ProgressDeadlineExceeded'),
  },
  "a Job's deadline": {
    record: jobController,
    waitMs: MINUTE,
    begin: (s) => createJob(s, { activeDeadlineSeconds: 60 }),
    isOver: (s) => hasReason(s.list('job')[0], 'DeadlineExceeded'),
  },
  "a Job's back-off": failure({}),
  "an index's back-off": failure({ completionMode: 'Indexed', completions: 1, backoffLimitPerIndex: 2 }),
  "a Job's TTL": {
    record: () => ttlAfterFinishedController,
    waitMs: MINUTE,
    begin: (s) => createJob(s, { ttlSecondsAfterFinished: 60 }).then(() => complete(s, 'j')),
    isOver: (s) => s.list('job').every(({ metadata }) => metadata.deletionTimestamp),
  },
  'a toleration': {
    record: taintEvictionController,
    waitMs: MINUTE,
    async begin(s) {
      const taint = { key: 'broken', effect: 'NoExecute' };
      await s.create('node', 'a', { ...node(), spec: { taints: [{ ...taint, timeAdded: now(s) }] } });
      await s.create('pod', 'p', pod([], { nodeName: 'a', tolerations: [{ ...taint, tolerationSeconds: 60 }] }));
    },
    isOver: (s) => s.list('pod').every(({ metadata }) => metadata.deletionTimestamp),
  },
  'the wait for a missing node': {
    record: taintEvictionController,
    waitMs: 40_000,
    begin: (s) => s.create('pod', 'p', pod([], { nodeName: 'lost' })),
    isOver: (s) => s.list('pod').length === 0,
  },
  "a budget's wait for an eviction": {
    record: () => disruptionController({} as Body),
    waitMs: 2 * MINUTE,
    async begin(s) {
      await s.create('pod', 'p', template);
      await s.create('budget', 'b', { spec: { selector, minAvailable: 0 } });
      await s.change('budget', 'b/status', ({ status }) => (status.disruptedPods = { p: now(s) }));
    },
    isOver: (s) => s.list('budget')[0].status.disruptedPods === undefined,
  },
  'a stale disruption': {
    record: () => staleDisruptionController,
    waitMs: 2 * MINUTE,
    begin: (s) => s.create('pod', 'p', template).then(() => report(s, 'Running', 'DisruptionTarget', 'True')),
    isOver: (s) => s.list('pod')[0].status.conditions[0].status === 'False',
  },
  "a ServiceCIDR's grace period": {
    record: () => serviceCidrController,
    waitMs: 10_000,
    begin: (s) =>
      s.create('serviceCidr', 'c', { spec: { cidrs: ['10.9.0.0/24'] } }).then(() => s.remove('serviceCidr', 'c')),
    isOver: (s) => s.list('serviceCidr').length === 0,
  },
  "a simulated container's run": simulatedPod(
    { 'simulation.keelson/run-seconds': '60' },
    { restartPolicy: 'Never' },
    'Succeeded',
  ),
  "a simulated Pod's deadline": simulatedPod({}, { activeDeadlineSeconds: 60 }, 'Failed'),
};

function complete(s: Storage, name: string): Promise<void> {
  const conditions = ['SuccessCriteriaMet', 'Complete'].map((type) => ({
    type,
    status: 'True',
    lastTransitionTime: now(s),
  }));
  const status = { startTime: now(s), completionTime: now(s), conditions };
  return s.change('job', `${name}/status`, (draft) => (draft.status = status));
}

for (const [name, { record, waitMs, begin, isOver }] of Object.entries(WAITS))
  for (const [how, offsetMs, isNewLeader] of [
    ["another master's clock is ahead", 2 * DAY, true],
    ['a clock that was behind is corrected', -2 * DAY, false],
  ] as const)
    test(`${name} keeps its length if ${how}`, async (t) => {
      const s = start(t, record);
      s.clock.wallSetMs = offsetMs;
      await s.lead();
      await begin(s);
      s.clock.wallSetMs = 0;
      if (isNewLeader) await s.lead();
      for (const kind of ['job', 'pod', 'deployment', 'budget', 'serviceCidr'] as const)
        for (const { metadata } of s.list(kind))
          await s.change(kind, metadata.name, (draft) => (draft.metadata.labels = { ...metadata.labels, new: '' }));
      await s.advance(waitMs - 7_000);
      assert.equal(isOver(s), false);
      await s.advance(10_000);
      assert.equal(isOver(s), true);
    });

test('a Job that started in the future completes', async (t) => {
  const s = start(t, jobController);
  s.clock.wallSetMs = 2 * DAY;
  await s.lead();
  await createJob(s, {});
  s.clock.wallSetMs = 0;
  await report(s, 'Succeeded', 'Ready', 'False');
  const { completionTime, startTime } = s.list('job')[0].status;
  assert.equal(completionTime, startTime);
});

test('a simulated node continues its heartbeats after the clock was ahead', async (t) => {
  const s = start(t, () => nodeHeartbeat(simulatedNodes(1)));
  s.clock.wallSetMs = 2 * DAY;
  await s.create('namespace', 'kube-node-lease', {});
  await s.lead();
  s.clock.wallSetMs = 0;
  await s.advance(MINUTE);
  const times = [s.list('lease')[0].spec.renewTime, s.list('node')[0].status.conditions[0].lastHeartbeatTime];
  for (const time of times) assert.ok(Date.parse(time) <= s.clock.wallMs(), time);
});

test('an autoscaler keeps its interval when the clock is set back', async () => {
  const autoscaler = { metadata: {}, spec: { scaleTargetRef: {}, maxReplicas: 1 }, status: {} };
  let [nowMs, reads] = [0, 0];
  const read = async () => {
    reads++;
    return { spec: {}, status: {} };
  };
  const record = autoscalingController({ scales: { read } } as Body, { syncMs: 15_000 } as Body);
  const clock = { nowMs: () => nowMs, wallMs: () => (nowMs === 0 ? 2 * DAY : nowMs) };
  const none = (): void => undefined;
  const tools: Body = { get: () => autoscaler, update: none, again: none, clock, features: BASELINE_FEATURES };
  for (nowMs of [0, 14_000, 15_000]) await record.reconcile({ namespace: '', name: '' }, tools);
  assert.equal(reads, 2);
});

const FUTURE = timestamp(2 * DAY);

function toolsAtZero(more: object = {}): Body {
  const clock = new ManualClock(0);
  return { clock, ageMs: new Ages(clock).now(), features: featuresOf('1.37'), ...more };
}

test('a certificate request from the future is kept for a day', async () => {
  const request = { metadata: { creationTimestamp: FUTURE }, status: {} };
  const delays: number[] = [];
  const tools = toolsAtZero({ get: () => request, again: (ms: number) => delays.push(ms) });
  await cleaningController.reconcile({ namespace: '', name: '' }, tools);
  assert.deepEqual(delays, [DAY]);
});

test('a device taint from the future is tolerated from now, unless a user has planned it', () => {
  const results = [{ tolerations: [{ operator: 'Exists', tolerationSeconds: 60 }] }];
  const claim: Body = { status: { allocation: { devices: { results } } } };
  const spec = { deviceSelector: {}, taint: { timeAdded: FUTURE } };
  const leftMs = (creationTimestamp: string): number =>
    untilEvictionMs(toolsAtZero(), claim, { metadata: { creationTimestamp }, spec } as Body);
  assert.deepEqual([FUTURE, timestamp(0)].map(leftMs), [MINUTE, 2 * DAY + MINUTE]);
});

test('the wait for a device that was allocated in the future keeps its length', () => {
  const allocation = { allocationTimestamp: FUTURE, devices: { results: [{ bindingConditions: ['Attached'] }] } };
  const claim: Body = { metadata: {}, status: { allocation } };
  assert.equal(deviceWaitOf([claim], toolsAtZero())?.leftMs, WORKLOAD_LIMITS.deviceBindingMs);
});

/** Creates a CronJob 30 s after a full ten minutes, on a clock that is off by `offsetMs`. */
async function withCronJob(t: TestContext, { offsetMs = 0, spec = {} } = {}) {
  const s = start(t, cronJobController);
  const periodMs = 10 * MINUTE;
  await s.advance(periodMs - (s.clock.wallMs() % periodMs) + 30_000);
  const first = Math.floor(s.clock.wallMs() / MINUTE);
  s.clock.wallSetMs = offsetMs;
  await s.lead();
  await s.create('cronJob', 'c', { spec: { schedule: '*/10 * * * *', jobTemplate: { spec: jobSpec }, ...spec } });
  return {
    ...s,
    /** The Jobs, by their minute since the CronJob's creation. */
    runs: () =>
      s
        .list('job')
        .map(({ metadata }) => metadata.name.replace(/c-(\d+)/, (_: string, at: string) => Number(at) - first)),
    nameOf: (minute: number) => `c-${first + minute}`,
    removeJob: (name: string) =>
      s.remove('job', name).then(() => s.change('job', name, ({ metadata }) => delete metadata.finalizers)),
    warnings: () => s.events.filter((event) => event === 'c TimeInFuture').length,
    set: (ms: number): Promise<void> => {
      s.clock.wallSetMs = ms;
      return s.advance(5_000);
    },
  };
}

test('after a run in the future, a CronJob runs at each scheduled time, also at that of the run', async (t) => {
  const s = await withCronJob(t);
  await s.set(20 * MINUTE);
  await s.set(0);
  assert.deepEqual([s.runs(), s.warnings()], [['20'], 1]);
  await s.advance(10 * MINUTE);
  await s.lead();
  await s.advance(10 * MINUTE);
  await s.lead();
  assert.deepEqual([s.runs(), s.warnings()], [['10', '20', '20b'], 1]);
});

test('a CronJob whose next time has run early runs once more, and keeps the newer Job', async (t) => {
  const s = await withCronJob(t, { spec: { successfulJobsHistoryLimit: 1 } });
  await s.set(15 * MINUTE);
  await complete(s, s.nameOf(10));
  await s.set(0);
  await s.advance(10 * MINUTE);
  await complete(s, `${s.nameOf(10)}b`);
  const { active, lastSuccessfulTime } = s.list('cronJob')[0].status;
  assert.deepEqual(
    [s.runs(), active, lastSuccessfulTime],
    [['10b'], undefined, s.list('job')[0].status.completionTime],
  );
  await s.removeJob(`${s.nameOf(10)}b`);
  assert.deepEqual(s.runs(), []);
});

test('a CronJob that was created in the future runs at its next time', async (t) => {
  const s = await withCronJob(t, { offsetMs: 2 * DAY });
  await s.set(0);
  assert.deepEqual([s.runs(), s.warnings()], [[], 1]);
  await s.advance(10 * MINUTE);
  assert.deepEqual(s.runs(), ['10']);
});

test("a CronJob's timer follows a clock that was behind", async (t) => {
  const s = await withCronJob(t, { offsetMs: -8 * MINUTE });
  await s.set(0);
  assert.deepEqual(s.runs(), ['0']);
});

for (const [how, offsetMs] of [
  ["the next master's clock is 50 s behind", -50_000],
  ['the clock is days behind for a moment', -2 * DAY],
] as const)
  test(`a CronJob repeats no run if ${how}`, async (t) => {
    const s = await withCronJob(t);
    await s.advance(10 * MINUTE);
    await s.removeJob(s.nameOf(10));
    s.clock.wallSetMs = offsetMs;
    await s.lead();
    await s.advance(MINUTE);
    await s.set(0);
    assert.deepEqual(s.runs(), []);
  });
