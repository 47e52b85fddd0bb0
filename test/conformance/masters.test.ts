import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { KEELSON } from '../kit/cluster.ts';
import type { Host } from '../kit/hosts.ts';
import { createInstallation } from '../kit/installation.ts';
import { joinArgs, type Machine, WAIT } from '../kit/masters.ts';
import { output, type RunResult } from '../kit/process.ts';
import { variants } from '../kit/variants.ts';
import { eventually } from '../kit/wait.ts';
import { linkPrograms, readManual, stepsOf } from './doc-steps.ts';
import { WITHOUT_PROOFS } from './lean-masters.ts';
import { ManualReader } from './manual-reader.ts';
import { Load, startHaproxy } from './masters-kit.ts';
import { startTrialNode, type TrialNode } from './trial-node.ts';

/**
 * The manual's pages on masters, certificates and nodes, on three hosts and a node with real containers. The tests build
 * on each other.
 */

/** The address of `keelson balance` on the node. */
const BALANCER = 'https://127.0.0.1:7443';
const AUDITED = ['--audit-policy-file=../policy', '--audit-log-path=audit.log'];
const ROTATION = 'security/certificates.md#Replacing the CAs and the service-account key';

const installation = await createInstallation(3);
after(installation.close);
const { at: file, folder, machines, network } = installation;
const [first, second, third] = machines as [Machine, Machine, Machine];
const load = new Load(network.outside, machines);
const reader = new ManualReader(machines, await linkPrograms(folder));
let node: TrialNode;
let nodeToken: string;

const pki = (name: string): string => join(first.dataDir, 'pki', name);

const curl = (args: readonly string[], host: Host = network.outside): Promise<RunResult> =>
  host.run('curl', ['-sS', '--noproxy', '*', '--connect-timeout', '5', ...args]);

/** Returns the status of a request to the second master with a bearer token. */
function statusWith(token: string, path: string, ...args: readonly string[]): Promise<string> {
  const flags = ['--cacert', pki('ca.crt'), '-o', '/dev/null', '-w', '%{http_code}'];
  return output(curl([...flags, '-H', `Authorization: Bearer ${token}`, ...args, second.url + path]));
}

/** Waits for a condition that depends on the node, and shows the node's logs if it does not hold. */
async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  await eventually(what, holds, { ...WAIT, everyMs: 1000 }).catch(async (error: Error) => {
    throw new Error(`${error.message}\n${await node.logs()}`);
  });
}

async function get(machine: Machine, path: string) {
  const { code, body } = await machine.send('GET', path);
  assert.equal(code, 200, JSON.stringify(body));
  return body;
}

const readConfigMap = async (machine: Machine, namespace: string, name: string): Promise<Record<string, string>> =>
  (await get(machine, `/api/v1/namespaces/${namespace}/configmaps/${name}`)).data;

/** Returns the restart count of each ready Pod, by name. */
async function readyPods(machine: Machine): Promise<ReadonlyMap<string, number | undefined>> {
  const items: readonly Pod[] = (await get(machine, '/api/v1/namespaces/default/pods')).items;
  const ready = items.filter(({ status }) => status.containerStatuses?.[0]?.ready === true);
  return new Map(
    ready.map(({ metadata, status }) => [metadata.name ?? '', status.containerStatuses?.[0]?.restartCount]),
  );
}

/** Adds a Pod, and asserts that it serves the ClusterIP and that the earlier Pods were not disturbed. */
async function addPod(machine: Machine): Promise<string> {
  const earlier = await readyPods(machine);
  assert.equal((await get(machine, '/apis/apps/v1/namespaces/default/deployments/web')).spec.replicas, earlier.size);
  await output(machine.kubectl(`scale deployment web --replicas=${earlier.size + 1}`));
  await until('another ready Pod', async () => (await readyPods(machine)).size > earlier.size);
  const pods = await readyPods(machine);
  const [added = '', ...others] = [...pods.keys()].filter((name) => !earlier.has(name));
  assert.deepEqual([others, new Set(pods.values())], [[], new Set([0])]);
  const address = (await get(machine, '/api/v1/namespaces/default/services/web')).spec.clusterIP;
  await until(`${added} serves ${address}`, async () => (await output(curl([address], node))) === `${added}\n`);
  assert.equal(await output(machine.kubectl(`exec ${added} -- hostname`)), `${added}\n`);
  return added;
}

