import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SERVICE_NETWORK } from '../../../apiserver/allocation/service-network.ts';
import { CONTROLLER_LIMITS } from '../../../apiserver/controller-runner/limits.ts';
import { KubernetesService } from '../../../apiserver/controllers/kubernetes-service.ts';
import { ObjectStore } from '../../../apiserver/store/object-store.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { fakeCluster } from './fake-registry.ts';

test('while the store does not answer, attempts to keep the Service do not pile up', async () => {
  const [cluster, clock] = [fakeCluster(), new ManualClock(0)];
  let attempts = 0;
  let giveUp = (): void => undefined;
  const answer = new Promise<never>((_, reject) => {
    giveUp = () => reject(new Error('no answer'));
  });
  cluster.registry.get = () => {
    attempts++;
    return answer;
  };
  const service = new KubernetesService(cluster, {
    store: new ObjectStore(new MemoryKv(), { clock }),
    clock,
    network: DEFAULT_SERVICE_NETWORK,
    address: undefined,
    port: 6443,
    keepsEndpoints: false,
  });
  const started = service.start();
  await clock.advance(6 * CONTROLLER_LIMITS.apiServerLeaseRenewMs);
  giveUp();
  await started;
  await service.close();
  assert.equal(attempts, 1);
  assert.equal(cluster.errors.length, 1);
});
