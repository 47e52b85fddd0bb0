// Compares, adopts and gives back a hardened master whose etcd is external and whose Secrets a KMS plugin encrypts.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { issueServing, type KeyPair } from '../../../pki/certificate.ts';
import { SERVING_HOSTS } from '../../../pki/store.ts';
import { KmsPlugin } from '../../apiserver/kit/kms-plugin.ts';
import { temporaryFolder } from '../../kit/cluster.ts';
import { createNetwork } from '../../kit/hosts.ts';
import { joinArgs, WAIT } from '../../kit/masters.ts';
import { output } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { ADOPT, assertRejected, startKeelson, Writer, workloadOf } from './adoption-kit.ts';
import { startKubeadmCluster, untilReady } from './cluster.ts';
import { FILES, hardeningOf, TOKEN } from './hardening.ts';

const folder = await temporaryFolder();
const network = await createNetwork(1);
const kms = new KmsPlugin(join(folder.path, 'kms'));
after(async () => {
  await network.close();
  kms.stop();
  await folder.remove();
});
await kms.start();
const [master] = await startKubeadmCluster(network, {
  folder: folder.path,
  isEtcdExternal: true,
  edit: hardeningOf(kms),
});
const shell = (command: string, input?: string): Promise<string> => output(master.shell(command, input));
const ETCDCTL = 'cd /etc/kubernetes/pki/etcd; etcdctl --cacert ca.crt --cert peer.crt --key peer.key';
const webhook = master.start(`node ${join(import.meta.dirname, 'webhook.js')}`);
let writer: Writer;

/** Creates a workload of each kind, and waits for their Pods, which no node runs. */
async function deploy(suffix: string): Promise<void> {
  const kinds = ['Deployment', 'StatefulSet', 'DaemonSet'];
  await shell('kubectl create -f -', kinds.map((kind) => workloadOf(kind, `${kind.toLowerCase()}-${suffix}`)).join(''));
  const countPods = async (): Promise<number> =>
    (await shell('kubectl get pods -o name')).split(`-${suffix}-`).length - 1;
  await eventually('the Pods', async () => (await countPods()) === kinds.length, WAIT);
}

/** Runs a check, and returns the names of its blockers. */
async function check(command: string): Promise<{ code: number | null; stdout: string; blockers: readonly string[] }> {
  const { code, stdout, stderr } = await master.shell(command);
  assert.doesNotMatch(stdout + stderr, new RegExp(`${TOKEN}|hunter2|${btoa('hunter2')}|PRIVATE KEY`));
  return { code, stdout, blockers: [...stdout.matchAll(/^blocker: (\S+): /gm)].map(([, name = '']) => name) };
}

before(async () => {
  await webhook.waitFor(/ready/, WAIT.timeoutMs);
  const caBundle = await shell('base64 -w0 /etc/kubernetes/pki/etcd/ca.crt');
  await shell(
    'kubectl create -f -',
    `---
{apiVersion: v1, kind: Node, metadata: {name: n1}}
---
{apiVersion: v1, kind: Secret, metadata: {name: password, labels: {hooked: "yes"}}, stringData: {password: hunter2}}
---
{apiVersion: v1, kind: PodTemplate, metadata: {name: large}, template: {metadata: {annotations: {a: ${'a'.repeat(200_000)}}},
  spec: {containers: [{name: main, image: none}]}}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: label}, webhooks: [
  {name: label.example.test, sideEffects: NoneOnDryRun, admissionReviewVersions: [v1], objectSelector: {matchLabels: {hooked: "yes"}},
   clientConfig: {url: "https://127.0.0.1:8443", caBundle: ${caBundle}},
   rules: [{operations: [UPDATE], apiGroups: [""], apiVersions: [v1], resources: [secrets]}]}]}
`,
  );
  await deploy('before');
});

