import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { DEFAULT_CONTROLLER_SETTINGS } from '../../../workloads/controller-settings.ts';
import { ScalingHistory } from '../../../workloads/controllers/autoscaling/history.ts';
import { MetricError, proposeReplicas } from '../../../workloads/controllers/autoscaling/replicas.ts';
import { type Answer, startWholeServer, type WholeServer } from '../../apiserver/kit/server.ts';
import { until } from '../../kit/wait.ts';

const NOW = Date.parse('2026-01-01T12:00:00Z');

const pod = (name: string, cpu: string, { phase = 'Running', ready = 'True' } = {}): Pod =>
  ({
    metadata: { name },
    spec: { containers: [{ name: 'main', resources: { requests: { cpu } } }] },
    status: {
      phase,
      startTime: '2026-01-01T11:00:00Z',
      conditions: [{ type: 'Ready', status: ready, lastTransitionTime: '2026-01-01T11:00:10Z' }],
    },
  }) as unknown as Pod;

const { autoscaling } = DEFAULT_CONTROLLER_SETTINGS;
const tolerances = { up: 0.1, down: 0.1 };
const half = { resource: 'cpu', container: undefined, target: { utilization: 50 } };

describe('how many replicas a load needs', () => {
  const propose = (
    pods: readonly Pod[],
    cpu: readonly (number | undefined)[],
    nowMs = NOW,
    settings = autoscaling,
  ): number => {
    const sinceMs = nowMs - 15_000;
    const samples = new Map(
      cpu.flatMap((value, i) =>
        value === undefined ? [] : [[pods[i]?.metadata.name ?? '', { value, sinceMs }] as const],
      ),
    );
    return proposeReplicas(
      {
        ...settings,
        pods,
        desired: pods.length,
        observed: pods.length,
        tolerances,
        ageMs: (_, time) => nowMs - Number(time),
      },
      samples,
      half,
    ).replicas;
  };
  const three = ['a', 'b', 'c'].map((name) => pod(name, '1'));

  for (const [what, cpu, wanted] of [
    ['twice the target doubles them', [1000, 1000, 1000], 6],
    ['half of the target halves them, rounded up', [250, 250, 250], 2],
    ['close to the target is good enough', [520, 530, 540], 3],
    ['a Pod that tells nothing counts as idle when there should be more', [1000, 1000, undefined], 4],
    ['and as busy when there should be fewer', [100, 100, undefined], 3],
    ['and changes nothing when the others are on target', [500, 500, undefined], 3],
  ] as const)
    it(what, () => assert.equal(propose(three, cpu), wanted));

  it("a Pod's overhead does not count as its request", () => {
    const more = { resources: { requests: { cpu: '1' } }, overhead: { cpu: '1' } };
    const pods = three.map((one) => ({ ...one, spec: { ...one.spec, ...more } }));
    assert.equal(propose(pods, [1000, 1000, 1000]), 6);
  });

  it('a usage whose sum exceeds 64 bits scales up', () => {
    assert.ok(propose(three, [9e18, 9e18, 9e18]) >= 2 ** 31 - 1);
  });

  it('starting Pods count as idle when scaling up', () => {
    const pods = [...three.slice(1), pod('new', '1', { phase: 'Pending', ready: 'False' })];
    assert.equal(propose(pods, [1000, 1000, undefined]), 4);
  });

  it('a sample that began before its new Pod was ready is ignored', () => {
    assert.throws(() => propose(three, [1000, 1000, 1000], Date.parse('2026-01-01T11:00:24Z')), /might be unready/);
    assert.equal(propose(three, [1000, 1000, 1000], Date.parse('2026-01-01T11:00:25Z')), 6);
    const brief = { ...autoscaling, startingMs: 20_000 };
    assert.equal(propose(three, [1000, 1000, 1000], Date.parse('2026-01-01T11:00:24Z'), brief), 6);
  });

  it('a utilization target needs resource requests', () => {
    const bare = { ...pod('a', '1'), spec: { containers: [{ name: 'main', resources: {} }] } } as unknown as Pod;
    assert.throws(
      () => propose([bare], [1]),
      (error) => {
        assert.ok(error instanceof MetricError);
        return error.message === 'missing request for cpu in container main of Pod a';
      },
    );
  });
});

