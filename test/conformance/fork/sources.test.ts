// Forks a cluster of `keelson up` from each kind of source, and rehearses changes on the forks.
import assert from 'node:assert/strict';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import type { ClusterOptions, Cluster as Fork } from '../../../embed/keelson.d.ts';
import { startCluster } from '../../../embed/start-cluster.ts';
import { ask, patch } from '../../embed/ask.ts';
import { Cluster, client, clientAt, KEELSON, Kubectl, temporaryFolder } from '../../kit/cluster.ts';
import { output, run } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { changesIn } from './changes.ts';

const CHART = 'test/conformance/chart';
const PATIENT = { timeoutMs: 120_000, everyMs: 250 };
const folder = await temporaryFolder();
const [archive, snapshot] = [join(folder.path, 'archive'), join(folder.path, 'snapshot.db')];
const backupUrl = pathToFileURL(archive).href;
const encryptionProviderConfig = join(folder.path, 'encryption.json');
let source: Cluster;
let earlier: string;

const kubectlOf = ({ kubeconfig }: { readonly kubeconfig: string }): Kubectl =>
  new Kubectl(client('KUBECTL_NEW'), kubeconfig, join(folder.path, 'cache'));
const keelson = (...args: string[]): Promise<string> =>
  output(run(process.execPath, [KEELSON, ...args], { cwd: folder.path, timeoutMs: 300_000 }));
const helm = (KUBECONFIG: string, ...args: string[]): Promise<string> =>
  output(
    run(clientAt('helm/bin/helm'), [...args, '--wait'], { env: { HOME: folder.path, KUBECONFIG }, timeoutMs: 180_000 }),
  );
const read = async ({ kubeconfig }: Fork, path: string): Promise<string> =>
  JSON.stringify((await ask(kubeconfig, 'GET', path)).body);

async function fork(t: TestContext, options: ClusterOptions): Promise<Fork> {
  const cluster = await startCluster(options);
  t.after(() => cluster.stop());
  return cluster;
}

before(async () => {
  const providers = [{ aescbc: { keys: [{ name: 'a', secret: btoa('k'.repeat(32)) }] } }];
  const type = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration' };
  await writeFile(
    encryptionProviderConfig,
    JSON.stringify({ ...type, resources: [{ resources: ['secrets'], providers }] }),
  );
  source = await Cluster.start(join(folder.path, 'data'), [
    '--members=1',
    `--encryption-provider-config=${encryptionProviderConfig}`,
    '--emulated-version=1.35',
    `--backup-url=${backupUrl}`,
    '--backup-encryption=false',
  ]);
  const kubectl = kubectlOf(source.endpoints);
  await kubectl.ok(['annotate', 'namespace', 'default', 'simulation.keelson/ignore-missing=true']);
  await helm(source.endpoints.kubeconfig, 'install', 'harbour', CHART);
  earlier = await kubectl.ok([
    'create',
    'cronjob',
    'often',
    '--image=a',
    '--schedule=0 0 1 1 *',
    '-o=jsonpath={.metadata.resourceVersion}',
  ]);
  await kubectl.ok(['create', 'secret', 'generic', 'later', '--from-literal=a=hunter2']);
  await keelson('snapshot', 'save', snapshot, `--endpoints=${source.endpoints.members[0]?.client}`);
});
after(async () => {
  await source?.stop();
  await folder.remove();
});

const LATER = '/api/v1/namespaces/default/secrets/later';

test('a fork of a running cluster lists what it lacks, and Helm upgrades a chart on it', async (t) => {
  const copy = await fork(t, { fork: { kubeconfig: source.endpoints.kubeconfig } });
  assert.deepEqual(copy.fork?.notes.slice(1, 3), [
    'Admission webhooks that are skipped: berths.harbour.example.com.',
    'Aggregated APIs that are not called: v1beta1.metrics.k8s.io.',
  ]);
  await patch(copy.kubeconfig, '/apis/batch/v1/namespaces/default/cronjobs/often', { spec: { schedule: '* * * * *' } });
  await copy.advance(120_000);
  assert.deepEqual(Object.keys(await changesIn(copy)), ['CronJob/default/often']);
  await helm(copy.kubeconfig, 'upgrade', 'harbour', CHART, '--set=tag=2');
  assert.ok('Deployment/default/harbour' in (await changesIn(copy)));
  assert.equal(
    await kubectlOf(source.endpoints).ok(['get', 'deploy/harbour', '-o=jsonpath={.metadata.generation}']),
    '1',
  );
});

