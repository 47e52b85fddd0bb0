import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerStatus, Pod } from '../../../apiserver/api/core/pod.ts';
import type { Container } from '../../../apiserver/api/core/pod-spec/containers.ts';
import { lifeAt } from '../../../workloads/nodes/pod-life.ts';
import { behaviourOf } from '../../../workloads/nodes/simulation.ts';

const container = (name: string, script: string, more: Partial<Container> = {}): Container => ({
  name,
  image: 'app:1',
  command: ['sh', '-c', script],
  resources: {},
  ...more,
});

/** Returns a function that advances a Pod to a given age in seconds and summarizes its status. */
function lifeOf(spec: Pod['spec'], annotations: Record<string, string> = {}): (second: number) => string {
  const metadata = { annotations: Object.assign(annotations, { 'simulation.keelson/start-seconds': '0' }) };
  const pod = { metadata, spec, status: { phase: 'Pending' } } as unknown as Pod;
  const place = { hostIP: '198.19.0.1', podIP: '198.18.1.1' };
  let now = 0;
  const summary = ({ state, restartCount }: ContainerStatus): string =>
    `${state.waiting?.reason ?? state.terminated?.exitCode ?? 'running'}${'+'.repeat(restartCount)}`;
  return (second) => {
    for (; now <= second; now++)
      for (let i = 0; i < 3; i++)
        pod.status = lifeAt(pod, behaviourOf(pod), { place, nowMs: now * 1000, ageMs: (ms) => now * 1000 - ms }).status;
    const { phase, conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status;
    const holds = conditions.filter(({ type, status }) => /^(Initialized|Ready)$/.test(type) && status === 'True');
    const states = [...initContainerStatuses, ...containerStatuses].map(summary);
    return [phase, ...holds.map(({ type }) => type), ...states].join(' ');
  };
}

test('init containers run in order, and sidecars until the main containers have ended', () => {
  const at = lifeOf({
    restartPolicy: 'Never',
    initContainers: [container('a', 'sleep 5'), container('b', 'proxy', { restartPolicy: 'Always' })],
    containers: [container('c', 'sleep 5'), container('d', 'sleep 10; exit 2')],
  });
  assert.equal(at(4), 'Pending running PodInitializing PodInitializing PodInitializing');
  assert.equal(at(5), 'Running Initialized Ready 0 running running running');
  assert.equal(at(10), 'Running Initialized 0 running 0 running');
  assert.equal(at(15), 'Failed Initialized 0 0 0 2');
});

test('a failing init container is restarted, or fails a Pod that never restarts', () => {
  const spec = { initContainers: [container('a', 'sleep 1; false')], containers: [container('b', 'serve')] };
  assert.equal(lifeOf(spec)(12), 'Pending CrashLoopBackOff+ PodInitializing');
  assert.equal(lifeOf({ ...spec, restartPolicy: 'Never' })(2), 'Failed 1 PodInitializing');
});

test('annotations override the command', () => {
  const annotations = { 'simulation.keelson/run-seconds': '2', 'simulation.keelson/exit-code': '0' };
  const at = lifeOf({ restartPolicy: 'Never', containers: [container('a', 'sleep 99; exit 1')] }, annotations);
  assert.equal(at(2), 'Succeeded Initialized 0');
});

test('a new image restarts its container, and a resize only if the policy says so', () => {
  const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }];
  const changing = container('a', 'serve', { resizePolicy });
  const at = lifeOf({ containers: [changing, container('b', 'serve')] });
  assert.equal(at(0), 'Running Initialized Ready running running');
  changing.resources = { requests: { cpu: '2' } };
  assert.equal(at(1), 'Running Initialized Ready running running');
  changing.resources = { requests: { cpu: '2', memory: '1Gi' } };
  assert.equal(at(2), 'Running Initialized Ready running+ running');
  changing.image = 'app:2';
  assert.equal(at(3), 'Running Initialized Ready running++ running');
});

test('probes delay the start and the readiness of a container', () => {
  const startupProbe = { initialDelaySeconds: 5 };
  const readinessProbe = { initialDelaySeconds: 8, successThreshold: 2, periodSeconds: 3 };
  const spec = {
    initContainers: [container('a', 'proxy', { restartPolicy: 'Always', startupProbe })],
    containers: [container('b', 'serve', { readinessProbe })],
  };
  const at = lifeOf(spec);
  assert.equal(at(4), 'Pending running PodInitializing');
  assert.equal(at(5), 'Running Initialized running running');
  assert.equal(at(15), 'Running Initialized running running');
  assert.equal(at(16), 'Running Initialized Ready running running');
  const overridden = lifeOf(spec, {
    'simulation.keelson/ready-seconds': '0',
    'simulation.keelson/ready-seconds.a': '1',
  });
  assert.equal(overridden(1), 'Running Initialized Ready running running');
});

test('a probe whose command fails keeps its container unready or ends it', () => {
  const probe = { exec: { command: ['/bin/false'] }, initialDelaySeconds: 2, periodSeconds: 4, failureThreshold: 2 };
  for (const [probes, before, after] of [
    [{ readinessProbe: probe }, 'Running Initialized running', 'Running Initialized running'],
    [{ livenessProbe: probe }, 'Running Initialized Ready running', 'Failed Initialized 143'],
    [{ startupProbe: probe }, 'Running Initialized running', 'Failed Initialized 143'],
  ] as const) {
    const failing = structuredClone(probes) as Partial<Container>;
    const at = lifeOf({ restartPolicy: 'Never', containers: [container('a', 'sleep 99', failing)] });
    assert.deepEqual([at(5), at(6)], [before, after]);
  }
});

test('a list gives each attempt a value, and a setting can name a container', () => {
  const at = lifeOf(
    { initContainers: [container('migrate', 'true')], containers: [container('b', 'serve')] },
    {
      'simulation.keelson/restart-seconds': '1',
      'simulation.keelson/exit-code.migrate': '1, 0',
      'simulation.keelson/run-seconds': '2,forever',
    },
  );
  assert.equal(at(0), 'Pending CrashLoopBackOff PodInitializing');
  assert.equal(at(1), 'Running Initialized Ready 0+ running');
  assert.equal(at(3), 'Running Initialized 0+ CrashLoopBackOff');
  assert.equal(at(60), 'Running Initialized Ready 0+ running+');
});

test('a restart rule takes precedence over the restart policy', () => {
  const restartPolicyRules = [{ action: 'Restart', exitCodes: { operator: 'In', values: [42] } }];
  const containers = [container('a', 'task', { restartPolicy: 'Never', restartPolicyRules })];
  const at = lifeOf({ restartPolicy: 'Never', containers }, { 'simulation.keelson/exit-code': '42,3' });
  assert.equal(at(20), 'Failed Initialized 3+');
});

test('a new image that cannot be pulled stops its container until the image is changed again', () => {
  const changing = container('a', 'serve');
  const annotations: Record<string, string> = {};
  const at = lifeOf({ containers: [changing, container('b', 'serve')] }, annotations);
  at(0);
  annotations['simulation.keelson/image-error'] = 'not found';
  changing.image = 'app:2';
  assert.equal(at(1), 'Running Initialized ErrImagePull running');
  assert.equal(at(30), 'Running Initialized ImagePullBackOff running');
  annotations['simulation.keelson/image-error'] = '';
  assert.equal(at(31), 'Running Initialized Ready running+ running');
});
