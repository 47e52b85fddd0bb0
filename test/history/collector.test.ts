import assert from 'node:assert/strict';
import { it } from 'node:test';
import { namespaces } from '../../apiserver/api/core/namespace.ts';
import { Owners } from '../../apiserver/controllers/garbage-collection/owners.ts';
import type { FollowedResources } from '../../apiserver/controllers/garbage-collection/resources.ts';
import { testCluster } from '../apiserver/kit/cluster.ts';

it('the garbage collector asks the store about an owner that was deleted before its dependent was written', async () => {
  const cluster = testCluster();
  try {
    const { uid = '' } = (await cluster.registry.create(namespaces, '', { metadata: { name: 'back' } })).metadata ?? {};
    // The cache does not have the undeleted owner yet.
    const resources = { kind: () => namespaces, cacheOf: () => undefined } as unknown as FollowedResources;
    const owners = new Owners(cluster, resources);
    owners.gone(uid, 10);
    const owner = { apiVersion: 'v1', kind: 'Namespace', name: 'back', uid, blocks: false };
    const stateAt = (revision: number) => owners.stateOf(owner, { key: '', uid: 'dependent', revision });
    assert.deepEqual([await stateAt(9), await stateAt(11)], ['absent', 'solid']);
  } finally {
    await cluster.close();
  }
});
