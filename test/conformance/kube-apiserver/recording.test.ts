import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { diff, history, undelete } from '../../../cli/past/commands.ts';
import { revert } from '../../../cli/past/revert.ts';
import { freePorts } from '../../../io/node/free-ports.ts';
import { readFork } from '../../../server/backup/fork.ts';
import { crd } from '../../history/shop.ts';
import { client, KEELSON, temporaryFolder } from '../../kit/cluster.ts';
import { type Store, startRealEtcd } from '../../kit/etcd.ts';
import { ADMIN_TOKEN, startKubeMaster, writeKubeconfig, writeTokens } from '../../kit/kubernetes.ts';
import { output, type Running, run, start } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { KUBE_APISERVER, KubeApi } from './kit.ts';
import { startRecorderChart } from './recorder-chart.ts';

const SHOP = '/api/v1/namespaces/shop';
const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const ORDERS = '/apis/acme.io/v1/namespaces/shop/orders';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/shop/leases';
const PASSWORD = randomBytes(24).toString('base64');
const WAIT = { timeoutMs: 120_000, everyMs: 1000, maxEveryMs: 3000 };

describe('keelson backup follow records a kube-apiserver', { skip: KUBE_APISERVER === undefined }, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let etcd: Store;
  let api: KubeApi;
  let follower: Running;
  let healthUrl = '';
  const servers: Running[] = [];
  const at = (name: string): string => join(folder.path, name);
  const named = () =>
    new Map(Object.entries({ 'backup-url': `file://${at('archive')}`, 'backup-key-file': at('key') }));
  const archiveFlags = (): readonly string[] => [...named()].map(([name, value]) => `--${name}=${value}`);
  const keelson = (...args: readonly string[]) => run(process.execPath, [KEELSON, ...args, ...archiveFlags()]);
  const followArgs = () => ['backup', 'follow', `--kubeconfig=${at('kubeconfig')}`, `--data-dir=${at('copy')}`];
  const timelines = async (): Promise<number> => (await readdir(at('archive/timelines'))).length;
  const options = () => ({ archive: named(), namespace: 'shop', limit: '50' });
  const historyOf = async (name: string, more = {}): Promise<string> =>
    (await history([name], { ...options(), ...more })).text;
  const about = (): string => follower.errors().slice(-3000);
  const untilShown = (name: string, pattern: RegExp): Promise<string> =>
    eventually(`${name} has ${pattern}`, async () => pattern.exec(await historyOf(name))?.input, { ...WAIT, about });
  const untilHealth = (pattern: RegExp) =>
    eventually(`${pattern}`, async () => pattern.test(await (await fetch(healthUrl)).text()), { ...WAIT, about });

  async function write(method: string, path: string, body?: object | string): Promise<void> {
    const { status, body: response } = await api.call(method, path, body);
    assert.ok(status < 300, response.message);
  }
  const paint = (colour: string, method = 'PUT'): Promise<void> =>
    write(method, `${SHOP}/configmaps${method === 'PUT' ? '/paint' : ''}`, {
      metadata: { name: 'paint' },
      data: { colour },
    });
  const allow = (method: string, apiGroups: readonly string[]): Promise<void> =>
    write(method, `${RBAC}/clusterroles${method === 'PUT' ? '/reader' : ''}`, {
      metadata: { name: 'reader' },
      rules: [{ apiGroups, resources: ['*'], verbs: ['list', 'watch'] }],
    });
  const serve = (...flags: readonly string[]): Promise<void> => {
    const all = ['--authorization-mode=RBAC', '--etcd-compaction-interval=0', ...flags];
    const master = { folder: folder.path, port: api.port, storeUrls: etcd.clientUrls, flags: all };
    return startKubeMaster({ ...master, wait: { everyMs: 500 } }, servers);
  };
  function follow(...flags: readonly string[]): void {
    const metrics = `--listen-metrics-urls=${new URL(healthUrl).origin}`;
    follower = start(process.execPath, [KEELSON, ...followArgs(), metrics, ...archiveFlags(), ...flags]);
  }

  before(async () => {
    folder = await temporaryFolder();
    const [port = 0, metricsPort] = await freePorts(2);
    api = new KubeApi(port);
    healthUrl = `http://127.0.0.1:${metricsPort}/health`;
    await writeFile(at('key'), randomBytes(32).toString('hex'), { mode: 0o600 });
    writeTokens(folder.path, 'token-of-the-reader,reader,reader\n');
    writeKubeconfig(at('kubeconfig'), { server: `https://127.0.0.1:${port}`, token: 'token-of-the-reader' });
    etcd = await startRealEtcd(at('etcd'), 1);
    await serve();
    await allow('POST', ['', 'acme.io', 'apiextensions.k8s.io', 'coordination.k8s.io']);
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'reader' };
    const subjects = [{ kind: 'User', name: 'reader' }];
    await write('POST', `${RBAC}/clusterrolebindings`, { metadata: { name: 'reader' }, roleRef, subjects });
    for (const name of ['shop', 'private']) await write('POST', '/api/v1/namespaces', { metadata: { name } });
    await write('POST', '/api/v1/namespaces/private/configmaps', { metadata: { name: 'diary' } });
    await paint('red', 'POST');
  });
  after(async () => {
    api?.close();
    await Promise.all([follower, ...servers].map((each) => each?.stop('SIGKILL')));
    await etcd?.stop();
    await folder?.remove();
  });

  it('rejects a misspelt omission', async () => {
    const { code, stderr } = await keelson(...followArgs(), '--omit-resources=secrts');
    assert.deepEqual([code, /has no resource "secrts"/.test(stderr)], [2, true], stderr);
  });

  it('records what it may read, names the rest, and takes that up when it is allowed', async () => {
    follow();
    await untilShown('cm/paint', /existed/);
    await untilHealth(/cannot record .* is forbidden/);
    const missing = /not found; .* changes of deployments.apps are missing since \S+: the user may not list/;
    await assert.rejects(historyOf('deployment/web'), missing);
    assert.doesNotMatch(await historyOf('cm/paint'), /changes of/);
    await allow('PUT', ['*']);
    await untilHealth(/"health":"true"/);
    await untilShown('clusterrole/reader', /changes of clusterroles\S+ from \S+ to \S+ are missing or appear/);
  });

  it('has every version, but no renewal of a Lease, and no Secret on its disk', async () => {
    const lease = (holderIdentity: string, second: number) => ({
      metadata: { name: 'lock' },
      spec: { holderIdentity, renewTime: `2026-01-01T00:00:0${second}.000000Z` },
    });
    await write('POST', LEASES, lease('a', 0));
    for (const [second, holder] of ['a', 'a', 'b', 'b'].entries()) {
      const { metadata } = (await api.call('GET', `${LEASES}/lock`)).body;
      await write('PUT', `${LEASES}/lock`, { ...lease(holder, second + 1), metadata });
    }
    await write('POST', `${SHOP}/secrets`, { metadata: { name: 'db' }, data: { password: PASSWORD } });
    await write('DELETE', `${SHOP}/secrets/db`);
    for (const colour of ['green', 'blue']) await paint(colour);
    await untilShown('cm/paint', /"green" -> "blue"\n.*"red" -> "green"\n/);
    assert.deepEqual((await untilShown('lease/lock', /"a" -> "b"/)).match(/created|changed/g), ['changed', 'created']);
    await untilShown('secret/db', /deleted/);
    assert.match((await undelete([], { ...options(), list: true })).text, /secrets?\/db/);
    const files = (await readdir(at('copy'), { recursive: true, withFileTypes: true })).filter((one) => one.isFile());
    const disk = Buffer.concat(await Promise.all(files.map((one) => readFile(join(one.parentPath, one.name)))));
    assert.deepEqual([disk.includes('"colour":"blue"'), disk.includes(PASSWORD)], [true, false]);
  });

  it('follows a CRD that comes and goes', async () => {
    await write('POST', CRDS, crd('orders', 'Order'));
    const order = { apiVersion: 'acme.io/v1', kind: 'Order', metadata: { name: 'first' }, anything: 7 };
    const create = () => write('POST', ORDERS, order).then(() => true);
    await eventually('orders are served', create, WAIT);
    await untilShown('order/first', /created/);
    const { metadata } = (await api.call('GET', `${ORDERS}/first`)).body;
    const large = JSON.stringify({ ...order, metadata }).replace('"anything":7', '"anything":9007199254740993');
    await write('PUT', `${ORDERS}/first`, large);
    await untilShown('order/first', /7 -> 9007199254740993/);
    await write('DELETE', `${CRDS}/orders.acme.io`);
    await untilShown('order/first', /deleted/);
    await untilHealth(/"health":"true"/);
  });

  it('misses no version after a kill, with its directory or in the Pod of the chart', async () => {
    // With writes, the first process uploads often enough even on a busy machine.
    const busy = { metadata: { generateName: 'busy-' } };
    const writer = setInterval(() => void api.call('POST', '/api/v1/namespaces/private/configmaps', busy), 500);
    const second = await keelson(...followArgs(), `--data-dir=${at('second')}`).finally(() => clearInterval(writer));
    assert.deepEqual([second.code, /another process records/.test(second.stderr)], [2, true], second.stderr);
    await follower.stop('SIGKILL');
    for (const colour of ['black', 'white']) await paint(colour);
    const inGap = new Date().toISOString();
    follow();
    await untilShown('cm/paint', /"black" -> "white"\n.*"blue" -> "black"\n/);
    await untilShown('cm/paint', /changes of configmaps from .* at a later time: the recording was stopped/);
    assert.equal(await timelines(), 1);
    const { notes } = await readFork(new Map([...named(), ['at', inGap]]));
    assert.match(notes.join('\n'), /^Changes of any resource from .* the recording was stopped/m);
    assert.equal(await follower.stop(), 0);
    await rm(at('copy'), { recursive: true });
    await paint('grey');
    follower = await startRecorderChart(api, { folder: folder.path, metricsUrl: new URL(healthUrl).origin });
    await untilShown('cm/paint', /"white" -> "grey"\n.*"red" -> "green"\n/s);
    assert.equal(await timelines(), 2);
  });

  it('begins a timeline when the cluster is restored, also if that has passed its old revision', async () => {
    const [store = assert.fail('etcd has not started')] = etcd.processes;
    store.child.kill('SIGSTOP');
    await cp(at('etcd'), at('saved'), { recursive: true });
    store.child.kill('SIGCONT');
    await paint('lost');
    await untilShown('cm/paint', /"lost"/);
    await servers.at(-1)?.stop('SIGKILL');
    await untilHealth(/cannot follow the cluster/);
    follower.child.kill('SIGSTOP');
    await store.stop('SIGKILL');
    await rm(at('etcd'), { recursive: true });
    await rename(at('saved'), at('etcd'));
    await etcd.restart(0);
    await serve('--watch-cache=false');
    for (let i = 0; i < 30; i++) await write('POST', `${SHOP}/configmaps`, { metadata: { name: `later-${i}` } });
    follower.child.kill('SIGCONT');
    assert.match(await untilShown('cm/paint', /"lost" -> "grey"/), /the cluster went back to an earlier state/);
    assert.equal(await timelines(), 3);
  });

  it('lists again after a compaction, and says which time is missing', async () => {
    assert.equal(await follower.stop(), 0);
    const since = new Date().toISOString();
    for (const colour of ['unseen', 'gold']) await paint(colour);
    await write('DELETE', `${SHOP}/configmaps/later-0`);
    const { metadata } = (await api.call('GET', `${SHOP}/configmaps?limit=1`)).body;
    await output(
      run(client('ETCDCTL'), [`--endpoints=${etcd.clientUrls}`, 'compact', metadata?.resourceVersion ?? '']),
    );
    follow();
    await untilShown('cm/paint', /"grey" -> "gold"/);
    await untilShown('cm/later-0', /deleted/);
    const { text } = await diff({ ...options(), since });
    assert.deepEqual(text.match(/^\w+ +configmaps\/\S+/gm), [
      'deleted  configmaps/later-0',
      'changed  configmaps/paint',
    ]);
    assert.match(text, /changes of any resource .*are missing/);
    await assert.rejects(
      diff({ ...options(), since: metadata?.resourceVersion ?? '' }),
      /not the cluster's resourceVersions/,
    );
    assert.equal(await timelines(), 3);
  });

  it('can be forked and verified, but not restored as a store', async () => {
    await write('POST', `${SHOP}/secrets`, { metadata: { name: 'kept' }, data: { password: PASSWORD } });
    await untilShown('secret/kept', /created/);
    const { entries, sourceRelease } = await readFork(new Map([...named(), ['keep-secrets', 'true']]));
    assert.ok(entries.get('/registry/secrets/shop/kept')?.json.includes(PASSWORD));
    assert.match(sourceRelease ?? '', /1\.3\d/);
    await output(keelson('backup', 'verify'));
    const { code, stderr } = await keelson('backup', 'restore', '--latest', `--data-dir=${at('restored')}`);
    assert.deepEqual([code, /has no store to restore: .* --all --other-cluster/.test(stderr)], [2, true], stderr);
  });

  it('leaves out what the user excludes, and says so', async () => {
    assert.equal(await follower.stop(), 0);
    follow('--omit-namespaces=private', '--omit-resources=Lease', '--omit-secret-values');
    await untilShown('cm/paint', /leaves out the namespace private, lease, and the values of Secrets/);
    const { entries, notes } = await readFork(new Map([...named(), ['keep-secrets', 'true']]));
    assert.deepEqual(JSON.parse(String(entries.get('/registry/secrets/shop/kept')?.json)).data, { password: '' });
    assert.deepEqual(
      [...entries.keys()].filter((key) => /\/private\/|\/leases\//.test(key)),
      [],
    );
    assert.match(notes.join('\n'), /The recording leaves out/);
    await assert.rejects(historyOf('cm/diary', { namespace: 'private' }), /not found; .* only with --timeline/);
  });

  it('neither writes nor deletes a Secret whose values it has left out', async () => {
    const kubeconfig = writeKubeconfig(at('admin'), { server: `https://127.0.0.1:${api.port}`, token: ADMIN_TOKEN });
    const writing = { archive: named(), kubeconfig, namespace: 'shop', yes: true };
    const to = /archive ends at revision (\d+)/.exec(await historyOf('cm/paint'))?.[1] ?? '';
    await write('PUT', `${SHOP}/secrets/kept`, { metadata: { name: 'kept' }, data: { password: 'bmV3' } });
    await write('POST', `${SHOP}/secrets`, { metadata: { name: 'later' } });
    const dialog = { show: () => undefined, confirm: async () => true };
    const { text, isComplete } = await revert([], { ...writing, to, deleteCreated: true }, dialog);
    assert.match(text, /^blocked +secrets\/kept .*^keep +secrets\/later /ms);
    assert.equal(isComplete, false);
    await write('DELETE', `${SHOP}/secrets/kept`);
    await untilShown('secret/kept', /deleted/);
    await assert.rejects(undelete(['secret/kept'], writing), /its values were not recorded/);
  });
});
