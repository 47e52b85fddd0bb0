import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { controllerOf } from '../../../apiserver/controller-runner/runner.ts';
import { at } from '../../../apiserver/scheme/json.ts';
import { nodeHeartbeat } from '../../../workloads/nodes/node-heartbeat.ts';
import { simulatedNodes } from '../../../workloads/nodes/node-objects.ts';
import { fakeCluster } from '../../apiserver/controllers/fake-registry.ts';
import { ManualClock } from '../../apiserver/kit/manual-clock.ts';

const COUNT = 200;
const MINUTE = 60_000;
const stops: (() => Promise<void>)[] = [];
afterEach(async () => {
  await Promise.all(stops.splice(0).map((stop) => stop()));
});

async function startNodes() {
  const cluster = fakeCluster();
  const clock = new ManualClock(Date.parse('2026-01-01T00:00:00Z'));
  const namespace = { kind: 'Namespace', apiVersion: 'v1', metadata: { name: 'kube-node-lease' }, status: {} };
  await cluster.registry.create(cluster.definition('', 'namespaces'), '', namespace);
  stops.push(await controllerOf(nodeHeartbeat(simulatedNodes(COUNT)), { ...cluster, clock }).start());
  return { ...cluster, clock, writes: () => cluster.registry.writes.splice(0) };
}

const countOf = (writes: readonly string[], verb: string): number =>
  writes.filter((write) => write.startsWith(verb)).length;

test('nodes are created with two writes each, and kept alive with a lease renewal every 20 seconds', async () => {
  const { clock, writes, errors } = await startNodes();
  await clock.advance(0);
  const made = writes();
  assert.deepEqual([countOf(made, 'create nodes'), countOf(made, 'create leases')], [COUNT, COUNT]);
  assert.equal(countOf(made, 'update'), 0);
  await clock.advance(MINUTE);
  writes();
  await clock.advance(10 * MINUTE);
  const later = writes();
  assert.equal(countOf(later, 'update leases'), 30 * COUNT);
  assert.equal(countOf(later, 'update nodes'), 2 * COUNT, 'each tells its state every five minutes');
  assert.deepEqual(errors, []);
});

test('the nodes of a large cluster do not write at the same time', async () => {
  const { clock, writes } = await startNodes();
  await clock.advance(5 * MINUTE);
  writes();
  const seconds: (readonly string[])[] = [];
  for (let i = 0; i < 300; i++) {
    await clock.advance(1_000);
    seconds.push(writes());
  }
  const most = (verb: string): number => Math.max(...seconds.map((second) => countOf(second, verb)));
  assert.ok(most('update leases') <= COUNT / 8, `${most('update leases')} renewals in a second`);
  assert.ok(most('update nodes') <= COUNT / 8, `${most('update nodes')} states in a second`);
});

test('a deleted node is recreated, and a powered-off one is silent until it is powered on', async () => {
  const { clock, registry, definition } = await startNodes();
  const [nodes, leases] = [definition('', 'nodes'), definition('coordination.k8s.io', 'leases')];
  await clock.advance(MINUTE);
  await registry.delete(nodes, '', 'node-77');
  await clock.advance(0);
  assert.ok(registry.cache(nodes).get('', 'node-77'));
  const setPower = (annotations: Record<string, string>): Promise<unknown> =>
    registry.update(nodes, '', 'node-78', (node) => ({ ...node, metadata: { ...node?.metadata, annotations } }));
  const renewed = (name: string): unknown =>
    at(registry.cache(leases).get('kube-node-lease', name)?.object(), 'spec', 'renewTime');
  await setPower({ 'simulation.keelson/power': 'off' });
  await clock.advance(0);
  const [dead, alive] = [renewed('node-78'), renewed('node-79')];
  await clock.advance(MINUTE);
  assert.equal(renewed('node-78'), dead);
  assert.notEqual(renewed('node-79'), alive);
  await setPower({});
  await clock.advance(0);
  assert.notEqual(renewed('node-78'), dead);
});

test('an extended resource in the capacity becomes allocatable', async () => {
  const { clock, registry, definition } = await startNodes();
  const nodes = definition('', 'nodes');
  await clock.advance(1_000);
  const status = { capacity: { 'example.com/card': '4' } };
  await registry.update(nodes, '', 'node-1', (node) => ({ ...node, status }), { subresource: 'status' });
  await clock.advance(0);
  assert.equal(at(registry.cache(nodes).get('', 'node-1')?.object(), 'status', 'allocatable', 'example.com/card'), '4');
});
