/** The defaults of a new cluster, and those that an existing one keeps, on real processes. */

import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePorts } from '../../io/node/free-ports.ts';
import { nodeHost } from '../../server/host/node.ts';
import { LocalSnapshots } from '../../server/master/backup/local-snapshots.ts';
import { machineAt, pathsOf, requireRecord } from '../../server/master/state/directory.ts';
import { connectTo } from '../../server/master/state/store-client.ts';
import { client, KEELSON, Kubectl, temporaryFolder } from '../kit/cluster.ts';
import { layOutMembers, memberFlags, startKeelson, startRealEtcd } from '../kit/etcd.ts';
import { Machine, WAIT } from '../kit/masters.ts';
import { output, run, start } from '../kit/process.ts';
import { LATEST_RELEASE } from '../kit/releases.ts';
import { variants } from '../kit/variants.ts';
import { eventually } from '../kit/wait.ts';
import { WITHOUT_WORKLOADS } from './lean-masters.ts';
import { releaseProgram } from './old-version.ts';

const LIMIT = { timeout: 900_000 };
const INIT = ['server', '--init', WITHOUT_WORKLOADS];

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
    const wait = { timeoutMs: 120_000, everyMs: 1000, about: () => server.errors() };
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

for (const [name, startStore] of variants([
  ['Keelson', startKeelson],
  ['etcd', startRealEtcd],
] as const))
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

  assert.match(await fresh.start(INIT), /Secrets are encrypted, with a key in /);
  await restart(fresh, previous);
  assert.deepEqual(await describe(fresh), ['37', true, true]);
  await fresh.server?.stop();

  await old.start(INIT);
  await restart(old, KEELSON);
  assert.deepEqual(await describe(old), ['36', false, undefined]);
});

test(
  'a master without an archive keeps snapshots that restore it, and no restore ends a backup unnoticed',
  LIMIT,
  async (t) => {
    const { path, stopFirst } = await folderOf(t);
    const master = await Machine.onLoopback(join(path, 'master'));
    stopFirst(() => master.server?.stop());
    const keelson = (...words: readonly string[]) => master.keelson(...words, `--data-dir=${master.dataDir}`);
    const untilStatus = (wanted: RegExp) =>
      eventually(String(wanted), async () => wanted.test((await keelson('status')).stdout), { ...WAIT, everyMs: 3000 });
    const restore = async (file: string, pki: string, aside: string): Promise<void> => {
      await master.server?.stop();
      await rename(master.dataDir, join(path, aside));
      await output(keelson('snapshot', 'restore', file, `--pki=${pki}`));
      await master.start(['server', '--init']);
      assert.equal((await master.send('GET', '/api/v1/namespaces/default/secrets/a')).body.data.a, btoa('b'));
    };
    await master.start(INIT);
    await master.send('POST', '/api/v1/namespaces/default/secrets', {
      metadata: { name: 'a' },
      stringData: { a: 'b' },
    });
    const [revoked = ''] = /^[0-9a-f]{8}/m.exec(await output(keelson('token', 'list'))) ?? [];
    await output(keelson('config', 'set', 'local-snapshot-interval=12h'));
    await untilStatus(/No member has a --backup-url\.\nLocal snapshots: 1 on /);
    await assertSnapshotsYield(master.dataDir, join(path, 'small-disk'));
    const [name = ''] = await readdir(join(master.dataDir, 'local-snapshots'));
    const saved = join(path, 'first', 'local-snapshots', name);
    await restore(join(saved, 'snapshot.db'), join(saved, 'pki'), 'first');
    // Nothing shows whether a token was deleted after this snapshot.
    assert.ok(!(await output(keelson('token', 'list'))).includes(revoked));
    for (const file of ['.', ...(await readdir(saved, { recursive: true }))])
      assert.equal((await stat(join(saved, file))).mode & 0o077, 0, file);

    const url = `backup-url=file://${path}/archive`;
    assert.match((await keelson('config', 'set', url)).stderr, /a new archive needs a key/);
    await output(keelson('config', 'set', url, 'backup-encryption=false'));
    await untilStatus(/a restore FAILED .* lacks the keys of masters.*cannot restore the cluster/s);
    await output(keelson('snapshot', 'save', join(path, 'saved.db')));
    await restore(join(path, 'saved.db'), join(path, 'saved.db.pki'), 'second');
    await untilStatus(/no backup since it was restored/);
    await output(keelson('config', 'unset', 'backup-url'));
    assert.doesNotMatch((await keelson('status')).stdout, /no backup since/);
  },
);

/** Saves snapshots of a running master on a disk whose free space depends on their number. */
async function assertSnapshotsYield(dataDir: string, root: string): Promise<void> {
  const directory = join(root, 'local-snapshots');
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, 'foreign'), '');
  const numbers = async () => (await readdir(directory)).flatMap((name) => Number.parseInt(name, 10) || []);
  let capacity = Number.POSITIVE_INFINITY;
  const freeDiskBytes = async () => ((await numbers()).length < capacity ? 2 ** 30 : 2 ** 20);
  const openStorage = async () => ({ ...(await nodeHost.openStorage()), freeDiskBytes });
  const machine = { ...machineAt({ ...nodeHost, openStorage }, root), pki: pathsOf(dataDir).pki };
  const kv = connectTo(machine, [requireRecord(pathsOf(dataDir)).clientUrl]);
  const logger = { info: () => undefined, warn: () => undefined };
  let intervalMs = Number.MIN_VALUE;
  const snapshots = new LocalSnapshots({ machine, kv, logger, intervalMs: () => intervalMs });
  try {
    for (let i = 0; i < 7; i++) await snapshots.reconcile();
    assert.deepEqual(await numbers(), [3, 4, 5, 6, 7]);
    [intervalMs, capacity] = [0, 4];
    await snapshots.reconcile();
    assert.deepEqual(await numbers(), [5, 6, 7]);
    [intervalMs, capacity] = [Number.MIN_VALUE, 0];
    await assert.rejects(snapshots.reconcile(), /would leave less than/);
    assert.deepEqual([await numbers(), (await readdir(directory)).length], [[7], 2]);
  } finally {
    await kv.close();
  }
}
