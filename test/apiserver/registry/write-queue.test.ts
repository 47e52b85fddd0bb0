import assert from 'node:assert/strict';
import { it } from 'node:test';
import { REGISTRY_LIMITS } from '../../../apiserver/registry/limits.ts';
import { WriteQueue } from '../../../apiserver/registry/write-queue.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { Cancellation } from '../../../base/cancel.ts';
import { testCluster } from '../kit/cluster.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

for (const servers of [1, 3])
  it(`applies all concurrent changes of one object through ${servers} servers, in a linear number of attempts`, async (t) => {
    const kv = new MemoryKv();
    const first = testCluster(kv);
    const clusters = [first, ...Array.from({ length: servers - 1 }, () => testCluster(kv))];
    t.after(() => Promise.all(clusters.map((one) => one.close())));
    const maps = first.definition('configmaps');
    let attempts = 0;
    const increment = (current: KubeObject | undefined): KubeObject => {
      attempts++;
      const count = String(Number(current?.metadata?.labels?.['count'] ?? 0) + 1);
      return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', labels: { count } } };
    };
    const writes = clusters.flatMap(({ registry }) =>
      Array.from({ length: 90 / servers }, () =>
        registry.update(maps, 'default', 'a', increment, { allowCreate: true }),
      ),
    );
    assert.equal((await Promise.all(writes)).filter(({ created }) => created).length, 1);
    assert.equal((await first.registry.get(maps, 'default', 'a')).metadata?.labels?.['count'], '90');
    assert.ok(attempts < 90 * 10, `${attempts} attempts`);
  });

it('passes the turn of a write that hangs to the next one whose client still waits', async () => {
  const clock = new ManualClock(0);
  const queue = new WriteQueue(clock);
  const client = new Cancellation();
  void queue.repeat('a', () => new Promise(() => undefined));
  const abandoned = queue.repeat('a', () => assert.fail('it has no turn'), client);
  const next = queue.repeat('a', async (hasWaited) => hasWaited);
  assert.equal(await queue.repeat('b', async (hasWaited) => hasWaited), false);
  client.abort();
  await assert.rejects(abandoned, { code: 504 });
  await clock.advance(REGISTRY_LIMITS.writeTurnMs);
  assert.equal(await next, true);
});

it('gives up on a write that always loses', async () => {
  const clock = new ManualClock(0);
  const lose = async (): Promise<undefined> => void (await clock.advance(REGISTRY_LIMITS.contendedWriteMs / 3));
  await assert.rejects(new WriteQueue(clock).repeat('a', lose), { code: 504 });
});
