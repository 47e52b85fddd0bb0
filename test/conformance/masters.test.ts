import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { cp, mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { client, KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { eventually, type Running, type RunResult } from '../kit/process.ts';
import { createNetwork, type Host, type Network } from './hosts.ts';

/** docs/operating/masters.md on three hosts. The tests build on each other. */

const WAIT = { timeoutMs: 120_000, everyMs: 200 };
const READY = /The master (\S+) is ready/;

/** A host with its working directory, in which `keelson` uses its default data directory. */
class Machine {
  readonly host: Host;
  readonly home: string;
  readonly dataDir: string;
  /** The arguments of the last start. */
  args: readonly string[] = [];
  name = '';
  server: Running | undefined;

  constructor(host: Host, folder: string) {
    this.host = host;
    this.home = join(folder, host.address);
    this.dataDir = join(this.home, 'keelson-server');
  }

  /** Starts the master and returns its output. */
  async start(args = this.args): Promise<string> {
    this.args = args;
    this.server = this.host.start(process.execPath, [KEELSON, ...args], { cwd: this.home });
    await this.server.waitFor(READY, WAIT.timeoutMs);
    this.name = READY.exec(this.server.output())?.[1] ?? '';
    return this.server.output();
  }

  keelson(...args: readonly string[]): Promise<RunResult> {
    return this.host.run(process.execPath, [KEELSON, ...args], { cwd: this.home, timeoutMs: WAIT.timeoutMs });
  }

  kubectl(args: string, kubeconfig = join(this.dataDir, 'kubeconfig')): Promise<RunResult> {
    const flags = [`--kubeconfig=${kubeconfig}`, `--cache-dir=${join(folder.path, 'cache')}`];
    return network.outside.run(client('KUBECTL'), [...flags, ...args.split(' ')]);
  }
}

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
let network: Network;
let first: Machine;
let second: Machine;
let third: Machine;
let load: Running;

before(async () => {
  folder = await temporaryFolder();
  network = await createNetwork(3);
  const machines = network.hosts.map((host) => new Machine(host, folder.path));
  for (const { home } of machines) await mkdir(home);
  [first, second, third] = machines as [Machine, Machine, Machine];
});
after(async () => {
  await network?.close();
  await folder?.remove();
});

async function output(running: Promise<RunResult>): Promise<string> {
  const { code, stdout, stderr } = await running;
  assert.equal(code, 0, stderr);
  return stdout;
}

/** Returns the arguments of the join command in a text. */
const joinArgs = (text: string): readonly string[] => /keelson (server --join .*)/.exec(text)?.[1]?.split(' ') ?? [];

const acknowledged = (): readonly string[] => load.output().split('\n').slice(0, -1);

async function writesContinue(): Promise<void> {
  const count = acknowledged().length;
  await eventually('more writes', () => acknowledged().length >= count + 10 || undefined, WAIT);
}

async function assertNothingLost(machine: Machine, names: readonly string[]): Promise<void> {
  const stored = new Set((await output(machine.kubectl('get configmaps -o name'))).split('\n'));
  assert.deepEqual(
    names.filter((name) => !stored.has(`configmap/${name}`)),
    [],
  );
}

test('three commands make a cluster of three voters', async () => {
  const printed = await first.start(['server', '--init']);
  await Promise.all([second.start(joinArgs(printed)), third.start(joinArgs(printed))]);
  const status = JSON.parse(await output(third.keelson('status', '--json', '--timeout=60s'))) as {
    readonly members: readonly { readonly name: string; readonly role: string }[];
  };
  assert.deepEqual(status.members.map(({ role }) => role).sort(), ['follower', 'follower', 'leader']);
  assert.equal(new Set(status.members.map(({ name }) => name)).size, 3);
  for (const file of ['kubeconfig', 'token', 'pki/ca.key'])
    assert.equal((await stat(join(first.dataDir, file))).mode & 0o777, 0o600, file);
  const secret = (await readFile(join(first.dataDir, 'token'), 'utf8')).trim().slice(-32);
  for (const { server } of [first, second, third]) assert.ok(!server?.errors().includes(secret));
});

test("workloads run, and every master accepts the others' users and tokens", async () => {
  await output(first.kubectl('create deployment web --image=web --replicas=2'));
  const pods = async (): Promise<true | undefined> =>
    (await output(second.kubectl('get pods -o name'))).match(/^pod\/web-/gm)?.length === 2 || undefined;
  await eventually('two Pods', pods, WAIT);
  const alice = join(folder.path, 'alice');
  const flags = ['--user=alice', '--group=dev', `--server=https://${third.host.address}:6443`];
  await writeFile(alice, await output(second.keelson('kubeconfig', ...flags)));
  assert.match(await output(first.kubectl('auth whoami', alice)), /alice\n.*\[dev system:authenticated\]/);
  assert.match((await first.kubectl('get secrets', alice)).stderr, /Forbidden/);
  const token = (await output(first.kubectl('create token default'))).trim();
  const whoami = await curl(`https://${third.host.address}:6443/api/v1/pods`, 'ca', [
    '-H',
    `Authorization: Bearer ${token}`,
  ]);
  assert.match(whoami.stdout, /system:serviceaccount:default:default/);
});

const curl = (url: string, ca: string, args: readonly string[]): Promise<RunResult> =>
  network.outside.run('curl', [
    '-sS',
    '--noproxy',
    '*',
    '--cacert',
    join(first.dataDir, 'pki', `${ca}.crt`),
    ...args,
    url,
  ]);

test("the store accepts its own client's certificate, and not the administrator's", async () => {
  const as = (name: string): readonly string[] =>
    ['--cert', `${name}.crt`, '--key', `${name}.key`].map((word, i) =>
      i % 2 === 0 ? word : join(first.dataDir, 'pki', word),
    );
  const url = `https://${second.host.address}:2379/version`;
  assert.match(await output(curl(url, 'store-ca', as('store-client'))), /etcdserver/);
  for (const args of [[], as('admin')]) assert.notEqual((await curl(url, 'store-ca', args)).code, 0);
});

test('each master is killed and replaced under load, and nothing is lost', async () => {
  const machines = [first, second, third];
  const pki = join(folder.path, 'load');
  await cp(join(first.dataDir, 'pki'), pki, { recursive: true });
  const urls = machines.map(({ host }) => `https://${host.address}:6443`);
  load = network.outside.start(process.execPath, [join(import.meta.dirname, 'masters-load.js'), pki, ...urls]);
  await writesContinue();
  for (const [i, victim] of machines.entries()) {
    const helper = machines[(i + 1) % 3] ?? first;
    await victim.server?.stop('SIGKILL');
    await rm(victim.dataDir, { recursive: true });
    await writesContinue();
    const args = joinArgs(await output(helper.keelson('token', 'create')));
    if (victim === first) {
      const early = await victim.keelson(...args);
      assert.match(early.stderr, new RegExp(`belongs to the master .*keelson cluster remove ${victim.name}\n`));
      assert.ok(!existsSync(victim.dataDir));
    }
    await output(helper.keelson('cluster', 'remove', victim.name));
    await victim.start(args);
  }
  await writesContinue();
  const names = acknowledged();
  for (const machine of machines) await assertNothingLost(machine, names);
});

test('rotated certificates are used without a restart', async () => {
  await output(first.keelson('certs', 'rotate'));
  const issued = (await readFile(join(first.dataDir, 'pki', 'apiserver.crt'), 'utf8')).trim();
  const isServed = async (): Promise<true | undefined> => {
    const { stdout } = await network.outside.run('openssl', ['s_client', '-connect', `${first.host.address}:6443`]);
    return stdout.includes(issued) || undefined;
  };
  await eventually('the new certificate', isServed, WAIT);
});

test('the CAs and the service-account key are rotated; the old ones work until the rotation is finished', async () => {
  const old = join(folder.path, 'old-kubeconfig');
  await cp(join(third.dataDir, 'kubeconfig'), old);
  const newToken = async (): Promise<string> => (await output(first.kubectl('create token default'))).trim();
  const statusWith = async (token: string): Promise<string> => {
    const args = ['-o', '/dev/null', '-w', '%{http_code}', '-H', `Authorization: Bearer ${token}`];
    return output(curl(`https://${second.host.address}:6443/api`, 'ca', args));
  };
  const oldToken = await newToken();
  await output(second.keelson('certs', 'rotate', '--ca'));
  await writesContinue();
  await output(first.kubectl('get namespaces', old));
  const token = await newToken();
  assert.deepEqual([await statusWith(oldToken), await statusWith(token)], ['200', '200']);
  await load.stop();
  await output(third.keelson('certs', 'rotate', '--ca', '--finish'));
  assert.match((await first.kubectl('get namespaces --insecure-skip-tls-verify', old)).stderr, /logged in|credentials/);
  assert.deepEqual([await statusWith(oldToken), await statusWith(token)], ['401', '200']);
  const ca = await readFile(join(first.dataDir, 'pki', 'ca.crt'), 'utf8');
  const isPublished = async (): Promise<true | undefined> =>
    (await output(second.kubectl('get configmap kube-root-ca.crt -o jsonpath={.data.ca\\.crt}'))) === ca || undefined;
  await eventually('the new CA in kube-root-ca.crt', isPublished, WAIT);
});

test('one survivor is recovered, and starts with its usual command line', async () => {
  assert.match((await first.keelson('cluster', 'recover')).stderr, /stop this master first/);
  const names = acknowledged();
  await assertNothingLost(first, names);
  await first.server?.stop();
  assert.match((await first.keelson('cluster', 'recover')).stderr, /is running.*Nothing was done/);
  await Promise.all([second, third].map(({ server }) => server?.stop('SIGKILL')));
  await output(first.keelson('cluster', 'recover'));
  await first.start();
  await output(first.kubectl('create configmap recovered'));
  await assertNothingLost(first, [...names, 'recovered']);
  const returned = await second.keelson(...second.args);
  assert.equal(returned.code, 3, returned.stderr);
});
