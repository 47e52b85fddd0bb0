import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import {
  access,
  constants,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  readlink,
  rm,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { readFlagsIn } from '../../cli/flags-file.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { writeKubeconfig } from '../../kube-client/kubeconfig-writer.ts';
import { issueClient } from '../../pki/certificate.ts';
import { keysIn } from '../../server/apiserver/credentials.ts';
import { ask, callControl, send } from '../embed/ask.ts';
import { KEELSON } from '../kit/cluster.ts';
import { type Running, readProc, run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';

test('envtest prints a folder of links, and replaces no other program', { timeout: 120_000 }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-envtest-'));
  t.after(() => rm(folder, { recursive: true }));
  const tools = join(folder, 'tools');
  await mkdir(tools);
  const node = (...args: readonly string[]) => run(process.execPath, args, { env: { PATH: `${folder}:${tools}` } });
  const envtest = (...flags: readonly string[]) => node(KEELSON, 'envtest', '--dir', folder, ...flags);
  await envtest('--emulated-version', '1.34.x');
  assert.equal((await node(join(folder, 'kube-apiserver'), '--version')).stdout, 'Kubernetes v1.34.0+keelson\n');
  assert.ok(!(await readdir(folder)).includes('kubectl'));
  const kubectl = join(folder, 'kubectl');
  await symlink('uninstalled', kubectl);
  await writeFile(join(tools, 'kubectl'), '', { mode: 0o755 });
  await envtest('--simulated-nodes=2', '--emulated-version=1.37');
  assert.equal(await readlink(kubectl), join(tools, 'kubectl'));
  await rm(kubectl);
  await writeFile(kubectl, 'own');
  assert.deepEqual(readFlagsIn(folder), [
    '--allow-privileged=true',
    '--emulated-version=1.37',
    '--controllers=*,workloads',
    '--simulated-nodes=2',
  ]);
  assert.equal((await envtest()).stdout, `${folder}\n`);
  assert.deepEqual(await readdir(folder), ['etcd', 'keelson-flags', 'kube-apiserver', 'kubectl', 'tools']);
  assert.deepEqual(readFlagsIn(folder), ['--allow-privileged=true']);
  assert.equal(await readFile(kubectl, 'utf8'), 'own');
  for (const name of ['etcd', 'kube-apiserver']) {
    assert.match(await readlink(join(folder, name)), /bin\/keelson\.mjs$/);
    await access(join(folder, name), constants.X_OK);
  }
  await rm(join(folder, 'kube-apiserver'));
  await writeFile(join(folder, 'kube-apiserver'), 'real');
  assert.match((await envtest()).stderr, /kube-apiserver exists and is not a link to /);
});

/** A stand-in for a test, which prints the pid of its server. */
const PARENT = ['sh', '-c', '"$@" & echo $!; wait', 'test'];

/** Starts the servers of a folder as envtest does. With `parent`, each is the child of that command. */
async function startServers(t: TestContext, flag: string, parent: readonly string[] = []) {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-envtest-'));
  const programs: Running[] = [];
  t.after(async () => {
    await Promise.all(programs.map((program) => program.stop('SIGKILL')));
    await rm(folder, { recursive: true });
  });
  const launch = (name: string, ready: RegExp, flags: readonly string[]) => {
    const program = start('env', [...parent, process.execPath, join(folder, name), ...flags], { cwd: folder });
    programs.push(program);
    return program.waitFor(ready, 60_000);
  };
  await run(process.execPath, [KEELSON, 'envtest', '--dir', folder, flag], { timeoutMs: 60_000 });
  const [client, peer, secure] = await freePorts(3);
  const url = `http://127.0.0.1:${client}`;
  await launch('etcd', /ready to serve client requests/, [
    `--data-dir=${join(folder, 'k8s_test_framework_1')}`,
    `--advertise-client-urls=${url}`,
    `--listen-client-urls=${url}`,
    `--listen-peer-urls=http://localhost:${peer}`,
    '--unsafe-no-fsync=true',
  ]);
  await launch('kube-apiserver', /wrote a kubeconfig/, [
    `--etcd-servers=${url}`,
    `--cert-dir=${folder}`,
    '--bind-address=127.0.0.1',
    `--secure-port=${secure}`,
    '--allow-privileged=true',
    '--authorization-mode=RBAC',
    '--disable-admission-plugins=ServiceAccount',
    '--insecure-port=0', // envtest passes it where --help has it
    '--service-cluster-ip-range=10.0.0.0/24',
  ]);
  const kubeconfig = join(folder, 'admin.kubeconfig');
  const awaitStatus = (status: number, path: string) =>
    eventually(`${status} for ${path}`, async () => (await ask(kubeconfig, 'GET', path)).status === status, {
      timeoutMs: 60_000,
    });
  await awaitStatus(200, '/api/v1/namespaces/default');
  return { folder, programs, kubeconfig, awaitStatus, apiUrl: `https://127.0.0.1:${secure}` };
}

test('with --controllers, a namespace that has a claim can be deleted', { timeout: 120_000 }, async (t) => {
  const { programs, kubeconfig, awaitStatus } = await startServers(t, '--controllers');
  assert.equal((await ask(kubeconfig, 'GET', '/keelson/control')).status, 404);
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  for (const [path, body] of [
    ['/api/v1/namespaces', { metadata: { name: 'shop' } }],
    ['/api/v1/namespaces/shop/persistentvolumeclaims', { metadata: { name: 'data' }, spec }],
  ] as const)
    assert.equal((await send(kubeconfig, { method: 'POST', path, body })).status, 201);
  assert.equal((await ask(kubeconfig, 'DELETE', '/api/v1/namespaces/shop')).status, 200);
  await awaitStatus(404, '/api/v1/namespaces/shop');
  for (const program of programs.toReversed()) assert.equal(await program.stop(), 0, program.errors());
});

test('with --allow-faults, an administrator controls servers that exit with their test', {
  timeout: 180_000,
}, async (t) => {
  const { folder, programs, kubeconfig, apiUrl } = await startServers(t, '--allow-faults', PARENT);
  const { ca } = (await keysIn(folder)).pki;
  const app = join(folder, 'app.kubeconfig');
  await writeKubeconfig(app, apiUrl, ca.certificatePem, issueClient(ca, { commonName: 'app' }, Date.now()));
  assert.equal((await ask(app, 'GET', '/keelson/control')).status, 403);
  const { body } = await ask(kubeconfig, 'GET', '/keelson/control');
  const address = { url: String(body['url']), token: String(body['token']) };
  const inject = (fault: object) => callControl(address, 'faults.inject', { fault });

  assert.match(
    (await inject({ kind: 'restore' })).error?.message ?? '',
    /^restore needs a cluster that Keelson starts/,
  );
  await inject({ kind: 'kill' });
  await assert.rejects(ask(kubeconfig, 'GET', '/version'));
  await callControl(address, 'faults.heal');
  await inject({ kind: 'error', code: 503, user: 'app' });
  assert.equal((await ask(app, 'GET', '/version')).status, 503);
  assert.equal((await ask(app, 'GET', '/version')).status, 200);

  const beforeMs = Date.now();
  await callControl(address, 'advance', { ms: 120_000 });
  const created = await send(kubeconfig, {
    method: 'POST',
    path: '/api/v1/namespaces',
    body: { metadata: { name: 'a' } },
  });
  const { creationTimestamp } = created.body['metadata'] as { creationTimestamp: string };
  assert.ok(Date.parse(creationTimestamp) > beforeMs + 110_000, creationTimestamp);

  // Without --controllers, a deleted namespace stays, as it does without a kube-controller-manager.
  assert.equal((await ask(kubeconfig, 'DELETE', '/api/v1/namespaces/a')).status, 200);
  await callControl(address, 'advance', { ms: 30_000 });
  assert.equal((await ask(kubeconfig, 'GET', '/api/v1/namespaces/a')).status, 200);

  await Promise.all(programs.map((program) => program.stop('SIGKILL')));
  await awaitCleanup(folder, programs);
  assert.ok(existsSync(kubeconfig), 'a folder that is not temporary stays');
});

test('servers remove their data if SIGTERM follows the end of their test', { timeout: 180_000 }, async (t) => {
  const { folder, programs } = await startServers(t, '--exit-with-test', PARENT);
  for (const program of programs) {
    program.child.kill('SIGKILL');
    await once(program.child, 'exit');
    try {
      process.kill(serverOf(program), 'SIGTERM');
    } catch (error) {
      assert.equal((error as NodeJS.ErrnoException).code, 'ESRCH');
    }
  }
  await awaitCleanup(folder, programs);
});

const serverOf = (parent: Running): number => Number.parseInt(parent.output(), 10);

async function awaitCleanup(folder: string, parents: readonly Running[]): Promise<void> {
  const servers = parents.map(serverOf);
  const areGone = (): boolean =>
    servers.every((pid) => readProc(pid, 'cmdline') === '') && !existsSync(join(folder, 'k8s_test_framework_1'));
  const about = (): string =>
    [...servers.map((pid) => readProc(pid, 'stat')), ...readdirSync(folder, { recursive: true })].join('\n');
  await eventually('the end of the servers and their data', areGone, { about });
}
