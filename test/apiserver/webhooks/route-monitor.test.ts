import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RouteMonitor } from '../../../apiserver/admission/extensions/route-monitor.ts';
import type { ClusterObjects } from '../../../apiserver/api/cluster-objects.ts';
import { ManualClock } from '../kit/manual-clock.ts';

test('a Service is reported until it is reachable, deleted or no longer called', async () => {
  const services = new Map(
    ['1', '2', '3'].map((n) => [n, { spec: { type: 'ExternalName', externalName: `192.0.2.${n}` } }]),
  );
  const objects = { find: async (_kind, _namespace, name) => services.get(name) } as ClusterObjects;
  const clock = new ManualClock(0);
  const routed = new Set<string>();
  let probes = 0;
  const monitor = new RouteMonitor(objects, clock, async ({ host }) => {
    probes++;
    return routed.has(host) ? undefined : 'timeout';
  });
  const missingAfter = async (delayMs: number): Promise<string> => {
    await clock.advance(delayMs);
    return monitor.missing.map(({ service }) => service).join();
  };
  for (const name of ['1', '1', '2', '3', 'absent']) monitor.suspect({ namespace: 'a', name, port: 443 });
  assert.deepEqual([await missingAfter(1), probes], ['a/1,a/2,a/3', 3]);
  routed.add('192.0.2.1');
  services.delete('2');
  assert.equal(await missingAfter(11_000), 'a/3');
  assert.equal(await missingAfter(3_600_000), '');
});
