import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { freePorts } from '../../../io/node/free-ports.ts';
import { KEELSON, temporaryFolder } from '../../kit/cluster.ts';
import { type Store, startMembers } from '../../kit/etcd.ts';
import { type Running, start } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { assertDocumented } from '../../reference/documented.ts';

/**
 * The metrics that dashboards and alerts for kube-apiserver use exist under the same names, with the same types and
 * labels, and have values. Source of the list: kube-prometheus (kubernetes-mixin) and Kubernetes' reference of stable
 * metrics; of the labels, k8s.io/apiserver and k8s.io/component-base.
 */

const REQUEST = ['component', 'group', 'resource', 'scope', 'subresource', 'verb', 'version'];
const ADMISSION = ['operation', 'rejected', 'type'];
const QUEUE = ['name'];
const STORE = ['group', 'operation', 'resource'];

const WANTED: readonly (readonly [name: string, type: string, labels: readonly string[], least: number])[] = [
  ['apiserver_request_total', 'counter', ['code', 'dry_run', ...REQUEST], 1],
  ['apiserver_request_duration_seconds', 'histogram', ['dry_run', ...REQUEST], 1],
  ['apiserver_request_sli_duration_seconds', 'histogram', REQUEST, 1],
  ['apiserver_longrunning_requests', 'gauge', REQUEST, 1],
  ['apiserver_current_inflight_requests', 'gauge', ['request_kind'], 1],
  ['apiserver_client_certificate_expiration_seconds', 'histogram', [], 1],
  ['apiserver_response_sizes', 'histogram', REQUEST, 1],
  [
    'apiserver_requested_deprecated_apis',
    'gauge',
    ['group', 'version', 'resource', 'subresource', 'removed_release'],
    1,
  ],
  ['apiserver_admission_step_admission_duration_seconds', 'histogram', ADMISSION, 1],
  ['apiserver_admission_controller_admission_duration_seconds', 'histogram', ['name', ...ADMISSION], 1],
  ['apiserver_admission_webhook_admission_duration_seconds', 'histogram', ['name', ...ADMISSION], 1],
  ['aggregator_unavailable_apiservice', 'gauge', ['name'], 1],
  ['apiserver_storage_objects', 'gauge', ['resource'], 4],
  ['apiserver_storage_size_bytes', 'gauge', ['storage_cluster_id'], 1],
  ['etcd_request_duration_seconds', 'histogram', STORE, 1],
  ['etcd_requests_total', 'counter', STORE, 1],
  ['workqueue_adds_total', 'counter', QUEUE, 1],
  ['workqueue_depth', 'gauge', QUEUE, 0],
  ['workqueue_queue_duration_seconds', 'histogram', QUEUE, 1],
  ['workqueue_work_duration_seconds', 'histogram', QUEUE, 1],
  ['workqueue_unfinished_work_seconds', 'gauge', QUEUE, 0],
  ['workqueue_longest_running_processor_seconds', 'gauge', QUEUE, 0],
  ['workqueue_retries_total', 'counter', QUEUE, 0],
  ['process_cpu_seconds_total', 'counter', [], 0.01],
  ['process_resident_memory_bytes', 'gauge', [], 1e6],
  ['process_start_time_seconds', 'gauge', [], 1e9],
  ['process_open_fds', 'gauge', [], 1],
  ['process_max_fds', 'gauge', [], 1],
  ['kubernetes_build_info', 'gauge', ['git_version', 'major', 'minor', 'platform'], 1],
  ['kubernetes_feature_enabled', 'gauge', ['name', 'stage'], 1],
];

