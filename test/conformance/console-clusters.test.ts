import assert from 'node:assert/strict';
import { createSign, randomBytes } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type {
  Changes,
  DeletedObjects,
  History,
  Reversion,
  StoreState,
  Undeletion,
} from '../../console/page/contract.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { KubeClient, successOf } from '../../kube-client/client.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { Page } from '../console/browser-requests.ts';
import { Browser, chromium } from '../kit/browser.ts';
import { client, KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { type Store, startRealEtcd } from '../kit/etcd.ts';
import { ADMIN_TOKEN, startKubeMaster, writeKubeconfig, writeTokens } from '../kit/kubernetes.ts';
import { Machine } from '../kit/masters.ts';
import { startMinio } from '../kit/minio.ts';
import { type Running, run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';

const NAMESPACES = '/api/v1/namespaces';
const SHOP = `${NAMESPACES}/shop`;
const RBAC = 'rbac.authorization.k8s.io';
const WAIT = { timeoutMs: 120_000, everyMs: 1000, maxEveryMs: 3000 };
const HOURS = { group: '', resource: 'configmaps', namespace: 'shop', name: 'hours' };
const PERIOD = { namespace: 'shop', since: new Date(Date.now() - 3_600_000).toISOString() };

/** Returns the requests of an administrator. */
function requestsOf(api: KubeClient) {
  const send = async (method: 'POST' | 'PUT' | 'PATCH' | 'DELETE', path: string, body?: object) => {
    const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const request = { method, path: `${path}?fieldManager=deployer`, body, contentType };
    return successOf(await api.send(request)) as StoredObject;
  };
  /** Gives a user a ClusterRole in the namespace `shop`, or else in the whole cluster. */
  const bind = (name: string, role: string, subject: object, path = 'namespaces/shop/rolebindings') =>
    send('POST', `/apis/${RBAC}/v1/${path}`, {
      metadata: { name },
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
      subjects: [subject],
    });
  return { send, bind, read: async (path: string) => (await api.get(path)) as StoredObject };
}

/** Returns the body of a successful response. */
async function ok<T>(
  answer: Promise<{ readonly status: number; readonly text: string; readonly body: T }>,
): Promise<T> {
  const { status, text, body } = await answer;
  assert.equal(status, 200, text);
  return body;
}

const linesOf = async (page: Page): Promise<readonly string[]> =>
  (await ok(page.get<Changes>('/api/changes', PERIOD))).changes.map(
    ({ kind, name, event, action = '-' }) => `${kind} ${name} ${event} ${action}`,
  );

describe('keelson console, with an archive in S3', { timeout: 600_000 }, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let env: Readonly<Record<string, string>>;
  const processes: Running[] = [];
  const at = (name: string): string => join(folder.path, name);
  const archiveFlags = (name: string) => [`--backup-url=s3://backups/${name}`, `--backup-key-file=${at('key')}`];
  const launch = (...args: readonly string[]): Running => {
    const running = start(process.execPath, [KEELSON, ...args], { env });
    processes.push(running);
    return running;
  };
  const openConsole = async (...flags: readonly string[]): Promise<string> => {
    const running = launch('console', '--port=0', ...flags);
    await running.waitFor(/The console is at \S+\. /, WAIT.timeoutMs);
    return /is at (\S+)\. /.exec(running.output())?.[1] ?? '';
  };

  before(async () => {
    folder = await temporaryFolder();
    await mkdir(at('minio'));
    await writeFile(at('key'), randomBytes(32).toString('hex'), { mode: 0o600 });
    const [port = 0] = await freePorts(1);
    const minio = await startMinio(at('minio'), { address: '127.0.0.1', port });
    processes.push(minio.server);
    env = minio.env;
    const ca = await readFile(env['AWS_CA_BUNDLE'] ?? '', 'utf8');
    const s3 = new KubeClient({ urls: [`https://127.0.0.1:${port}`], ca }, {}, { retries: 0 });
    const isReady = async () => (await s3.send({ path: '/minio/health/cluster' })).status === 200;
    await eventually('minio is ready', isReady, { ...WAIT, everyMs: 100 }).finally(() => s3.close());
  });
  after(async () => {
    await Promise.all(processes.map((each) => each.stop('SIGKILL')));
    await folder?.remove();
  });

  it('on a master, shows its members, and undeletes from the archive after a compaction', async (t) => {
    const master = await Machine.onLoopback(at('master'), { env, flags: archiveFlags('master') });
    t.after(() => master.server?.stop());
    await master.start(['server', '--init']);
    const admin = new KubeClient({ urls: [master.url], ca: master.credentials().ca }, master.credentials(), WAIT);
    t.after(() => admin.close());
    const { send, bind, read } = requestsOf(admin);
    await send('POST', NAMESPACES, { metadata: { name: 'shop' } });
    await send('POST', `${SHOP}/serviceaccounts`, { metadata: { name: 'operator' } });
    const operator = { kind: 'ServiceAccount', name: 'operator', namespace: 'shop' };
    await bind('operator', 'cluster-admin', operator, 'clusterrolebindings');
    const { status } = await send('POST', `${SHOP}/serviceaccounts/operator/token`, { spec: {} });
    const page = await Page.signIn(await openConsole(`--data-dir=${master.dataDir}`), status as { token: string });
    const { members } = await ok(page.get<StoreState>('/api/members'));
    assert.deepEqual(
      members.map(({ role }) => role),
      ['leader'],
    );

    const isArchiving = async () => /archived up to/.test((await page.get('/api/backup')).text);
    await eventually('the archive has a base', isArchiving, WAIT);
    const { metadata } = await send('POST', `${SHOP}/configmaps`, { metadata: { name: 'hours' }, data: { open: '9' } });
    await send('DELETE', `${SHOP}/configmaps/hours`);
    const later = await send('POST', `${SHOP}/configmaps`, { metadata: { name: 'later' } });
    const pki = (name: string): string => join(master.dataDir, 'pki', name);
    const compaction = await run(client('ETCDCTL'), [
      ...[`--endpoints=${master.clientUrl}`, `--cacert=${pki('store-ca.crt')}`],
      ...[`--cert=${pki('store-client.crt')}`, `--key=${pki('store-client.key')}`],
      ...['compact', later.metadata.resourceVersion ?? ''],
    ]);
    assert.equal(compaction.code, 0, compaction.stderr);

    const isArchived = async () => (await linesOf(page)).includes('ConfigMap later created -');
    await eventually('the archive reaches the compaction', isArchived, WAIT);
    const [found] = (await ok(page.get<DeletedObjects>('/api/deleted', PERIOD))).objects;
    assert.deepEqual([found?.name, found?.mayUndelete], ['hours', true]);
    assert.deepEqual((await linesOf(page)).slice(0, 3), [
      'ConfigMap later created -',
      'ConfigMap hours deleted undelete',
      'ConfigMap hours created -',
    ]);
    await ok(page.post('/api/undelete', { ...HOURS, at: (found?.deleted.revision ?? 0) - 1 }));
    assert.equal((await read(`${SHOP}/configmaps/hours`)).metadata.uid, metadata.uid);
    assert.equal((await linesOf(page))[0], 'ConfigMap hours undeleted -');
  });

  describe('on a recorded kube-apiserver', () => {
    let etcd: Store;
    let api: KubeClient;
    let cluster: ReturnType<typeof requestsOf>;
    let follower: Running;
    let url = '';
    let admin: Page;
    let dev: Page;
    const follow = (): void => {
      const flags = [`--kubeconfig=${at('kubeconfig')}`, `--data-dir=${at('copy')}`, ...archiveFlags('recorded')];
      follower = launch('backup', 'follow', ...flags);
    };
    const untilArchived = (line: string, page = admin) =>
      eventually(line, async () => (await linesOf(page)).includes(line), { ...WAIT, about: () => follower.errors() });
    const createShop = async (): Promise<void> => {
      await cluster.send('POST', NAMESPACES, { metadata: { name: 'shop' } });
      await cluster.bind('dev', 'developer', { kind: 'User', name: 'dev' });
    };

    before(async () => {
      const [port = 0] = await freePorts(1);
      const server = `https://127.0.0.1:${port}`;
      writeTokens(folder.path, 'token-of-dev,dev,dev\n');
      writeKubeconfig(at('kubeconfig'), { server, token: ADMIN_TOKEN });
      etcd = await startRealEtcd(at('etcd'), 1);
      const master = { folder: folder.path, port, storeUrls: etcd.clientUrls, flags: ['--authorization-mode=RBAC'] };
      await startKubeMaster({ ...master, wait: { everyMs: 500 } }, processes);
      api = new KubeClient({ urls: [server], isInsecure: true }, { token: ADMIN_TOKEN }, WAIT);
      cluster = requestsOf(api);
      await cluster.send('POST', `/apis/${RBAC}/v1/clusterroles`, {
        metadata: { name: 'developer' },
        rules: [
          { apiGroups: [''], resources: ['configmaps'], verbs: ['get', 'list', 'create', 'update', 'patch'] },
          { apiGroups: [''], resources: ['namespaces', 'secrets'], verbs: ['get', 'list', 'create', 'patch'] },
        ],
      });
      await createShop();
      follow();
      url = await openConsole(`--kubeconfig=${at('kubeconfig')}`, ...archiveFlags('recorded'));
      admin = await Page.signIn(url, { token: ADMIN_TOKEN });
      dev = await Page.signIn(url, { token: 'token-of-dev' });
      const hasBase = () => follower.errors().includes('archived a base');
      await eventually('the recording has a base', hasBase, { ...WAIT, everyMs: 100, about: () => follower.errors() });
    });
    after(async () => {
      api?.close();
      await etcd?.stop();
    });

    it('shows each user the changes that the cluster lets that user read', async () => {
      const { send } = cluster;
      await send('POST', `${SHOP}/serviceaccounts`, { metadata: { name: 'till' } });
      await send('POST', `${SHOP}/secrets`, { metadata: { name: 'pin' }, data: { pin: 'T0xE' } });
      await send('DELETE', `${SHOP}/secrets/pin`);
      for (const name of ['prices', 'hours'])
        await send('POST', `${SHOP}/configmaps`, { metadata: { name }, data: { value: '3' } });
      await send('PATCH', `${SHOP}/configmaps/prices`, { data: { value: '300' } });
      await send('DELETE', `${SHOP}/configmaps/hours`);
      for (const line of [
        'ConfigMap hours deleted undelete',
        'Secret pin deleted undelete',
        'ServiceAccount till created -',
      ])
        await untilArchived(line);
      assert.doesNotMatch((await admin.get('/api/changes', PERIOD)).text, /T0xE/);
      assert.deepEqual(await linesOf(dev), [
        'ConfigMap hours deleted undelete',
        'ConfigMap prices changed revert',
        'ConfigMap hours created -',
        'ConfigMap prices created -',
      ]);
      for (const namespace of ['', 'kube-system'])
        assert.equal((await dev.get('/api/changes', { ...PERIOD, namespace })).status, 403);
      const secret = await dev.post('/api/undelete', { ...HOURS, resource: 'secrets', name: 'pin' });
      assert.deepEqual([secret.status, /list and history/.test(secret.text)], [403, true], secret.text);
    });

    it('reverts and undeletes from the archive, as that user', async () => {
      const { changes } = await ok(dev.get<Changes>('/api/changes', { ...PERIOD, filter: 'cm/prices deployer' }));
      assert.equal(changes[0]?.version.writers[0]?.manager, 'deployer');
      const target = { ...HOURS, name: 'prices', revision: changes[0].point.revision };
      const { offer } = await ok(dev.post<Reversion>('/api/revert/plan', target));
      await ok(dev.post('/api/revert', { offer }));
      const { objects, archiveEnd } = await ok(dev.get<DeletedObjects>('/api/deleted', PERIOD));
      assert.deepEqual(
        objects.map(({ name }) => name),
        ['hours'],
      );
      assert.ok(Date.parse(archiveEnd?.time ?? '') >= Date.parse(objects[0]?.deleted.time ?? ''));
      const point = (objects[0]?.deleted.revision ?? 0) - 1;
      const plan = await ok(dev.post<Undeletion>('/api/undelete', { ...HOURS, at: point, dryRun: true }));
      await ok(dev.post('/api/undelete', { ...HOURS, at: plan.point.revision }));
      for (const name of ['prices', 'hours'])
        assert.deepEqual((await cluster.read(`${SHOP}/configmaps/${name}`))['data'], { value: '3' });
    });

    it('shows Objects, Changes and Deleted in a browser', async (t) => {
      const found = chromium();
      if (found === undefined) return t.skip('there is no Chromium that runs');
      const browser = await Browser.start(found.path, at('profile'), found.env);
      t.after(() => browser.close());
      await browser.open(`${url}/#objects/shop?filter=cm`);
      await browser.tabTo('Bearer token of a user of the cluster');
      await browser.type(ADMIN_TOKEN);
      await browser.press('Enter');
      await browser.waitFor(/Deleted[\s\S]*ConfigMap hours[\s\S]*ConfigMap prices/);
      assert.doesNotMatch(await browser.evaluate<string>('document.body.innerText'), /Top|Could not read/);
      await untilArchived('ConfigMap hours undeleted -');
      await browser.click('Changes');
      await browser.waitFor(/ConfigMap hours undeleted\n[\s\S]*prices changed by deployer/);
      await browser.click('Deleted');
      await browser.waitFor(/Secret pin/);
      assert.doesNotMatch(await browser.evaluate<string>('document.body.innerText'), /hours/);
    });

    it("returns to a version of the cluster's own history, although the status has changed", async () => {
      const path = `${SHOP}/resourcequotas/limits`;
      await cluster.send('POST', `${SHOP}/resourcequotas`, {
        metadata: { name: 'limits' },
        spec: { hard: { pods: '5' } },
      });
      await cluster.send('PATCH', path, { spec: { hard: { pods: '0' } } });
      const version = (await ok(admin.get<History>('/api/history', { path }))).versions[1]?.resourceVersion;
      const { offer } = await ok(admin.post<Reversion>('/api/revert/plan', { path, version }));
      await cluster.send('PATCH', `${path}/status`, { status: { used: { pods: '1' } } });
      await ok(admin.post('/api/revert', { offer }));
      assert.deepEqual((await cluster.read(path))['spec'], { hard: { pods: '5' } });
    });

    it('hides an earlier namespace of the same name, also while the archive is behind', async () => {
      follower.child.kill('SIGSTOP');
      await cluster.send('DELETE', `/apis/${RBAC}/v1/namespaces/shop/rolebindings/dev`);
      const ending = await cluster.send('DELETE', SHOP);
      await cluster.send('PUT', `${SHOP}/finalize`, { ...ending, spec: {} });
      await createShop();
      // Another namespace confirms the cluster, so only the namespace's own UID protects its past.
      await cluster.bind('dev', 'developer', { kind: 'User', name: 'dev' }, 'namespaces/kube-system/rolebindings');
      const mayRead = async () =>
        (await dev.get('/api/changes', { ...PERIOD, namespace: 'kube-system' })).status === 200;
      await eventually('the permission applies', mayRead, WAIT);
      for (const answer of [await dev.get('/api/changes', PERIOD), await dev.post('/api/undelete', HOURS)])
        assert.deepEqual([answer.status, /cannot confirm .* namespace shop/.test(answer.text)], [403, true]);
      follower.child.kill('SIGCONT');
      await untilArchived('Namespace shop created -');
      await cluster.send('POST', `${SHOP}/configmaps`, { metadata: { name: 'new' } });
      await untilArchived('ConfigMap new created -');
      assert.deepEqual(await linesOf(dev), ['ConfigMap new created -']);
    });

    it("rejects another cluster's archive", async () => {
      const other = await openConsole(`--kubeconfig=${at('kubeconfig')}`, ...archiveFlags('master'));
      const { status, text } = await (await Page.signIn(other, { token: ADMIN_TOKEN })).get('/api/changes', PERIOD);
      assert.deepEqual([status, /belongs to another cluster/.test(text)], [409, true], text);
    });

    it('ends a session when its token expires', async () => {
      const { metadata } = await cluster.send('POST', `${SHOP}/serviceaccounts`, { metadata: { name: 'brief' } });
      const issuer = 'https://kubernetes.default.svc';
      const key = await readFile(at('sa.key'), 'utf8');
      const signIn = (): Promise<Page> => {
        // No requested token lasts less than ten minutes. kube-apiserver accepts one for a minute after its end.
        const exp = Math.floor(Date.now() / 1000) - 57;
        const account = { namespace: 'shop', serviceaccount: { name: 'brief', uid: metadata.uid } };
        const claims = {
          iss: issuer,
          aud: [issuer],
          sub: 'system:serviceaccount:shop:brief',
          exp,
          'kubernetes.io': account,
        };
        const text = [{ alg: 'RS256' }, claims]
          .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
          .join('.');
        return Page.signIn(url, { token: `${text}.${createSign('RSA-SHA256').update(text).sign(key, 'base64url')}` });
      };
      const page = await eventually('the token is accepted', signIn, WAIT);
      await eventually('it expires', async () => (await page.get('/api/namespaces')).status === 401, WAIT);
      assert.equal((await page.get('/api/changes', PERIOD)).status, 401);
    });
  });
});