test('a fork of an older release starts without differences, and opens the readiness gates of new Pods', async (t) => {
  const copy = await fork(t, { fork: { file: snapshot, encryptionProviderConfig }, emulatedVersion: '1.37' });
  await copy.advance(30_000);
  assert.match(await read(copy, `/keelson/v1/diff?since=${copy.fork?.revision}`), /"objects":\[\]/);
  const spec = { readinessGates: [{ conditionType: 'example.com/up' }], containers: [{ name: 'a', image: 'a' }] };
  await copy.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'gated', namespace: 'default' }, spec });
  await kubectlOf(copy).ok(['wait', 'pod/gated', '--for=condition=Ready', '--timeout=55s']);
});

test('a fork reports the resources that it may not list or cannot decrypt', async (t) => {
  const copy = await fork(t, { fork: snapshot });
  assert.match(
    String(copy.fork?.notes.at(-1)),
    /^2 objects left out of secrets: .* check --encryption-provider-config\.$/,
  );
  const kubectl = kubectlOf(copy);
  await kubectl.ok(['create', 'clusterrolebinding', 'ann', '--clusterrole=view', '--user=ann']);
  const kubeconfig = await copy.kubeconfigOf({ name: 'ann' });
  await assert.rejects(startCluster({ fork: { kubeconfig } }), /cannot list the cluster at .*: nodes is forbidden/);
  await kubectl.ok(['create', 'clusterrole', 'nodes', '--verb=list', '--resource=nodes']);
  await kubectl.ok(['create', 'clusterrolebinding', 'nodes', '--clusterrole=nodes', '--user=ann']);
  const second = await fork(t, { fork: { kubeconfig } });
  assert.match(String(second.fork?.notes), /Resources that may not be listed are left out: .*clusterroles/);
});

test('a fork of a snapshot takes another release, survives its leader, and loses and regains a node', async (t) => {
  const copy = await fork(t, {
    fork: { file: snapshot, encryptionProviderConfig, keepSecrets: true },
    members: 3,
    faults: true,
    emulatedVersion: '1.37',
  });
  assert.match(await read(copy, '/version'), /"minor":"37"/);
  assert.match(await read(copy, LATER), new RegExp(btoa('hunter2')));
  await copy.faults.kill('leader');
  await copy.faults.heal();
  const pods = '/api/v1/namespaces/default/pods?labelSelector=app%3Dharbour';
  const name = /"nodeName":"(.*?)"/.exec(await read(copy, pods))?.[1];
  for (const [power, ready] of [
    ['off', 'False'],
    ['on', 'True'],
  ]) {
    await patch(copy.kubeconfig, `/api/v1/nodes/${name}`, {
      metadata: { annotations: { 'simulation.keelson/power': power } },
    });
    const isReported = async (): Promise<boolean> => {
      await copy.advance(20_000);
      return new RegExp(`"type":"Ready",[^}]*"status":"${ready}"`).test(await read(copy, pods));
    };
    await eventually(`the Pod's readiness is ${ready}`, isReported, PATIENT);
  }
});

test('a fork of an archive has the objects of its point, and writes nothing there', async (t) => {
  await source.stop();
  const files = await readdir(archive, { recursive: true });
  const copy = await fork(t, { fork: { backupUrl, at: earlier, encryptionProviderConfig }, seed: 1 });
  assert.match(await read(copy, '/version'), /"minor":"35"/);
  assert.match(await read(copy, '/apis/batch/v1/cronjobs'), /"often"/);
  assert.match(await read(copy, LATER), /NotFound/);
  assert.deepEqual(await readdir(archive, { recursive: true }), files);
});

test('keelson chaos run starts each run from a fork', async () => {
  const workload = `${client('KUBECTL_NEW')} scale deploy/harbour --replicas=2`;
  await keelson(
    'chaos',
    'run',
    '--no-program',
    `--fork=${snapshot}`,
    `--workload=${workload}`,
    '--runs=1',
    '--recovery-time=2s',
  );
});
