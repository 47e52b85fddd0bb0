import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parse } from 'yaml';
import { freePorts } from '../../io/node/free-ports.ts';
import { Cluster, client, clientAt, temporaryFolder } from '../kit/cluster.ts';
import { output, type Running, run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';

/** A real Prometheus scrapes a cluster with the manual's configuration, and evaluates its dashboard and its rules. */

const DOCS = join(import.meta.dirname, '../../../docs/operating');
const WAIT = { timeoutMs: 90_000, everyMs: 250 };

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
let cluster: Cluster;
let prometheus: Running;
let url = '';

async function kubectl(args: string): Promise<string> {
  const flags = [`--kubeconfig=${cluster.endpoints.kubeconfig}`, `--cache-dir=${join(folder.path, 'cache')}`];
  const { code, stdout, stderr } = await run(client('KUBECTL'), [...flags, ...args.split(' ')]);
  assert.equal(code, 0, stderr);
  return stdout;
}

async function api<T>(path: string): Promise<T> {
  const response = await fetch(`${url}/api/v1/${path}`, { signal: AbortSignal.timeout(30_000) });
  const { data, error } = (await response.json()) as { readonly data: T; readonly error?: string };
  assert.equal(error, undefined);
  return data;
}

async function valuesOf(query: string): Promise<readonly number[]> {
  type Samples = { readonly result: readonly { readonly value: readonly [number, string] }[] };
  return (await api<Samples>(`query?query=${encodeURIComponent(query)}`)).result.map(({ value }) => Number(value[1]));
}

before(async () => {
  folder = await temporaryFolder();
  const file = (name: string): string => join(folder.path, name);
  cluster = await Cluster.start(file('keelson-data'), ['--members=1', '--nodes=0', '--console=false']);
  await kubectl('create serviceaccount prometheus');
  await kubectl('create clusterrole metrics-reader --verb=get --non-resource-url=/metrics');
  await kubectl(
    'create clusterrolebinding prometheus --clusterrole=metrics-reader --serviceaccount=default:prometheus',
  );
  await writeFile(file('prometheus.token'), await kubectl('create token prometheus'));
  const targets = [cluster.clientUrls[0], cluster.endpoints.apiservers[0]?.url].map((each) => new URL(each ?? '').host);
  const jobs = (await readFile(join(DOCS, 'prometheus.yml'), 'utf8')).replace(
    /\['127.*\]/g,
    () => `['${targets.shift()}']`,
  );
  await writeFile(file('prometheus.yml'), `global: { scrape_interval: 2s, evaluation_interval: 2s }\n${jobs}`);
  await cp(join(DOCS, 'prometheus-rules.yml'), file('prometheus-rules.yml'));
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  url = `http://${address}`;
  const flags = ['--config.file=prometheus.yml', '--storage.tsdb.path=tsdb', `--web.listen-address=${address}`];
  prometheus = start(clientAt('prometheus/usr/bin/prometheus'), flags, { cwd: folder.path });
  const isScraped = async (): Promise<boolean> => (await valuesOf('up')).join() === '1,1';
  await eventually('both jobs are scraped', isScraped, { ...WAIT, about: prometheus.errors });
});
after(async () => {
  await Promise.all([prometheus?.stop('SIGKILL'), cluster?.stop()]);
  await folder?.remove();
});

test('every panel of the Grafana dashboard has data', async () => {
  const { panels } = JSON.parse(await readFile(join(DOCS, 'grafana-dashboard.json'), 'utf8')) as {
    readonly panels: readonly { readonly title: string; readonly targets: readonly { readonly expr: string }[] }[];
  };
  assert.ok(panels.length > 10);
  let writes = 0;
  for (const { title, targets } of panels) {
    for (const { expr } of targets) {
      const hasData = async (): Promise<true | undefined> => {
        const query = expr.replaceAll('$__rate_interval', '5m').replaceAll('$store', 'etcd');
        if ((await valuesOf(query)).some(Number.isFinite)) return true;
        // Rates and quantiles need activity between two scrapes.
        await kubectl(`create configmap activity-${writes++}`);
        return undefined;
      };
      await eventually(`${title}: ${expr}`, hasData, WAIT);
    }
  }
});

test('the alert of a shortage names its authors', async () => {
  const labels = { instance: 'm1', resource: 'store' };
  const series = (name: string, more: string, values: string): object => ({
    series: `keelson_apiserver_${name}{instance="m1",resource="store"${more}}`,
    values,
  });
  const summary = 'm1 rejects requests because its store is nearly full; user b uses 90MB; namespace a uses 2MB';
  const alert = { exp_labels: { ...labels, severity: 'critical' }, exp_annotations: { summary } };
  const only = {
    input_series: [
      series('shortage', '', '1'),
      series('shortage_author_bytes', ',author="namespace a"', '2000000'),
      series('shortage_author_bytes', ',author="user b"', '90000000'),
    ],
    alert_rule_test: [{ eval_time: '1m', alertname: 'KeelsonShortage', exp_alerts: [alert] }],
  };
  await assertRules(only);
});

test('a reconciler that fails for five minutes is named in an alert', () => {
  const series = 'keelson_master_reconciler_failing{instance="m1",reconciler="files"}';
  const alert = {
    exp_labels: { instance: 'm1', reconciler: 'files', severity: 'warning' },
    exp_annotations: { summary: 'the reconciler files of m1 keeps failing' },
  };
  const expected = Object.entries({ '4m': [], '6m': [alert], '8m': [] });
  return assertRules({
    interval: '1m',
    input_series: [{ series, values: '1+0x6 0 0' }],
    alert_rule_test: expected.map(([at, alerts]) => ({
      eval_time: at,
      alertname: 'KeelsonReconcilerFailing',
      exp_alerts: alerts,
    })),
  });
});

test("a store of the chart has the alerts, and does not mix with the masters' store", async () => {
  const values = '--set=metrics.podMonitor.enabled=true,tls.client.enabled=false,tls.peer.existingSecret=a';
  const args = ['template', 'a', 'packaging/chart', values, '--show-only=templates/pod-monitor.yaml'];
  const monitor = parse(await output(run(clientAt('helm/bin/helm'), args)));
  const job: string = monitor.spec.podMetricsEndpoints[0].relabelings[0].replacement;
  const series = (name: string, labels: string, values: string) => ({ series: `${name}{${labels}}`, values });
  const [own, masters] = [`job="${job}",instance="p0"`, 'job="etcd",instance="m1"'];
  const chart = [
    series('up', own, '1x300'),
    series('etcd_server_has_leader', own, '0x300'),
    series('keelson_fenced', own, '0x300'),
    series('keelson_build_info', `${own},version="1"`, '1x300'),
  ];
  const expect = (alertname: string, ...exp_alerts: readonly object[]) => ({ eval_time: '5h', alertname, exp_alerts });
  const leaderless = {
    exp_labels: { job, instance: 'p0', severity: 'critical' },
    exp_annotations: { summary: 'Member p0 knows no leader' },
  };
  const unscraped = {
    exp_labels: { job: 'etcd', severity: 'warning' },
    exp_annotations: { summary: 'No member is scraped, so the other rules check nothing' },
  };
  await assertRules(
    {
      interval: '1m',
      input_series: [
        ...chart,
        series('keelson_build_info', `${masters},version="2"`, '1x300'),
        series('keelson_backup_timeline', masters, '1x300'),
      ],
      alert_rule_test: [
        expect('EtcdNoLeader', leaderless),
        ...['KeelsonMixedVersions', 'KeelsonBackupMissing', 'KeelsonMetricsMissing'].map((name) => expect(name)),
      ],
    },
    {
      interval: '1m',
      input_series: [...chart, series('keelson_apiserver_shortage', 'job="apiserver"', '0x300')],
      alert_rule_test: [expect('KeelsonMetricsMissing', unscraped)],
    },
  );
});

/** Runs promtool's test cases. */
async function assertRules(...tests: readonly object[]): Promise<void> {
  const file = join(folder.path, 'rules-test.yml');
  await writeFile(file, JSON.stringify({ rule_files: ['prometheus-rules.yml'], tests }));
  const { code, stdout, stderr } = await run(clientAt('prometheus/usr/bin/promtool'), ['test', 'rules', file]);
  assert.equal(code, 0, stdout + stderr);
}

test('every alerting rule is evaluated, and reads metrics that exist', async () => {
  type Rule = { readonly name: string; readonly query: string; readonly health: string };
  const rules = await eventually(
    'all rules are evaluated',
    async () => {
      const { groups } = await api<{ readonly groups: readonly { readonly rules: readonly Rule[] }[] }>('rules');
      const all = groups.flatMap((group) => group.rules);
      return all.every(({ health }) => health === 'ok') ? all : undefined;
    },
    WAIT,
  );
  assert.ok(rules.length > 10);
  const scraped = await api<readonly string[]>('label/__name__/values');
  const read = rules.flatMap(({ query }) => query.match(/\b(?:apiserver|etcd|keelson)_\w+/g) ?? []);
  // These have samples only with a backup, an unreadable object, an alarm or a follower, or on masters (status.test.ts).
  assert.deepEqual(
    read.filter(
      (name) =>
        !scraped.includes(name) && !/^keelson_(?:backup|master|follower)_|_unreadable_|_(?:alarms|peers)$/.test(name),
    ),
    [],
  );
});
