import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Workloads } from '../../apiserver/kit/workloads.ts';

test('a Pod on the last of 300 nodes runs, has an address of its node, and reports that it is simulated', async (t) => {
  const workloads = await Workloads.start(300);
  t.after(() => workloads.close());
  const node = await workloads.until('/api/v1/nodes/node-300', (body) => body !== undefined, 'the node is there');
  assert.equal(node.spec.podCIDR, '254.1.50.0/24');
  assert.equal(node.spec.taints, undefined, 'it is ready when it appears');
  const annotations = { 'simulation.keelson/start-seconds': '0' };
  const spec = { nodeName: 'node-300', containers: [{ name: 'main', image: 'nginx' }] };
  const pods = '/api/v1/namespaces/default/pods';
  await workloads.until('/api/v1/namespaces/default/serviceaccounts/default', (body) => body !== undefined, 'account');
  await workloads.create(pods, { metadata: { name: 'far', annotations }, spec });
  const pod = await workloads.until(`${pods}/far`, (body) => body?.status.phase === 'Running', 'the Pod runs');
  assert.equal(pod.status.hostIP, '198.19.1.50');
  assert.match(pod.status.podIP, /^254\.1\.50\.\d+$/);
  const countOf = ({ items, metadata }: { items: object[]; metadata: { remainingItemCount?: number } }): number =>
    items.length + (metadata.remainingItemCount ?? 0);
  await workloads.until('/api/v1/nodes?limit=100', (body) => countOf(body) === 300, 'all nodes are there');
});