test('the comparison finds no blocker, stores nothing, and shows webhooks only dry runs', async (t) => {
  await shell('mkdir tmp');
  const { code, stdout } = await check('TMPDIR=/var/lib/tmp keelson adopt --check --emulated-version=1.34');
  t.diagnostic(stdout);
  assert.equal(code, 0, stdout);
  assert.match(stdout, /Compared on both servers: discovery, tls, api, store, \d{3} objects/);
  assert.doesNotMatch(stdout, /not-compared\/(?:api|secrets)/);
  assert.doesNotMatch(await shell('ls tmp'), /comparison/);
  assert.equal(webhook.output(), 'ready\ndryRun=true\ndryRun=true\n');
  assert.doesNotMatch(await shell(`${ETCDCTL} get --prefix '' | grep -a keelson || true`), /keelson/);
  assert.doesNotMatch(await shell('kubectl get secret password -o yaml'), /mutated|keelson/);
  const patches = (await shell('cat /var/log/audit.log')).split('\n').filter((line) => line.includes('"verb":"patch"'));
  assert.ok(patches.length > 0 && patches.every((line) => line.includes('dryRun=All')), 'only the real server audits');
});

/** Makes the kube-apiserver serve another certificate, and returns the one that it had. */
async function serve(pair: KeyPair): Promise<KeyPair> {
  const old = await readKeys('apiserver');
  await writeFile(join(master.home, 'etc/kubernetes/pki/apiserver.key'), pair.keyPem);
  await writeFile(join(master.home, 'etc/kubernetes/pki/apiserver.crt'), pair.certificatePem);
  const served = (): Promise<string> => shell('openssl s_client -connect 127.0.0.1:6443 </dev/null || true');
  await eventually('the certificate', async () => (await served()).includes(pair.certificatePem), WAIT);
  return old;
}

async function readKeys(name: string): Promise<KeyPair> {
  const read = (extension: string) => readFile(join(master.home, `etc/kubernetes/pki/${name}.${extension}`), 'utf8');
  return { certificatePem: await read('crt'), keyPem: await read('key') };
}

test('a planted difference of each kind fails the check until it is accepted by name', async (t) => {
  // The check reads a copy of the directory, whose manifest no longer describes the running server.
  const flags = [
    '--anonymous-auth=true',
    '--authorization-mode=RBAC',
    '--tls-min-version=VersionTLS13',
    '--disable-admission-plugins=MutatingAdmissionWebhook',
    '--runtime-config=batch/v1=false',
  ];
  const stored = { name: 'zoned', namespace: 'default', uid: '1', creationTimestamp: '2026-01-01T01:00:00+01:00' };
  await shell(`cp -a /etc/kubernetes planted; cp etcd-ca.key planted/pki/etcd/ca.key
    sed -i -E '/--(anonymous-auth|authorization-mode|tls-min-version)=/d
      s#^    - kube-apiserver$#&${flags.map((flag) => `\\n    - ${flag}`).join('')}#' planted/manifests/kube-apiserver.yaml
    sed -i s/auditors/system:masters/ ${FILES.replace('/etc/kubernetes', 'planted')}/tokens.csv
    ${ETCDCTL} put /registry/configmaps/default/zoned '${JSON.stringify({ kind: 'ConfigMap', apiVersion: 'v1', metadata: stored })}'`);
  const hosts = [...SERVING_HOSTS, master.name, master.address, 'api.example.test'];
  const old = await serve(issueServing(await readKeys('ca'), { commonName: 'other' }, hosts, Date.now()));
  t.after(() => Promise.all([serve(old), shell('kubectl delete configmap zoned')]));
  const keelson =
    'KEELSON_MAX_REQUEST_BYTES=100000 KEELSON_QUOTA_BACKEND_BYTES=100000 KEELSON_EMULATED_VERSION=1.34 keelson';
  const { code, stdout, blockers } = await check(`${keelson} adopt --check planted`);
  t.diagnostic(stdout);
  const planted = [
    'discovery/batch/v1',
    ...['tls/versions', 'tls/cipher-suites', 'tls/key-type', 'tls/names'],
    ...['api/anonymous', 'api/kubelet/permissions', 'api/token-file:1'],
    ...['store/etcd-ca', 'store/quota'],
    ...['read/configmaps', 'update/secrets', 'update/podtemplates'],
  ];
  assert.deepEqual([code, planted.filter((name) => !blockers.includes(name))], [1, []], stdout);
  const allButOne = `--accept-differences=${blockers.filter((name) => name !== 'update/secrets').join()}`;
  const server = await master.shell(`${keelson} server --adopt planted ${allButOne}`);
  assert.match(
    server.stderr,
    /--adopt: update\/secrets: secrets\/default\/password: .*labels.mutated .*differences: update\/secrets\)/,
  );
  assert.equal(
    await shell(`ls planted/manifests | grep apiserver; ${ETCDCTL} get --prefix /keelson/`),
    'kube-apiserver.yaml\n',
  );
});

