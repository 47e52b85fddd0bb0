import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mock } from 'node:test';
import { Registry } from 'prom-client';
import { exportUsage } from '../../apiserver/composition/usage.ts';
import { archiverMetrics } from '../../backup/write/status.ts';
import { NO_ARCHIVER, SOURCE_METRIC } from '../../cli/backup/follow-status.ts';
import type { Cluster } from '../../embed/keelson.d.ts';
import { startCluster } from '../../embed/start-cluster.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { nodeHost } from '../../server/host/node.ts';
import { localSnapshotMetrics } from '../../server/master/backup/local-snapshots.ts';
import { proofMetrics } from '../../server/master/backup/reconcilers.ts';
import { reconcilerMetrics } from '../../server/master/reconciler/reconciler.ts';
import { CONFLICTS_METRIC } from '../../server/master/run/generation.ts';
import { partMetrics } from '../../server/master/run/part-metrics.ts';
import { LOST_ARCHIVE_METRIC, PROBLEMS_METRIC } from '../../server/master/settings/reconcilers.ts';
import { machineAt } from '../../server/master/state/directory.ts';
import { collectMasterMetrics } from '../../server/master/status/metrics.ts';
import { metricsText } from '../../server/member/metrics.ts';
import { MemoryMonitor } from '../../server/process/memory-monitor.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { OF_NODE } from './documented.ts';
import { type Blocks, code, codeList, escapeText, table } from './markdown.ts';

/**
 * Returns the tables of metrics, from the registries of a running cluster and the collectors that masters add to them.
 * The tests that scrape real servers check that nothing is missing (`assertDocumented`).
 */
export async function metricBlocks(): Promise<Blocks> {
  // A scrape does not show the labels of a metric that has no sample yet, so the registrations are observed.
  const spy = mock.method(Registry.prototype, 'registerMetric');
  const folder = await temporaryFolder();
  let cluster: Cluster | undefined;
  try {
    const policy = join(folder.path, 'policy.yaml');
    await writeFile(policy, '{ apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: Metadata }] }');
    const flags = { 'audit-policy-file': policy, 'audit-log-path': join(folder.path, 'audit.log') };
    cluster = await startCluster({ members: 3, nodes: 0, flags });
    await exercise(cluster);
    const host = { memory: () => new MemoryMonitor().use(), busyMs: () => 0 };
    exportUsage(new Registry(), host, { refresh: async () => undefined, list: () => [] });
    const registered = spy.mock.calls.map((call) => ({
      ...(call.arguments[0] as unknown as Declared),
      registry: call.this as Registry,
    }));
    const scrapeThoseWith = async (...names: readonly string[]): Promise<string> => {
      const found = registered.filter(({ name }) => names.includes(name));
      return tableOf((await Promise.all(found.map(({ registry }) => registry.metrics()))).join('\n'), registered);
    };
    return {
      member: await scrapeThoseWith('keelson_client_connections'),
      apiserver: await scrapeThoseWith('apiserver_request_total', 'keelson_apiserver_memory_used_ratio'),
      health: await scrapeThoseWith('kubernetes_healthcheck'),
      master: tableOf(await collectOfMaster(cluster, folder.path)),
      backup: tableOf(metricsText(archiverMetrics(NO_ARCHIVER))),
      follow: tableOf(metricsText([{ ...SOURCE_METRIC, value: 0 }])),
    };
  } finally {
    spy.mock.restore();
    await cluster?.stop();
    await folder.remove();
  }
}

/** The properties of a metric that prom-client's types omit. */
interface Declared {
  readonly name: string;
  readonly labelNames?: readonly string[];
}

/** Causes samples of the metrics that declare no labels, and of those that are absent from a healthy cluster. */
async function exercise(cluster: Cluster): Promise<void> {
  const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }] as const;
  await cluster.addWebhook({ type: 'validating', rules, handle: () => undefined });
  await cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'sample' } });
  const body = JSON.stringify({ action: 'ACTIVATE', alarm: 'NOSPACE', memberID: 1 });
  const request = { method: 'POST', body, signal: AbortSignal.timeout(30_000) };
  await (await fetch(`${cluster.etcdEndpoints[0]}/v3/maintenance/alarm`, request)).text();
}

async function collectOfMaster(cluster: Cluster, directory: string): Promise<string> {
  const machine = machineAt(nodeHost, directory);
  await mkdir(machine.pki);
  await writeFile(join(machine.pki, 'ca.crt'), cluster.ca);
  const kv = connectKvClient({ endpoints: cluster.etcdEndpoints });
  const none = { count: 0, lastMs: 0, reason: '' };
  return metricsText([
    ...(await collectMasterMetrics(kv, { machine, apiUrl: cluster.url }).finally(() => kv.close())),
    ...partMetrics({ isUp: true, exits: { apiserver: none, controllers: none } }),
    ...reconcilerMetrics([{ name: 'files', failures: 0 }]),
    ...proofMetrics({ isProven: true, last: { ageMs: 0, tookMs: 0 } }),
    { ...PROBLEMS_METRIC, value: 0 },
    { ...LOST_ARCHIVE_METRIC, value: 0 },
    ...localSnapshotMetrics({ count: 1, ageMs: 0 }),
    { ...CONFLICTS_METRIC, value: 0 },
  ]);
}

/** Returns the table of the metrics in a text of Prometheus' format. */
function tableOf(text: string, declared: readonly Declared[] = []): string {
  const rows = new Map<string, readonly string[]>();
  for (const [, name = '', help = '', type = ''] of text.matchAll(/^# HELP (\S+) (.*)\n# TYPE \S+ (\S+)$/gm)) {
    if (OF_NODE.test(name) || rows.has(name)) continue;
    const sample = new RegExp(`^${name}(?:_count)?\\{.*`, 'm').exec(text)?.[0];
    const labels = declared.find((each) => each.name === name)?.labelNames ?? sample?.match(/\w+(?==")/g) ?? [];
    rows.set(name, [code(name), type, codeList(labels.toSorted()), escapeText(help)]);
  }
  return table(['metric', 'type', 'labels', 'description'], [...rows.values()].sort());
}