/** Gives the balancer and kube-proxy on the node new credentials. */
async function issueNodeKubeconfigs(): Promise<void> {
  await reader.follow('reference/without-setup.md#Let a balancer discover new masters', { only: /^keelson/ });
  const proxy = await output(first.keelson('kubeconfig', '--user=system:kube-proxy', `--server=${BALANCER}`));
  await output(node.shell('cat > /run/new; mv /run/new /etc/kubernetes/kube-proxy.conf', proxy));
}

/** Follows the manual. The node has no SSH and no systemd: its script restarts a program that exits. */
async function renewKubelet(): Promise<void> {
  for (const { host, command } of stepsOf(readManual('reference/without-setup.md#New credentials for a node'))) {
    const files = /^scp (.*) n1:$/.exec(command)?.[1]?.split(' ');
    const plain = command.replace('sudo ', '').replace(/^systemctl restart (\w+)$/, 'kill $(cat /run/$1.pid)');
    if (files !== undefined)
      for (const name of files)
        await output(node.shell(`cat > /run/${name}`, await readFile(join(first.home, name), 'utf8')));
    else if (host === 'n1') await output(node.shell(`cd /run; ${plain}`));
    else await reader.type(first, plain.replace(':n1', ':node1').replace('/var/lib/keelson', first.dataDir));
  }
  await output(node.shell('kill $(cat /run/kube-proxy.pid)'));
}

test('three commands make a cluster of three voters', async () => {
  const rules = [
    { level: 'RequestResponse', nonResourceURLs: ['/keelson/v1/*'] },
    { level: 'RequestResponse', resources: [{ resources: ['secrets'] }] },
  ];
  await writeFile(file('policy'), JSON.stringify({ apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules }));
  const replace = {
    'keelson server': `keelson server ${AUDITED.join(' ')}`,
    '--init': `--init ${WITHOUT_PROOFS} ${installation.founderFlags.join(' ')}`,
  };
  await reader.follow('reference/without-setup.md#Three commands', { replace });
  await installation.assertInEffect(machines);
  await reader.follow('reference/without-setup.md#Check the cluster');
  const status = JSON.parse(await output(third.keelson('status', '--json', '--timeout=60s'))) as {
    readonly members: readonly { readonly name: string; readonly role: string }[];
  };
  assert.deepEqual(status.members.map(({ role }) => role).sort(), ['follower', 'follower', 'leader']);
  assert.deepEqual(status.members.map(({ name }) => name).sort(), ['m1', 'm2', 'm3']);
  for (const name of ['kubeconfig', 'token', 'pki/ca.key'])
    assert.equal((await stat(join(first.dataDir, name))).mode & 0o777, 0o600, name);
  const secret = (await readFile(join(first.dataDir, 'token'), 'utf8')).trim().slice(-32);
  for (const { server } of machines) assert.ok(!server?.errors().includes(secret));
  assert.match(await output(third.kubectl('-n kube-public get configmap cluster-info -o yaml')), /server: https:/);
});

test('a token is created, listed and deleted', async () => {
  await output(first.keelson('token', 'create', '--ttl=1h'));
  const listed = await reader.follow('operating/masters.md#Tokens', { only: /^(?!.*delete)/ });
  const id = /^\w{8}(?= +master)/m.exec(listed)?.[0] ?? assert.fail(listed);
  await reader.follow('operating/masters.md#Tokens', { only: /delete/, replace: { a5da2d2e: id } });
  assert.ok(!(await output(second.keelson('token', 'list'))).includes(id));
});