test('an adoption resumes after a crash, and can be abandoned', async (t) => {
  writer = await Writer.start(master);
  const crashing = master.start(`keelson ${ADOPT}`);
  await crashing.waitFor(/serving the etcd API/, WAIT.timeoutMs);
  await crashing.stop('SIGKILL');
  writer.takeLongestPauseMs();
  const server = await startKeelson(master, ADOPT);
  assert.match(await shell('kubectl get endpointslice kubernetes'), /192\.0\.2\.1/);
  await writer.assertStored();
  t.diagnostic(`longest pause of writes while the only API server is replaced: ${writer.takeLongestPauseMs()} ms`);
  await shell('keelson adopt --abandon');
  assert.equal(await server.exited, 3);
  await untilReady(master);
  await writer.assertStored();
  assert.equal(await shell(`${ETCDCTL} get --prefix --keys-only /keelson/`), '');
});

test('a master joins after the switch, and an export stops it until it is undone', async () => {
  await shell('rm -r keelson-server');
  await startKeelson(master, ADOPT);
  const ports =
    '--secure-port 7443 --listen-client-urls https://192.0.2.1:2579 --listen-peer-urls https://192.0.2.1:2580';
  const join = `${joinArgs(await shell('keelson token create')).join(' ')} --data-dir joined ${ports}`;
  await assertRejected(master, join, /--join is possible only after keelson adopt --finish/);
  await shell('keelson adopt --finish');
  await startKeelson(master, join);
  await shell('keelson adopt --export back.db --allow-data-loss');
  assert.match((await master.shell('kubectl --server https://192.0.2.1:7443 get --raw /livez')).stderr, /refused/);
  await assertRejected(master, 'adopt --revert back.db', /etcd does not have the data/);
  await shell('keelson adopt --finish');
  await assertRejected(master, 'adopt --revert back.db', /run keelson adopt --export/);
  await writer.assertStored();
});

test('the way back rolls nothing out', async () => {
  const list = (): Promise<string> =>
    shell('kubectl get pods,replicasets,controllerrevisions -o jsonpath="{.items[*].metadata.uid}"');
  await deploy('keelson');
  await shell('kubectl create secret generic later --from-literal=password=hunter3');
  const workloads = (await list()).split(' ');
  assert.equal(workloads.length, 12, 'each workload has one Pod and one revision');
  await shell('keelson adopt --export last.db --allow-data-loss');
  await shell('mv /etc/kubernetes/manifests/external.yaml .');
  await eventually('the end of etcd', () => shell('! curl -s -m 5 --noproxy "*" http://127.0.0.1:2381/health'), WAIT);
  const peer = `https://${master.address}:2380`;
  await shell(`mv etcd old-etcd
    etcdutl snapshot restore last.db --data-dir etcd --name m1 --initial-cluster m1=${peer} --initial-advertise-peer-urls ${peer}
    mv external.yaml /etc/kubernetes/manifests`);
  await eventually('the restored etcd', () => shell(`${ETCDCTL} endpoint health`), WAIT);
  await shell('keelson adopt --revert last.db');
  await untilReady(master);
  // The controllers have seen the other workloads when they have created the Pods of these.
  await deploy('after');
  const now = (await list()).split(' ');
  assert.deepEqual([now.length, workloads.filter((uid) => !now.includes(uid))], [18, []]);
  assert.equal(await shell('kubectl get secret later -o jsonpath={.data.password}'), btoa('hunter3'));
  assert.match(await shell(`${ETCDCTL} get /registry/secrets/default/later`), /k8s:enc:kms:v2:vault:/);
  await writer.assertStored();
});
