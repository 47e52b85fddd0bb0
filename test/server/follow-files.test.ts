import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { it } from 'node:test';
import { Registry } from 'prom-client';
import { exportKeyFetches, reloadMetrics } from '../../apiserver/composition/config-metrics.ts';
import { followConfiguration } from '../../server/apiserver/follow-files.ts';
import type { Logger } from '../../server/process/log.ts';
import { machineClock as clock } from '../../server/process/machine.ts';

it('exports the hash of the configuration in effect, and the outcomes of its reloads', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval', 'setTimeout'] });
  const registry = new Registry();
  const logger = { info: () => undefined, warn: () => undefined } as unknown as Logger;
  let file = '1';
  const loads = reloadMetrics(registry, { hostname: 'a', clock })('authentication');
  const use = (value: number) => (value === 0 ? new Promise<void>(() => undefined) : undefined);
  t.after(followConfiguration(loads, logger, { what: 'it', text: () => file, read: () => JSON.parse(file), use }));
  for (const [written, inEffect, outcome] of [
    ['{', '1', 'status="failure"} 1'],
    ['2', '2', 'status="success"} 1'],
    ['0', '2', 'status="failure"} 2'],
  ] as const) {
    file = written;
    for (let second = 0; second < 30; second++) {
      t.mock.timers.tick(1_000);
      await new Promise(setImmediate);
    }
    const text = await registry.metrics();
    assert.deepEqual(text.match(/(?<=,hash="sha256:)\w+/g), [hash('sha256', inEffect)]);
    assert.ok(text.includes(`${outcome}\n`), text);
  }
});

it('counts the first load of static manifests as a reload', async () => {
  const registry = new Registry();
  reloadMetrics(registry, { hostname: 'a', clock })('ValidatingAdmissionPolicy').uses('');
  assert.match(await registry.metrics(), /reloads_total\{.*status="success"\} 1\n/);
});

it("exports the fetches of an issuer's keys until the issuer is removed", async () => {
  const registry = new Registry();
  const fetches = [{ url: 'https://a.example', sha256: 'ab', lastMs: { success: 7_000 } }];
  exportKeyFetches(registry, 'a', () => fetches);
  assert.match(await registry.metrics(), /,hash="sha256:ab".*result="success"\} 7\n/s);
  fetches.pop();
  assert.doesNotMatch(await registry.metrics(), /jwt_issuer_hash/);
});