describe('how quickly the number changes', () => {
  const spec = { minReplicas: 1, maxReplicas: 20, metrics: [], scaleTargetRef: { kind: '', name: '' } };

  it('grows immediately, at most doubling, and shrinks after five minutes of lower demand', () => {
    const history = new ScalingHistory(5, NOW, autoscaling.stableMs);
    const wants = (count: number, current: number, atMs: number): number =>
      history.limit(history.stabilize(count, current, undefined, atMs).replicas, current, spec, atMs).replicas;
    assert.equal(wants(18, 5, NOW), 10);
    assert.equal(wants(2, 10, NOW + 60_000), 18);
    assert.equal(wants(2, 18, NOW + 300_001), 2);
  });

  it("keeps the cluster's stabilization window, also if it is longer than an autoscaler's can be", () => {
    const history = new ScalingHistory(5, NOW, 2 * 3_600_000);
    const counts = [90, 119, 121].map((minutes) => history.stabilize(2, 5, undefined, NOW + minutes * 60_000).replicas);
    assert.deepEqual(counts, [5, 5, 2]);
  });

  it('follows the rules of the autoscaler', () => {
    const rules = (value: number, selectPolicy = 'Max') => ({
      stabilizationWindowSeconds: 0,
      selectPolicy,
      policies: [{ type: 'Pods', value, periodSeconds: 60 }],
    });
    const behaved = { ...spec, behavior: { scaleUp: rules(2), scaleDown: rules(1, 'Disabled') } };
    const history = new ScalingHistory(5, NOW, autoscaling.stableMs);
    const first = history.limit(10, 5, behaved, NOW);
    assert.deepEqual([first.replicas, first.reason], [7, 'ScaleUpLimit']);
    history.changed(5, 7, NOW);
    assert.equal(history.limit(10, 7, behaved, NOW + 30_000).replicas, 7, 'not more in one minute');
    assert.equal(history.limit(10, 7, behaved, NOW + 61_000).replicas, 9);
    assert.equal(history.limit(1, 7, behaved, NOW + 61_000).replicas, 7, 'never fewer');
  });
});

describe('a workload under load', { timeout: 90_000 }, () => {
  let server: WholeServer;
  before(async () => {
    const controllers = ['deployment', 'replicaset', 'scheduler', 'node-lifecycle', 'horizontalpodautoscaling'];
    server = await startWholeServer({ controllers, simulatedNodes: 1 });
  });
  after(() => server.close());

  const untilBody = (path: string, holds: (body: Answer['body']) => boolean): Promise<Answer['body']> =>
    until(() => server.send('GET', path).then(({ body }) => Boolean(holds(body)) && body), {
      what: `${path}: ${holds}`,
      timeoutMs: 90_000,
      everyMs: 50,
    });

  it('is measured, and gets the replicas that it needs', async () => {
    const { send } = server;
    const template = {
      metadata: { labels: { app: 'web' }, annotations: { 'simulation.keelson/shared-cpu': '2' } },
      spec: { containers: [{ name: 'web', image: 'nginx', resources: { requests: { cpu: '1' } } }] },
    };
    const spec = { replicas: 2, selector: { matchLabels: { app: 'web' } }, template };
    const deployments = '/apis/apps/v1/namespaces/default/deployments';
    const made = await send('POST', deployments, {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec,
    });
    assert.equal(made.code, 201, made.body.message);

    const measured = await untilBody(
      '/apis/metrics.k8s.io/v1beta1/namespaces/default/pods',
      ({ items }) => items.length === 2 && items[0].containers[0].usage.cpu === '1',
    );
    assert.equal(measured.kind, 'PodMetricsList');
    const nodes = await send('GET', '/apis/metrics.k8s.io/v1beta1/nodes/node-1');
    assert.equal(nodes.body.usage.cpu, '2');

    await send('POST', '/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers', {
      apiVersion: 'autoscaling/v1',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name: 'web' },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
        maxReplicas: 10,
        targetCPUUtilizationPercentage: 50,
      },
    });
    await untilBody(`${deployments}/web`, ({ spec }) => spec.replicas === 4);
    const { body } = await send('GET', '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/web');
    assert.equal(body.status.desiredReplicas, 4);
    const rescaled = body.status.conditions.find(({ type }: { type: string }) => type === 'AbleToScale');
    assert.equal(rescaled.reason, 'SucceededRescale');
    assert.deepEqual(body.status.currentMetrics, [
      { type: 'Resource', resource: { name: 'cpu', current: { averageValue: '1', averageUtilization: 100 } } },
    ]);
    const path = '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/web';
    await send('PUT', path, { ...body, metadata: { name: 'web' }, spec: { ...body.spec, maxReplicas: 1 } });
    const limited = await untilBody(path, ({ status }) => status.desiredReplicas === 1);
    assert.ok(!limited.status.currentMetrics, 'metrics that were not read are not reported');
  });
});
