import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { Registry } from 'prom-client';
import { collectProcessMetrics } from '../../master/process/process-metrics.ts';

test('event loop delays are reported as if sampled every 10 ms', async () => {
  const registry = new Registry();
  collectProcessMetrics(registry);
  const secondsOf = (text: string, name: string): number => Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1]);
  await pause(350);
  const untilMs = performance.now() + 250;
  while (performance.now() < untilMs);
  await pause(120);
  const text = await registry.metrics();
  const least = secondsOf(text, 'nodejs_eventloop_lag_min_seconds');
  const greatest = secondsOf(text, 'nodejs_eventloop_lag_max_seconds');
  assert.ok(least >= 0 && least < 0.09, `${least} s`);
  assert.ok(greatest > 0.1, `${greatest} s`);
});

test('all servers of a process share its metrics: process observers never stop', () => {
  const registries = [1, 2].map(() => {
    const registry = new Registry();
    collectProcessMetrics(registry);
    return registry;
  });
  const [first, second] = registries.map((registry) => registry.getSingleMetric('nodejs_gc_duration_seconds'));
  assert.ok(first !== undefined);
  assert.equal(first, second);
});