suite('metrics of an API server', { timeout: 90_000 }, () => {
  let folder: { readonly path: string; remove(): Promise<void> };
  let members: Store;
  let server: Running;
  let text = '';

  before(async () => {
    folder = await temporaryFolder();
    members = await startMembers(1);
    const [port = 0] = await freePorts(1);
    server = start(process.execPath, [
      ...[KEELSON, 'apiserver', '--etcd-servers', members.clientUrls.join(), '--cert-dir', folder.path],
      ...['--bind-address', '127.0.0.1', '--secure-port', String(port), '--log-level', 'error'],
      '--runtime-config=batch/v1beta1=true',
    ]);
    const get = async (path: string, posted?: object): Promise<string> => {
      const file = (name: string): Promise<Buffer> => readFile(join(folder.path, 'pki', name));
      const [ca, cert, key] = await Promise.all(['ca.crt', 'admin.crt', 'admin.key'].map(file));
      return new Promise((resolve, reject) => {
        request(
          {
            ...(posted && { method: 'POST', headers: { 'content-type': 'application/json' } }),
            host: '127.0.0.1',
            port,
            path,
            ca,
            cert,
            key,
            agent: false,
          },
          (response) => {
            let body = '';
            response.on('data', (chunk: Buffer) => {
              body += String(chunk);
            });
            response.on('end', () => resolve(body)).on('error', () => resolve(body));
            if (path.includes('watch')) resolve('');
          },
        )
          .on('error', reject)
          .end(JSON.stringify(posted));
      });
    };
    await eventually('it is ready', async () => (await get('/readyz')) === 'ok', {
      timeoutMs: 60_000,
    });
    await get('/api/v1/namespaces/default');
    await get('/api/v1/namespaces?watch=true');
    await get('/apis/batch/v1beta1/cronjobs');
    await get('/apis/apiregistration.k8s.io/v1/apiservices', {
      metadata: { name: 'v1.example.test' },
      spec: {
        group: 'example.test',
        version: 'v1',
        groupPriorityMinimum: 1,
        versionPriority: 1,
        service: { namespace: 'default', name: 'absent' },
      },
    });
    const rules = [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }];
    await get('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
      metadata: { name: 'absent' },
      webhooks: [
        {
          name: 'absent.example.test',
          rules,
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
          clientConfig: { service: { namespace: 'default', name: 'absent' } },
        },
      ],
    });
    const isRejected = async () =>
      /failed calling webhook/.test(
        await get('/api/v1/namespaces/default/configmaps', { metadata: { generateName: 'a' } }),
      );
    await eventually('the webhook is called', isRejected, { timeoutMs: 30_000 });
    text = await get('/metrics');
  });
  after(async () => {
    await server?.stop();
    await members?.stop();
    await folder?.remove();
  });

  test('the manual lists every metric', async () => {
    assertDocumented(text + (await (await fetch(`${members.clientUrls[0]}/metrics`)).text()));
  });

  test('the Grafana dashboard reads only metrics that exist', async () => {
    const dashboard = await readFile(
      new URL('../../../../docs/operating/grafana-dashboard.json', import.meta.url),
      'utf8',
    );
    const served = text + (await (await fetch(`${members.clientUrls[0]}/metrics`)).text());
    const names = [...dashboard.matchAll(/\b((?:apiserver|etcd|workqueue|process)_[a-z_]+?)(?:_bucket)?\b/g)];
    assert.ok(names.length > 10);
    for (const [, name] of names) assert.ok(served.includes(`# TYPE ${name} `), name);
  });

  for (const [name, type, labels, least] of WANTED) {
    test(name, () => {
      assert.match(text, new RegExp(`^# TYPE ${name} ${type}$`, 'm'));
      const series = type === 'histogram' ? `${name}_count` : name;
      const samples = [...text.matchAll(new RegExp(`^${series}(?:\\{(.*)\\})? (\\S+)$`, 'gm'))];
      assert.ok(samples.length > 0, 'there are samples');
      for (const [, given = ''] of samples) {
        const found = [...given.matchAll(/(\w+)="/g)].map(([, label]) => label).sort();
        assert.deepEqual(found, [...labels].sort());
      }
      assert.ok(Math.max(...samples.map(([, , value]) => Number(value))) >= least);
    });
  }

  test('a creation has the scope of one object', () => {
    assert.match(text, /^apiserver_request_total(?=.*verb="POST")(?=.*resource="apiservices").*scope="resource"/m);
  });
});
