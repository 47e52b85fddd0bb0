import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

// Prometheus itself (conformance/prometheus.test.ts) cannot check the metrics that a healthy cluster lacks.
for (const file of ['prometheus-rules.yml', 'grafana-dashboard.json'])
  test(`${file} uses only metrics of the generated reference`, () => {
    const rows = readFileSync('docs/reference/metrics.md', 'utf8').matchAll(/^\| `(\w+)` \| (\w+) \|/gm);
    const series = [...rows].flatMap(([, name, type]) =>
      type === 'histogram' ? [name, `${name}_bucket`, `${name}_sum`, `${name}_count`] : [name],
    );
    const text = readFileSync(`docs/operating/${file}`, 'utf8');
    const used = text.match(/\b(?:aggregator|apiserver|etcd|grpc_server|keelson|kubernetes|workqueue)_\w+/g) ?? [];
    assert.ok(used.length > 10);
    assert.deepEqual(
      used.filter((name) => !series.includes(name)),
      [],
    );
  });