test("every master accepts the others' users and tokens", async () => {
  await reader.follow('operating/masters.md#Users');
  const kubeconfig = join(first.home, 'alice.kubeconfig');
  const user = await output(first.kubectl(`--server=${third.url} auth whoami`, { kubeconfig }));
  assert.match(user, /alice\n.*\[developers system:authenticated\]/);
  assert.match((await first.kubectl('get secrets', { kubeconfig })).stderr, /Forbidden/);
  await output(first.kubectl('create serviceaccount robot'));
  const token = (await output(first.kubectl('create token robot'))).trim();
  const pods = await curl([
    '--cacert',
    pki('ca.crt'),
    '-H',
    `Authorization: Bearer ${token}`,
    `${third.url}/api/v1/pods`,
  ]);
  assert.match(pods.stdout, /system:serviceaccount:default:robot/);
});

test("the store accepts its own client's certificate, and not the administrator's", async () => {
  const as = (name: string): readonly string[] => ['--cert', pki(`${name}.crt`), '--key', pki(`${name}.key`)];
  const version = ['--cacert', pki('store-ca.crt'), `https://${second.host.address}:2379/version`];
  assert.match(await output(curl([...version, ...as('store-client')])), /etcdserver/);
  for (const args of [[], as('admin')]) assert.notEqual((await curl([...version, ...args])).code, 0);
});

test('a node joins with the printed command, through a balancer that learns the masters', async () => {
  node = await startTrialNode(network, folder);
  await reader.follow('reference/without-setup.md#Let a balancer discover new masters');
  await issueNodeKubeconfigs();
  const flags = [
    `--listen=${new URL(BALANCER).host}`,
    `--servers=${first.url}`,
    `--kubeconfig=${join(first.home, 'balancer.kubeconfig')}`,
  ];
  const balancer = node.start(process.execPath, [KEELSON, 'balance', ...flags]);
  for (const { url } of machines)
    await balancer.waitFor(new RegExp(`${url}","msg":"API server is ready`), WAIT.timeoutMs);

  const command =
    (await reader.follow('reference/without-setup.md#Joining a node', { on: second })).split('\n')[0] ?? '';
  nodeToken = /^kubeadm join .* --token (\S+)/.exec(command)?.[1] ?? '';
  // That check needs the kernel's configuration file, which not every machine has.
  const joined = await node.shell(`${command} --ignore-preflight-errors=SystemVerification`);
  assert.match(joined.stdout, /This node has joined the cluster/, joined.stderr + (await node.logs()));
  await until('a ready node', async () => /node1 +Ready/.test(await output(third.kubectl('get nodes'))));
});

test("a node's token gives no other access, and can be deleted", async () => {
  assert.equal(await statusWith(nodeToken, '/keelson/v1/join', '-d', '{}'), '401');
  assert.equal(await statusWith(nodeToken, '/api/v1/namespaces/kube-system/secrets'), '403');
  assert.match(
    await output(first.keelson('token', 'list')),
    new RegExp(`^\\w{8} +master .*\\n${nodeToken.slice(0, 6)} +node .*valid`, 'm'),
  );
  await output(first.keelson('token', 'delete', nodeToken));
  await until('the token is rejected', async () => (await statusWith(nodeToken, '/api')) === '401');
  const info = async (): Promise<string> => JSON.stringify(await readConfigMap(first, 'kube-public', 'cluster-info'));
  await until('the signature is removed', async () => !(await info()).includes('jws-kubeconfig'));
});

