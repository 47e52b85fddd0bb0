import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ages } from '../../../apiserver/controller-runner/ages.ts';
import { keepIdentityLease } from '../../../apiserver/controllers/identity-lease.ts';
import { testCluster } from '../kit/cluster.ts';
import { ManualClock } from '../kit/manual-clock.ts';

const START = Date.parse('2026-01-01T00:00:00Z');
const DAY = 86_400_000;

function start() {
  const clock = new ManualClock(START);
  const ages = new Ages(clock);
  return { clock, ageMs: (time: string | number | null, uid = 'a') => ages.now()({ metadata: { uid } }, time) };
}

test('a time in the past has its plain age, and a missing one is infinitely old', () => {
  assert.deepEqual(
    ['2025-12-31T23:59:00Z', START, null].map((time) => start().ageMs(time)),
    [60_000, 0, Number.POSITIVE_INFINITY],
  );
});

test('a time in the future counts from its first sight, only for its object, and also once it has come', async () => {
  const { clock, ageMs } = start();
  assert.equal(ageMs(START + DAY), 0);
  await clock.advance(5_000);
  assert.deepEqual([ageMs(START + DAY), ageMs(START + DAY, 'b')], [5_000, 0]);
  await clock.advance(DAY);
  assert.deepEqual([ageMs(START + DAY), ageMs(START + DAY, 'c')], [DAY + 5_000, 5_000]);
});

for (const offsetMs of [2 * DAY, -2 * DAY])
  test(`times keep their age while the clock is ${offsetMs / DAY} days off, and after its correction`, async () => {
    const { clock, ageMs } = start();
    await clock.advance(10_000);
    clock.wallSetMs = offsetMs;
    const wrong = clock.wallMs();
    assert.deepEqual([ageMs(START), ageMs(wrong)], [10_000, 0]);
    await clock.advance(20_000);
    clock.wallSetMs = 0;
    assert.deepEqual([ageMs(START), ageMs(wrong), ageMs(START - DAY)], [30_000, 20_000, DAY + 30_000]);
  });

test('the Lease of a stopped API server expires although its clock was ahead', async (t) => {
  const cluster = testCluster();
  const clock = new ManualClock(START);
  const leases = cluster.definition('leases.coordination.k8s.io');
  await cluster.registry.create(leases, 'kube-system', {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name: 'other', labels: { 'apiserver.kubernetes.io/identity': 'kube-apiserver' } },
    spec: { leaseDurationSeconds: 25, renewTime: new Date(START + DAY).toISOString().replace('Z', '000Z') },
  });
  const stop = new AbortController();
  t.after(() => {
    stop.abort();
    return cluster.close();
  });
  await keepIdentityLease({ ...cluster, clock }, { hostname: 'own', isWanted: () => false }, stop.signal);
  const countAfter = (ms: number) => clock.advance(ms).then(() => cluster.registry.cache(leases).size);
  assert.deepEqual([await countAfter(20_000), await countAfter(10_000)], [1, 0]);
});
