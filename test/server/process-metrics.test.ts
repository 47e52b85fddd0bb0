import assert from 'node:assert/strict';
import hooks from 'node:perf_hooks';
import { test } from 'node:test';
import { Registry } from 'prom-client';
import { collectProcessMetrics } from '../../server/process/process-metrics.ts';

test('event loop delays are reported as if sampled every 10 ms', async (t) => {
  const delays = Object.assign(hooks.createHistogram(), { enable: () => true });
  const monitor = t.mock.method(hooks, 'monitorEventLoopDelay', () => delays);
  const registry = new Registry();
  collectProcessMetrics(registry);
  assert.deepEqual(monitor.mock.calls[0]?.arguments, [{ resolution: 100 }]);
  for (const ms of [100, 350]) delays.record(ms * 1e6);
  const text = await registry.metrics();
  const seconds = (which: string): string =>
    Number(new RegExp(`^nodejs_eventloop_lag_${which}_seconds (\\S+)$`, 'm').exec(text)?.[1]).toFixed(2);
  assert.deepEqual(['min', 'max'].map(seconds), ['0.01', '0.26']);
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
