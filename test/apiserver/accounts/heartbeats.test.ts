import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Accounts } from '../../../apiserver/accounts/accounts.ts';
import { SCHEDULER_LIMITS } from '../../../apiserver/accounts/limits.ts';
import { alwaysAllow } from '../../../apiserver/authz/modes.ts';
import { controllerRegistries } from '../../../apiserver/controller-runner/controller-registry.ts';
import { fakeCluster } from '../controllers/fake-registry.ts';

const BACKLOG = 200;

for (const [group, plural, subresource, isHeartbeat] of [
  ['coordination.k8s.io', 'leases', '', true],
  ['', 'nodes', 'status', true],
  ['', 'nodes', '', false],
  ['', 'pods', 'status', false],
] as const)
  it(`a controller's write to ${plural}/${subresource} ${isHeartbeat ? 'overtakes' : 'follows'} its backlog`, async (t) => {
    const cluster = fakeCluster();
    let writes = 0;
    // Each write takes a millisecond, and nothing else takes time.
    const accounts = new Accounts({ ...cluster.clock, nowMs: () => writes, cpuMs: () => writes });
    t.mock.method(cluster.registry, 'update', async () => ({ object: { position: writes++ } }));
    const registry = controllerRegistries({ ...cluster, accounts, authorizer: alwaysAllow, audit: undefined })(
      'kubelet',
    );
    const pods = cluster.definition('', 'pods');
    const backlog = Array.from({ length: BACKLOG }, () => registry.update(pods, '', 'a', () => assert.fail()));
    const { object } = await registry.update(cluster.definition(group, plural), '', 'a', () => assert.fail(), {
      subresource,
    });
    await Promise.all(backlog);
    // The backlog came first, and keeps its place until it has used more than the minimum.
    assert.equal(object['position'], isHeartbeat ? SCHEDULER_LIMITS.leastMs + 1 : BACKLOG);
  });