test('containers run: Deployment, ClusterIP, logs, exec, cp, port-forward', async () => {
  const serve = 'hostname > /tmp/index.html; echo started; exec httpd -f -p 8080 -h /tmp';
  const containers = [{ name: 'web', image: 'localhost/busybox:1', command: ['sh', '-c', serve] }];
  const labels = { app: 'web' };
  const spec = {
    replicas: 0,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  const input = JSON.stringify({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec });
  await output(first.kubectl('apply -f -', { input }));
  await output(first.kubectl('expose deployment web --port=80 --target-port=8080'));
  const pod = await addPod(first);
  await until('the log', async () => (await output(second.kubectl(`logs ${pod}`))) === 'started\n');
  assert.equal(await output(third.kubectl(`exec -i ${pod} -- tr a-z A-Z`, { input: 'input' })), 'INPUT');
  assert.equal((await third.kubectl(`exec ${pod} -- false`)).code, 1);

  const content = randomBytes(300_000);
  await writeFile(file('sent'), content);
  await output(first.kubectl(`cp ${file('sent')} ${pod}:/tmp/copy`));
  await output(second.kubectl(`cp ${pod}:/tmp/copy ${file('received')}`));
  assert.ok(content.equals(await readFile(file('received'))));

  const forward = third.startKubectl(`port-forward --address=127.0.0.1 ${pod} 8080`);
  await forward.waitFor(/Forwarding from/, WAIT.timeoutMs);
  assert.equal(await output(curl(['127.0.0.1:8080'])), `${pod}\n`);
  await forward.stop();

  const mounted = await output(first.kubectl(`exec ${pod} -- cat /var/run/secrets/kubernetes.io/serviceaccount/token`));
  const api = ['--cacert', pki('ca.crt'), '-H', `Authorization: Bearer ${mounted}`, 'https://10.96.0.1/api/v1/pods'];
  assert.match(await output(curl(api, node)), /system:serviceaccount:default:default/);
});

test('a master is killed and replaced under load, and nothing is lost', async (t) => {
  const haproxy = await startHaproxy(network.outside, folder, (text) => text.replaceAll('10.0.0.', '192.0.2.'));
  t.after(() => haproxy.stop('SIGKILL'));
  await load.startWith(first);
  for (const [i, victim] of variants(machines).entries()) {
    const helper = machines[(i + 1) % 3] ?? first;
    await victim.server?.stop('SIGKILL');
    await rm(victim.dataDir, { recursive: true });
    await load.continues();
    // Each call opens a new connection, so haproxy tries every master that it considers ready.
    await until('haproxy avoids the killed master', async () => {
      for (const _ of machines) await output(helper.kubectl('--server=https://127.0.0.1:7443 get --raw /version'));
      return true;
    });
    await addPod(helper);
    const args = joinArgs(await output(helper.keelson('token', 'create')));
    if (victim === first) {
      const early = await victim.keelson(...args);
      assert.match(early.stderr, new RegExp(`belongs to the master .*keelson cluster remove ${victim.name}\n`));
      assert.ok(!existsSync(victim.dataDir));
    }
    await output(helper.keelson('cluster', 'remove', victim.name));
    await victim.start([...args, ...AUDITED]);
  }
  assert.equal(new Set(machines.map(({ name }) => name)).size, 3, 'the new masters have one host name');
  await load.continues();
  for (const machine of machines) await load.assertStoredOn(machine);
  await installation.assertInEffect(machines);
});

test('rotated certificates are used without a restart', async () => {
  await reader.follow('security/certificates.md#Renewing certificates');
  const issued = (await readFile(pki('apiserver.crt'), 'utf8')).trim();
  const connect = ['s_client', '-connect', `${first.host.address}:6443`];
  await until('the new certificate', async () =>
    (await network.outside.run('openssl', connect)).stdout.includes(issued),
  );
});

test('the CAs and the service-account key are rotated under load, and the Pods keep running', async () => {
  const kubeconfig = file('old-kubeconfig');
  await cp(join(third.dataDir, 'kubeconfig'), kubeconfig);
  const newToken = async (): Promise<string> => (await output(first.kubectl('create token default'))).trim();
  const oldToken = await newToken();
  await reader.follow(ROTATION, { on: second, only: /--ca$/ });
  assert.doesNotMatch(await output(first.keelson('token', 'list')), /master/);
  await output(first.keelson('token', 'create', '--node', `--server=${BALANCER}`));
  await load.continues();
  await output(first.kubectl('get namespaces', { kubeconfig }));
  const token = await newToken();
  assert.deepEqual([await statusWith(oldToken, '/api'), await statusWith(token, '/api')], ['200', '200']);
  await addPod(first);

  await issueNodeKubeconfigs();
  await renewKubelet();
  await load.startWith(first);

  await reader.follow(ROTATION, { on: third, only: /--finish/ });
  assert.doesNotMatch(await output(first.keelson('token', 'list')), /master|node/);
  const rejected = await first.kubectl('get namespaces --insecure-skip-tls-verify', { kubeconfig });
  assert.match(rejected.stderr, /logged in|credentials/);
  assert.deepEqual([await statusWith(oldToken, '/api'), await statusWith(token, '/api')], ['401', '200']);
  await addPod(second);
  await load.continues();
  await load.stop();

  const [ca = '', proxyCa] = await Promise.all(
    ['ca.crt', 'front-proxy-ca.crt'].map((name) => readFile(pki(name), 'utf8')),
  );
  const data = (namespace: string, name: string) => readConfigMap(second, namespace, name);
  const trusted = await data('kube-system', 'extension-apiserver-authentication');
  assert.deepEqual([trusted['client-ca-file'], trusted['requestheader-client-ca-file']], [ca, proxyCa]);
  assert.ok((await data('kube-public', 'cluster-info'))['kubeconfig']?.includes(` ${btoa(ca)}\n`));
  await until(
    'the new CA in kube-root-ca.crt',
    async () => (await data('default', 'kube-root-ca.crt'))['ca.crt'] === ca,
  );
});

test('a master whose directory has the REMOVED file that 0.5.0 wrote after a mistaken recovery is resumed', async () => {
  await third.server?.stop();
  await writeFile(join(third.dataDir, 'store', 'REMOVED'), 'removed\n');
  const { code, stderr } = await third.keelson(...third.args);
  assert.equal(code, 3, stderr);
  await output(third.keelson(...(/run: keelson (.*)/.exec(stderr)?.[1]?.split(' ') ?? [])));
  await third.start();
  await load.assertStoredOn(third);
});

test('one survivor is recovered, and starts with its usual command line', async () => {
  assert.match((await first.keelson('cluster', 'recover')).stderr, /uses this directory; stop it first/);
  await load.assertStoredOn(first);
  await first.server?.stop();
  assert.match((await first.keelson('cluster', 'recover')).stderr, /is running.*Nothing was done/);
  await Promise.all([second, third].map(({ server }) => server?.stop('SIGKILL')));
  await output(first.keelson('cluster', 'recover', '--allow-data-loss'));
  await first.start();
  await output(first.kubectl('create configmap recovered'));
  await load.assertStoredOn(first);
  const returned = await second.keelson(...second.args);
  assert.equal(returned.code, 3, returned.stderr);
});

test('joins, removals, tokens and rotations were audited, without their secrets', async () => {
  const read = async (): Promise<string> =>
    (await Promise.all(machines.map(({ home }) => readFile(join(home, 'audit.log'), 'utf8')))).join('');
  await until('the event of the recovery', async () => /ResponseComplete.*masters\/recover/.test(await read()));
  const text = await read();
  const summaries = (text.match(/^.*"ResponseComplete","requestURI":"\/keelson.*$/gm) ?? []).map((line) => {
    const { verb, requestURI, user, sourceIPs, responseStatus } = JSON.parse(line);
    assert.match(sourceIPs[0], /^192\.0\.2\./);
    return `${verb} ${requestURI} ${user.username?.split(':')[1] ?? 'unknown'} ${responseStatus.code}`;
  });
  const expected = [
    'delete /keelson/v1/masters local 200',
    'delete /keelson/v1/tokens local 200',
    'post /keelson/v1/authorities/finish local 200',
    'post /keelson/v1/authorities/rotate local 200',
    'post /keelson/v1/certificates/rotate local 200',
    'post /keelson/v1/join token 200',
    'post /keelson/v1/join token 409',
    'post /keelson/v1/join unknown 401',
    'post /keelson/v1/masters/recover local 200',
    'post /keelson/v1/tokens local 200',
    'post /keelson/v1/tokens master 200',
    'put /keelson/v1/authorities local 200',
    'put /keelson/v1/authorities master 200',
    'put /keelson/v1/masters master 200',
  ];
  assert.deepEqual(
    expected.filter((summary) => !summaries.includes(summary)),
    [],
  );
  assert.match(text, /bootstrap-token-.*bodies-omitted/);
  for (const secret of [nodeToken.slice(7), btoa(nodeToken.slice(7)), 'keelson1.', 'PRIVATE KEY'])
    assert.ok(!text.includes(secret), secret);
});
