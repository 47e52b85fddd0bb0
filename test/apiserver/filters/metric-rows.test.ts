import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Counter, Histogram, Registry } from 'prom-client';
import { MetricRows, SERVER } from '../../../apiserver/filters/metric-rows.ts';

test('rows read as those of prom-client', async () => {
  const [ours, theirs] = [new Registry(), new Registry()];
  const about = { name: 'took_seconds', help: 'Time.', buckets: [0, 0.5, 2] };
  const rows = new MetricRows(ours).histogram<'verb'>(about);
  const histogram = new Histogram({ ...about, labelNames: ['verb'], registers: [theirs] });
  for (const [verb, value] of [
    ['get', 0],
    ['get', 0.5],
    ['put', 0.6],
    ['get', 3],
    ['get', 1.25],
  ] as const) {
    rows(SERVER, { verb }).observe(value);
    histogram.observe({ verb }, value);
  }
  rows(SERVER, { verb: 'never' });
  const plain = { ...about, name: 'plain' };
  new MetricRows(ours).histogram(plain)(SERVER, {});
  new Histogram({ ...plain, registers: [theirs] });
  const counted = { name: 'calls_total', help: 'Calls.', labelNames: ['verb'] };
  const calls = new MetricRows(ours).counter(counted);
  calls(SERVER, { verb: 'never' });
  calls(SERVER, { verb: 'a"b' }).add(2);
  new Counter({ ...counted, registers: [theirs] }).inc({ verb: 'a"b' }, 2);
  assert.equal(await ours.metrics(), await theirs.metrics());
});

test('rows disappear with their owner, also without a scrape', async () => {
  const registry = new Registry();
  const existing = ['kept'];
  let listings = 0;
  const calls = new MetricRows(registry, () => {
    listings++;
    return existing;
  }).counter<'name'>({ name: 'calls_total', help: 'Calls.' });
  const count = (name: string): void => calls(name, { name }).add();
  for (const name of ['kept', 'gone', 'a', 'b', 'c', 'd', 'e', 'kept']) count(name);
  assert.equal(calls('gone', { name: 'gone' }).value, undefined);
  count('gone');
  assert.deepEqual((await registry.metrics()).match(/^calls.*/gm), ['calls_total{name="kept"} 2']);

  listings = 0;
  for (let i = 0; i < 1_000; i++) count(existing[existing.push(`owner-${i}`) - 1] ?? '');
  assert.ok(listings <= 10, `${listings} listings`);
});
