import assert from 'node:assert/strict';
import { access, constants, mkdtemp, readdir, readlink, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readFlagsIn } from '../../cli/flags-file.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { ask, send } from '../embed/ask.ts';
import { KEELSON } from '../kit/cluster.ts';
import { eventually, type Running, run, start } from '../kit/process.ts';

test('envtest prints a folder of links, and replaces no other program', { timeout: 120_000 }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-envtest-'));
  t.after(() => rm(folder, { recursive: true }));
  const node = (...args: readonly string[]) => run(process.execPath, args, { timeoutMs: 60_000 });
  const envtest = (...flags: readonly string[]) => node(KEELSON, 'envtest', '--dir', folder, ...flags);
  await envtest('--emulated-version', '1.34.x');
  assert.equal((await node(join(folder, 'kube-apiserver'), '--version')).stdout, 'Kubernetes v1.34.0+keelson\n');
  await envtest('--simulated-nodes=2', '--emulated-version=1.37');
  assert.deepEqual(readFlagsIn(folder), [
    '--emulated-version=1.37',
    '--controllers=*,workloads',
    '--simulated-nodes=2',
  ]);
  assert.equal((await envtest()).stdout, `${folder}\n`);
  assert.deepEqual(await readdir(folder), ['etcd', 'kube-apiserver']);
  for (const name of ['etcd', 'kube-apiserver']) {
    assert.match(await readlink(join(folder, name)), /bin\/keelson\.mjs$/);
    await access(join(folder, name), constants.X_OK);
  }
  await rm(join(folder, 'kube-apiserver'));
  await writeFile(join(folder, 'kube-apiserver'), 'real');
  assert.match((await envtest()).stderr, /kube-apiserver exists and is not a link to /);
});

test('with --controllers, a namespace that has a claim can be deleted', { timeout: 120_000 }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-envtest-'));
  const programs: Running[] = [];
  t.after(async () => {
    await Promise.all(programs.map((program) => program.stop('SIGKILL')));
    await rm(folder, { recursive: true });
  });
  const launch = (name: string, ready: RegExp, flags: readonly string[]) => {
    const program = start(process.execPath, [join(folder, name), ...flags], { cwd: folder });
    programs.push(program);
    return program.waitFor(ready, 60_000);
  };
  await run(process.execPath, [KEELSON, 'envtest', '--dir', folder, '--controllers'], { timeoutMs: 60_000 });
  const [client, peer, secure] = await freePorts(3);
  const url = `http://127.0.0.1:${client}`;
  await launch('etcd', /ready to serve client requests/, [
    ...[`--advertise-client-urls=${url}`, `--listen-client-urls=${url}`],
    `--listen-peer-urls=http://127.0.0.1:${peer}`,
  ]);
  await launch('kube-apiserver', /wrote a kubeconfig/, [
    ...[`--etcd-servers=${url}`, `--cert-dir=${folder}`],
    ...['--bind-address=127.0.0.1', `--secure-port=${secure}`],
  ]);
  const kubeconfig = join(folder, 'admin.kubeconfig');
  const awaitStatus = (status: number, path: string) =>
    eventually(
      `${status} for ${path}`,
      async () => (await ask(kubeconfig, 'GET', path)).status === status || undefined,
      {
        timeoutMs: 60_000,
      },
    );
  await awaitStatus(200, '/api/v1/namespaces/default');
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  for (const [path, body] of [
    ['/api/v1/namespaces', { metadata: { name: 'shop' } }],
    ['/api/v1/namespaces/shop/persistentvolumeclaims', { metadata: { name: 'data' }, spec }],
  ] as const)
    assert.equal((await send(kubeconfig, { method: 'POST', path, body })).status, 201);
  assert.equal((await ask(kubeconfig, 'DELETE', '/api/v1/namespaces/shop')).status, 200);
  await awaitStatus(404, '/api/v1/namespaces/shop');
});
