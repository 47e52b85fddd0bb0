/** The defaults of a new cluster, and those that an existing one keeps, on real processes. */

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePorts } from '../../io/node/free-ports.ts';
import { client, KEELSON, Kubectl, temporaryFolder } from '../kit/cluster.ts';
import { layOutMembers, memberFlags, startKeelson, startRealEtcd } from '../kit/etcd.ts';
import { Machine } from '../kit/masters.ts';
import { output, run, start } from '../kit/process.ts';
import { LATEST_RELEASE } from '../kit/releases.ts';
import { eventually } from '../kit/wait.ts';
import { releaseProgram } from './old-version.ts';

const LIMIT = { timeout: 900_000 };

async function folderOf(t: TestContext): Promise<{ readonly path: string; stopFirst(stop: () => unknown): void }> {
  const { path, remove } = await temporaryFolder();
  const stops: (() => unknown)[] = [];
  t.after(() => Promise.all(stops.map((stop) => stop())).then(remove));
  return { path, stopFirst: (stop) => stops.push(stop) };
}

/** Starts a command that serves the API, and returns its release and whether it accepts a privileged Pod. */
async function tryServer(folder: string, args: readonly string[], program = KEELSON): Promise<string> {
  const [port] = await freePorts(1);
  const keys = join(folder, `keys-${port}`);
  const own = [`--cert-dir=${keys}`, '--bind-address=127.0.0.1', `--secure-port=${port}`, '--controllers='];
  const server = start(process.execPath, [program, ...args, ...own, '--disable-admission-plugins=ServiceAccount']);
  try {
    const kubectl = new Kubectl(client('KUBECTL'), join(keys, 'admin.kubeconfig'), join(keys, 'cache'));
    const wait = { timeoutMs: 120_000, everyMs: 500, about: () => server.errors() };
    await server.waitFor(/wrote a kubeconfig/, wait.timeoutMs);
    await eventually('it is ready', async () => (await kubectl.try(['get', '--raw', '/readyz'])).code === 0, wait);
    const { minor } = JSON.parse(await kubectl.ok(['get', '--raw', '/version']));
    const pod = await kubectl.try(['run', 'a', '--image=a', '--privileged', '--dry-run=server']);
    if (pod.code !== 0) assert.match(pod.stderr, /disallowed by cluster policy/);
    return `1.${minor} ${pod.code === 0 ? 'allows' : 'rejects'}`;
  } finally {
    await server.stop();
  }
}

for (const [name, startStore] of [
  ['Keelson', startKeelson],
  ['etcd', startRealEtcd],
] as const)
  test(`API servers on ${name} give only a new store the new defaults`, LIMIT, async (t) => {
    const previous = await releaseProgram(LATEST_RELEASE);
    const { path, stopFirst } = await folderOf(t);
    const store = await startStore(path, 1);
    stopFirst(store.stop);
    const on = (prefix: string, program?: string): Promise<string> =>
      tryServer(path, ['apiserver', `--etcd-servers=${store.clientUrls}`, `--etcd-prefix=${prefix}`], program);
    assert.deepEqual(await Promise.all([on('/new'), on('/new')]), ['1.37 rejects', '1.37 rejects']);
    assert.deepEqual(await Promise.all([on('/new', previous), on('/old', previous)]), ['1.36 allows', '1.36 allows']);
    assert.deepEqual(await Promise.all([on('/new'), on('/old')]), ['1.37 rejects', '1.36 allows']);
  });

test('a plain server keeps its release, also when a master restores its snapshot', LIMIT, async (t) => {
  const { path, stopFirst } = await folderOf(t);
  const [member] = await layOutMembers(path, 1);
  assert.ok(member);
  const args = ['server', ...memberFlags(member, [member])];
  assert.equal(await tryServer(path, args), '1.37 allows');
  assert.equal(await tryServer(path, [...args, '--emulated-version=1.35']), '1.35 allows');

  const store = await startKeelson(path, 1);
  stopFirst(store.stop);
  const keelson = (...words: readonly string[]) => output(run(process.execPath, [KEELSON, ...words], { cwd: path }));
  await keelson('snapshot', 'save', 'plain.db', `--endpoints=${store.clientUrls}`);
  const master = await Machine.onLoopback(join(path, 'master'));
  stopFirst(() => master.server?.stop());
  await keelson('snapshot', 'restore', 'plain.db', `--data-dir=${join(master.dataDir, 'store')}`);
  assert.doesNotMatch(await master.start(['server', '--init']), /Secrets are encrypted/);
  assert.equal((await master.send('GET', '/version')).body.minor, '35');
});

test('--init encrypts a new cluster, and changes no existing one', LIMIT, async (t) => {
  const previous = await releaseProgram(LATEST_RELEASE);
  const { path, stopFirst } = await folderOf(t);
  const describe = async (master: Machine): Promise<readonly unknown[]> => {
    const secret = { metadata: { name: 'a' }, stringData: { a: 'b' } };
    assert.equal((await master.send('POST', '/api/v1/namespaces/default/secrets', secret)).code, 201);
    const file = join(master.dataDir, 'snapshot.db');
    await output(master.keelson('snapshot', 'save', file, `--data-dir=${master.dataDir}`));
    const { sizesWorkers } = JSON.parse(await readFile(join(master.dataDir, 'master.json'), 'utf8'));
    const isEncrypted = (await readFile(file)).includes('k8s:enc:aesgcm');
    return [(await master.send('GET', '/version')).body.minor, isEncrypted, sizesWorkers];
  };
  const fresh = await Machine.onLoopback(join(path, 'new'));
  const old = await Machine.onLoopback(join(path, 'old'), { program: previous });
  stopFirst(() => Promise.all([fresh, old].map(({ server }) => server?.stop())));
  const restart = async (master: Machine, program: string): Promise<void> => {
    await master.server?.stop();
    master.program = program;
    await master.start();
  };

  assert.match(await fresh.start(['server', '--init']), /Secrets are encrypted\. Keep a copy of /);
  await restart(fresh, previous);
  assert.deepEqual(await describe(fresh), ['37', true, true]);
  await fresh.server?.stop();

  await old.start(['server', '--init']);
  await restart(old, KEELSON);
  assert.deepEqual(await describe(old), ['36', false, undefined]);
});
