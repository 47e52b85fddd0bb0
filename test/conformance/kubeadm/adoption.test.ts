// Follows docs/replacing/kubernetes.md on three kubeadm masters with a real node, while clients write.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { temporaryFolder } from '../../kit/cluster.ts';
import { createNetwork } from '../../kit/hosts.ts';
import { API_SERVER_PROCESSES, assertApiServers } from '../../kit/installation.ts';
import { WAIT } from '../../kit/masters.ts';
import { output } from '../../kit/process.ts';
import { releaseTest } from '../../kit/release-test.ts';
import { eventually } from '../../kit/wait.ts';
import type { TrialNode } from '../trial-node.ts';
import { ADOPT, assertRejected, startKeelson, Writer, workloadOf } from './adoption-kit.ts';
import { joinNode, startKubeadmCluster, untilReady } from './cluster.ts';
import { HISTORY } from './history.ts';

const PROCESSES = `--apiserver-workers=${API_SERVER_PROCESSES}`;

const folder = await temporaryFolder();
const network = await createNetwork(3);
after(async () => {
  await network.close();
  await folder.remove();
});
const masters = await startKubeadmCluster(network, { folder: folder.path });
const [m1, m2 = m1, m3 = m1] = masters;
const servers: Awaited<ReturnType<typeof startKeelson>>[] = [];
const kubectl = (args: string, input?: string): Promise<string> => output(m1.shell(`kubectl ${args}`, input));
const FILES = 'cd /etc/kubernetes; find . -type f | sort | xargs sha256sum';
const files = await output(m1.shell(FILES));
let writer: Writer;
let node: TrialNode;
let [workloads, token] = ['', ''];

async function deploy(kinds: Readonly<Record<string, string>>): Promise<void> {
  const entries = Object.entries(kinds);
  await kubectl('create -f -', entries.map(([name, kind]) => workloadOf(kind, name)).join(''));
  for (const [name, kind] of entries) await kubectl(`rollout status ${kind}/${name}`);
}

/** Returns what a rollout or a restart would change: the Pods, the revisions, and the containers' processes. */
async function listWorkloads(): Promise<string> {
  const objects = await kubectl(
    'get pods,replicasets,controllerrevisions --no-headers -o custom-columns=:metadata.uid',
  );
  return objects + (await output(node.shell('ctr --namespace k8s.io tasks list | sort')));
}

/** Starts a new Deployment, which proves that controllers, a scheduler and the node have seen the existing ones. */
async function assertUndisturbed(name: string): Promise<void> {
  await deploy({ [name]: 'Deployment' });
  const lines = (text: string): string[] => text.replace(/ +/g, ' ').split('\n');
  const old = lines(workloads);
  workloads = await listWorkloads();
  assert.deepEqual(
    old.filter((line) => !lines(workloads).includes(line)),
    [],
  );
  assert.equal(
    lines(workloads).length,
    old.length + 4,
    'only a ReplicaSet, a Pod, its sandbox and its container are new',
  );
  assert.equal(await kubectl('exec db-0 -- echo hello'), 'hello\n');
  const access = `--kubeconfig=/dev/null --server=https://${m1.address}:6443 --certificate-authority=/etc/kubernetes/pki/ca.crt`;
  assert.match(await kubectl(`${access} --token=${token} auth whoami`), /system:serviceaccount:default:default/);
  token = (await kubectl('create token default')).trim();
  await writer.assertStored();
}

before(async () => {
  node = await joinNode(network, m1);
  await deploy({ web: 'Deployment', db: 'StatefulSet', agent: 'DaemonSet' });
  await output(m1.shell(HISTORY));
  workloads = await listWorkloads();
  token = (await kubectl('create token default')).trim();
});

test('the check finds no blocker, and changes no file', async (t) => {
  const { stdout } = await m1.shell('keelson adopt --check -o json');
  const { adoptable, etcd, settings, compared, findings } = JSON.parse(stdout);
  t.diagnostic(JSON.stringify(findings));
  assert.deepEqual(compared.aspects, ['discovery', 'tls', 'api', 'store']);
  assert.ok(adoptable, stdout);
  assert.deepEqual([etcd, settings['cluster-cidr']], ['stacked', '10.244.0.0/16']);
  assert.equal(await output(m1.shell(FILES)), files);
});

test('the masters are adopted one at a time', async (t) => {
  writer = await Writer.start(m1);
  servers.push(await startKeelson(m1, `${ADOPT} ${PROCESSES}`));
  await assertRejected(m1, 'adopt --finish', /not adopted yet: 192.0.2.2, 192.0.2.3;/);
  assert.match(await output(m1.shell('keelson status')), /Adoption: etcd is still the store/);
  await assertRejected(m1, 'config set secrets-encryption=true', /only after keelson adopt --finish/);
  for (const master of [m2, m3]) servers.push(await startKeelson(master, ADOPT));
  await output(m2.shell('keelson adopt --finish'));
  await writer.assertStored();
  t.diagnostic(`longest pause of writes during the adoption: ${writer.takeLongestPauseMs()} ms`);
  for (const master of masters) assert.equal(await output(master.shell('ls /etc/kubernetes/manifests')), '');
  await assertRejected(m1, 'adopt --abandon', /the adoption is finished/);
  await eventually('a healthy cluster', () => output(m3.shell('keelson status --check >&2')), WAIT);
  assert.match(await output(m3.shell('keelson config get service-cluster-ip-range')), /10\.96\.0\.0\/12/);
});

test("a node's token keeps the balancer's address, and an approval by hand", async () => {
  const binding = 'clusterrolebinding kubeadm:node-autoapprove-bootstrap';
  await kubectl(`delete ${binding}`);
  const balancer = new RegExp(`${network.outside.address}:6443`);
  assert.match(await output(m2.shell('keelson token create --node')), balancer);
  assert.match(await kubectl('-n kube-public get configmap cluster-info -o yaml'), balancer);
  assert.equal(await kubectl(`get ${binding} --ignore-not-found`), '');
});

releaseTest('the cluster works without one master', async (t) => {
  await servers[0]?.stop('SIGKILL');
  await writer.assertStored();
  t.diagnostic(`longest pause of writes after the kill: ${writer.takeLongestPauseMs()} ms`);
  await assertRejected(m2, 'adopt --export back.db', /the master m1 does not respond/);
  servers[0] = await startKeelson(m1, `server ${PROCESSES}`);
  await assertApiServers(servers[0].pid);
  await assertUndisturbed('on-keelson');
});

releaseTest('the way back keeps everything', async (t) => {
  const file = join(folder.path, 'back.db');
  await output(m2.shell(`keelson adopt --export ${file} --allow-data-loss`));
  await assertRejected(m1, 'adopt --revert /etc/hosts', /is not the file of the last/);
  await Promise.all(masters.map((master) => output(master.shell(`keelson adopt --revert ${file}`))));
  assert.deepEqual(await Promise.all(servers.map(({ exited }) => exited)), [3, 3, 3]);
  for (const master of masters) await untilReady(master);
  assert.doesNotMatch(await kubectl('version'), /keelson/);
  assert.doesNotMatch(await output(m1.shell(`keelson adopt --revert ${file}`)), /restored etcd/);
  await assertRejected(m1, ADOPT, /has gone back to kubeadm/);
  await assertUndisturbed('on-kubeadm');
  t.diagnostic(`longest pause of writes on the way back: ${writer.takeLongestPauseMs()} ms`);
  assert.equal(await output(m1.shell(FILES)), files);
});
