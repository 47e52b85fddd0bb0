import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { controllerOf } from '../../../apiserver/controller-runner/runner.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { sleep } from '../../../io/timers.ts';
import { NODE_LIMITS } from '../../../workloads/nodes/limits.ts';
import { simulatedNodes } from '../../../workloads/nodes/node-objects.ts';
import { podRunner } from '../../../workloads/nodes/pod-runner.ts';
import { fakeCluster } from '../../apiserver/controllers/fake-registry.ts';
import { ManualClock } from '../../apiserver/kit/manual-clock.ts';

test('a condition that another client writes concurrently is kept', async () => {
  const cluster = fakeCluster();
  const { registry, definition, errors } = cluster;
  const clock = new ManualClock(Date.parse('2026-01-01T00:00:00Z'));
  const [pods, gate] = [definition('', 'pods'), { type: 'acme.io/registered', status: 'True' }];
  await registry.create(pods, 'default', {
    kind: 'Pod',
    apiVersion: 'v1',
    metadata: { name: 'web' },
    spec: {
      nodeName: 'node-1',
      containers: [{ name: 'main', image: 'x', resources: {} }],
      readinessGates: [{ conditionType: gate.type }],
    },
    status: {},
  });
  const cache = registry.cache(pods);
  const update = registry.update.bind(registry);
  let isOpen = false;
  registry.update = async (...call) => {
    const stored = cache.get('default', 'web')?.object();
    if (!isOpen && stored !== undefined) {
      isOpen = true;
      cache.put({ ...stored, status: { conditions: [gate] } });
    }
    return update(...call);
  };
  const stop = await controllerOf(podRunner(simulatedNodes(1), clock), { ...cluster, clock }).start();
  await clock.advance(2_000);
  await stop();
  const { status } = (await registry.get(pods, 'default', 'web')) as unknown as {
    status: { conditions: readonly { type: string; status: string }[] };
  };
  assert.deepEqual(
    status.conditions.filter(({ type }) => type === gate.type || type === 'Ready').map(({ status: state }) => state),
    ['True', 'True'],
  );
  assert.deepEqual(errors, []);
});

test('a Pod fails when it exceeds its active deadline', async () => {
  const cluster = fakeCluster();
  const { registry, definition, errors } = cluster;
  const clock = new ManualClock(Date.parse('2026-01-01T00:00:00Z'));
  const spec = {
    nodeName: 'node-1',
    activeDeadlineSeconds: 60,
    containers: [{ name: 'main', image: 'x', resources: {} }],
  };
  const pods = definition('', 'pods');
  await registry.create(pods, 'default', {
    kind: 'Pod',
    apiVersion: 'v1',
    metadata: { name: 'slow' },
    spec,
    status: {},
  });
  const stop = await controllerOf(podRunner(simulatedNodes(1), clock), { ...cluster, clock }).start();
  const stateOf = async (): Promise<readonly unknown[]> => {
    const { status } = (await registry.get(pods, 'default', 'slow')) as unknown as { status: Record<string, unknown> };
    return [status['phase'], status['reason']];
  };
  await clock.advance(59_000);
  assert.deepEqual(await stateOf(), ['Running', undefined]);
  await clock.advance(2_000);
  assert.deepEqual(await stateOf(), ['Failed', 'DeadlineExceeded']);
  await stop();
  assert.deepEqual(errors, []);
});

test('a sidecar ends with the other containers', async () => {
  const cluster = fakeCluster();
  const { registry, definition, errors } = cluster;
  const clock = new ManualClock(Date.parse('2026-01-01T00:00:00Z'));
  const container = (name: string): object => ({ name, image: 'x', resources: {} });
  const spec = {
    nodeName: 'node-1',
    restartPolicy: 'Never',
    initContainers: [{ ...container('proxy'), restartPolicy: 'Always' }],
    containers: [container('main')],
  };
  const pods = definition('', 'pods');
  const pod = { kind: 'Pod', apiVersion: 'v1', metadata: { name: 'task' }, spec, status: {} };
  await registry.create(pods, 'default', pod as unknown as KubeObject);
  const stop = await controllerOf(podRunner(simulatedNodes(1), clock), { ...cluster, clock }).start();
  const stateOf = async (): Promise<readonly unknown[]> => {
    const { status } = (await registry.get(pods, 'default', 'task')) as unknown as Pod;
    const [proxy] = status.initContainerStatuses ?? [];
    return [status.phase, proxy?.ready, Object.keys(proxy?.state ?? {})];
  };
  await clock.advance(500);
  assert.deepEqual(await stateOf(), ['Running', true, ['running']]);
  await clock.advance(3_000);
  assert.deepEqual(await stateOf(), ['Running', true, ['running']], 'an entry point takes four seconds');
  await clock.advance(1_000);
  assert.deepEqual(await stateOf(), ['Succeeded', false, ['terminated']]);
  await stop();
  assert.deepEqual(errors, []);
});

test('a kubelet that is behind reports a started Pod with one write', async () => {
  const cluster = fakeCluster();
  const { registry, definition, errors } = cluster;
  const clock = new ManualClock(Date.parse('2026-01-01T00:00:00Z'));
  const pods = definition('', 'pods');
  const spec = { nodeName: 'node-1', containers: [{ name: 'main', image: 'x', resources: {} }] };
  const names = Array.from({ length: NODE_LIMITS.podsAtOnce + 1 }, (_, i) => `pod-${100 + i}`);
  for (const name of names)
    await registry.create(pods, 'default', { kind: 'Pod', apiVersion: 'v1', metadata: { name }, spec, status: {} });
  const phases = new Map<string, (string | undefined)[]>();
  const update = registry.update.bind(registry);
  const stall = sleep(clock, 1_000);
  registry.update = async (...call) => {
    await stall;
    const result = await update(...call);
    phases.set(call[2], [...(phases.get(call[2]) ?? []), (result.object as unknown as Pod).status.phase]);
    return result;
  };
  const stop = await controllerOf(podRunner(simulatedNodes(1), clock), { ...cluster, clock }).start();
  await clock.advance(2_000);
  await stop();
  assert.deepEqual(phases.get(names[0] ?? ''), ['Pending', 'Running']);
  assert.deepEqual(phases.get(names.at(-1) ?? ''), ['Running']);
  assert.deepEqual(errors, []);
});
