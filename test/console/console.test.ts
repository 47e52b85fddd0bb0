import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { readKubeconfig } from '../../cli/flags/kubeconfig.ts';
import { objectTree } from '../../console/cluster/tree.ts';
import type {
  Changes,
  DeletedObjects,
  DiffLine,
  History,
  ObjectTree,
  ObjectView,
  Pulse,
  Reversion,
  SessionInfo,
  StoreState,
  UsageState,
} from '../../console/page/contract.ts';
import { type RunningConsole, startConsole } from '../../console/server.ts';
import type { Cluster } from '../../embed/keelson.d.ts';
import { startCluster } from '../../embed/start-cluster.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { KubeClient } from '../../kube-client/client.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { eventually } from '../kit/wait.ts';
import { ask, Page } from './browser-requests.ts';

const RULES = `
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: reader, namespace: default }
rules:
  - { apiGroups: [''], resources: [configmaps], verbs: [get, list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: reader, namespace: default }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: jane }]
`;
const FAILED_PROOF = {
  isProven: false,
  lines: ['Backup: archived up to revision 7.', 'Proof: cannot read secrets/bank/pin.'],
  problems: ['Problem: cannot read secrets/bank/pin.'],
};
const settings = (data: object): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'settings', namespace: 'default' },
  data,
});
const rowOf = (name: string): object => ({ cells: [name], object: { metadata: { name, uid: name } } });
const SETTINGS = '/api/v1/namespaces/default/configmaps/settings';

/** As long as an OIDC token with thousands of groups. */
const JANES_TOKEN = 'janes-token'.repeat(10_000);

describe('the console of a cluster', { timeout: 120_000 }, () => {
  let folder = '';
  let cluster: Cluster;
  let running: RunningConsole;
  let page: Page;
  let firstLink = '';
  const killed: string[] = [];
  const links: string[] = [];

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'keelson-console-'));
    const tokens = join(folder, 'tokens');
    await writeFile(tokens, `${JANES_TOKEN},jane,1\n`);
    cluster = await startCluster({ flags: { 'token-auth-file': tokens }, manifests: [] });
    running = await startConsole({
      ...readKubeconfig(cluster),
      port: 0,
      store: { endpoints: cluster.etcdEndpoints },
      observeBackup: async () => FAILED_PROOF,
      kill: (name) => name === 'm1' && killed.push(name) > 0,
      onSignIn: (_, next) => links.push(next),
    });
    firstLink = running.link;
    page = await Page.signIn(running.url, { link: firstLink });
  });
  after(async () => {
    await running?.close();
    await cluster?.stop();
    await rm(folder, { recursive: true, force: true });
  });

  it('serves its page to all local clients, and lets it load nothing from elsewhere', async () => {
    const { status, text, headers } = await ask(`${running.url}/`);
    assert.equal(status, 200);
    assert.match(text, /<title>Keelson<\/title>/);
    assert.doesNotMatch(text, /<script>|style="|https?:/);
    assert.match(String(headers['content-security-policy']), /^default-src 'none'; script-src 'self'/);
    const script = await ask(`${running.url}/main.js`);
    assert.equal(script.headers['content-type'], 'text/javascript; charset=utf-8');
    assert.equal((await ask(`${running.url}/../package.json`)).status, 404);
  });

  it('rejects other host names and other origins', async () => {
    const session = `${running.url}/api/session`;
    const { headers } = page;
    const isRefused = async (more: Readonly<Record<string, string>>, method: 'GET' | 'POST' = 'GET'): Promise<void> => {
      const body = method === 'POST' ? {} : undefined;
      const url = method === 'POST' ? `${running.url}/api/members/m1/kill` : session;
      assert.equal(
        (await ask(url, { method, body, headers: { ...headers, ...more } })).status,
        403,
        JSON.stringify(more),
      );
    };
    await isRefused({ host: `rebound.example:${new URL(running.url).port}` });
    await isRefused({ host: '127.0.0.1.example' });
    await isRefused({ origin: 'http://127.0.0.1:1' });
    await isRefused({ origin: 'https://elsewhere.example' }, 'POST');
    await isRefused({ 'sec-fetch-site': 'cross-site' });
    await isRefused({ 'sec-fetch-site': 'same-site' });
    const { origin: _, ...withoutOrigin } = headers;
    assert.equal(
      (await ask(`${running.url}/api/sign-out`, { method: 'POST', body: {}, headers: withoutOrigin })).status,
      403,
    );
    assert.equal((await ask(session, { headers: { ...headers, 'sec-fetch-site': 'same-origin' } })).status, 200);
    assert.deepEqual(killed, []);
  });

  it('signs one browser in with a link, and requires the cookie and the key', async () => {
    await assert.rejects(Page.signIn(running.url, { link: firstLink }), /401 .*used already/);
    assert.equal(links.length, 1);
    const second = await Page.signIn(running.url, { link: links[0] ?? '' });
    assert.deepEqual((await second.get<SessionInfo>('/api/session')).body, {
      user: 'kubernetes-admin',
      members: true,
      usage: true,
      kill: true,
    });
    const { cookie = '', 'x-console-key': key = '' } = second.headers;
    for (const headers of [{ cookie }, { 'x-console-key': key }, { cookie, 'x-console-key': 'other' }])
      assert.equal((await ask(`${running.url}/api/objects?namespace=default`, { headers })).status, 401);
    const signedIn = await ask(`${running.url}/api/sign-in`, {
      method: 'POST',
      body: { token: JANES_TOKEN },
      headers: { origin: running.url },
    });
    assert.match(String(signedIn.headers['set-cookie']), /; HttpOnly; SameSite=Strict/);
    await second.post('/api/sign-out');
    assert.equal((await second.get('/api/session')).status, 401);
    await assert.rejects(Page.signIn(running.url, { token: 'nobodys' }), /401 .*does not accept this token/);
    await assert.rejects(Page.signIn(running.url, { token: 'in two\nlines' }), /401 .*invalid token/);
  });

  it('keeps the link when no API server can identify its user', async () => {
    const [port] = await freePorts(1);
    const away = await startConsole({ port: 0, apiServers: { urls: [`http://127.0.0.1:${port}`] }, identity: {} });
    try {
      for (const _ of ['first', 'second']) await assert.rejects(Page.signIn(away.url, { link: away.link }), /502/);
    } finally {
      await away.close();
    }
  });

  it('keeps showing the members to an authorized user while no API server responds', async () => {
    let allowed = true;
    const server = createServer((_, response) => {
      response.end(JSON.stringify({ status: { allowed, userInfo: { username: 'jane' } } }));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const away = await startConsole({
      port: 0,
      apiServers: { urls: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] },
      identity: {},
      store: { endpoints: cluster.etcdEndpoints },
    });
    try {
      const jane = await Page.signIn(away.url, { link: away.link });
      const joe = await Page.signIn(away.url, { link: away.link });
      for (const user of [jane, joe]) assert.equal((await user.get('/api/members')).status, 200);
      allowed = false;
      assert.equal((await joe.get('/api/members')).status, 403);
      server.close();
      server.closeAllConnections();
      assert.equal((await jane.get('/api/members')).status, 200);
      assert.equal((await joe.get('/api/members')).status, 502);
      assert.equal((await jane.get('/api/objects', { namespace: 'default' })).status, 502);
    } finally {
      await away.close();
      server.close();
    }
  });

  it('reports which resources it could not read, and which lists are truncated', async () => {
    const answers: Readonly<Record<string, readonly [number, object]>> = {
      events: [200, { items: [] }],
      pods: [200, { metadata: { continue: 'x', remainingItemCount: 41 }, rows: [rowOf('a'.repeat(4_000_000))] }],
      ships: [500, { message: 'conversion webhook for acme.io/v1, Kind=Ship failed' }],
      services: [200, { columnDefinitions: null, rows: null }],
      secrets: [403, { message: 'forbidden' }],
      deleted: [404, { message: 'the server could not find the requested resource' }],
    };
    const server = createServer(({ url = '' }, response) => {
      const [status, body] = answers[/(\w+)\?/.exec(url)?.[1] ?? ''] ?? [200, {}];
      response.writeHead(status).end(JSON.stringify(body));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const api = new KubeClient({ urls: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] }, {});
    const kinds = ['pods', 'ships', 'services', 'secrets', 'deleted'].map((resource) => ({
      kind: resource,
      resource,
      plural: resource,
      namespaced: true,
      root: '/api/v1',
      group: '',
      singular: '',
      shortNames: [],
    }));
    try {
      const { roots, resources: _, ...rest } = await objectTree(api, kinds, 'default');
      assert.equal(roots.length, 3);
      assert.deepEqual(rest, {
        isMissing: false,
        forbidden: ['secrets'],
        truncated: [{ resource: 'pods', shown: 3, total: 44 }],
        failed: [{ resource: 'ships', why: 'conversion webhook for acme.io/v1, Kind=Ship failed' }],
      });
    } finally {
      api.close();
      server.closeAllConnections();
      server.close();
    }
  });

  it('reports which API server is unresponsive', async () => {
    const silent = createServer(() => {});
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    const url = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const api = new KubeClient({ urls: [url] }, {});
    try {
      await assert.rejects(
        api.get('/api'),
        new StatusError(502, `no API server answers: ${url} did not respond within 3 s`),
      );
    } finally {
      api.close();
      silent.closeAllConnections();
      silent.close();
    }
  });

  it('shows the members with leader, log index, lag and size', async () => {
    const { body } = await page.get<StoreState>('/api/members');
    const [member] = body.members;
    assert.equal(body.leader, member?.name);
    assert.equal(member?.role, 'leader');
    assert.equal(member.lag, 0);
    assert.ok((member.logIndex ?? 0) > 0 && (member.sizeBytes ?? 0) > 0);
    assert.deepEqual(body.alarms, []);
  });

  it('shows who loads the cluster, sorted by a column', async () => {
    const { body } = await page.get<UsageState>('/api/usage', { sort: 'requests' });
    assert.deepEqual([body.warnings, body.tables.map(({ title }) => title)], [[], ['User', 'Namespace', 'Resource']]);
    const at = body.columns.findIndex(({ name }) => name === 'requests');
    const users = body.tables[0]?.rows ?? [];
    const rates = users.map(({ cells }) => Number(cells[at]));
    assert.ok(users.some(({ name }) => name === 'kubernetes-admin'));
    assert.deepEqual(
      rates,
      rates.toSorted((a, b) => b - a),
    );
    assert.equal((await page.get('/api/usage', { sort: 'constructor' })).status, 400);
  });

  it('shows objects below their owners, with events', async () => {
    const spec = { containers: [{ name: 'web', image: 'nginx' }] };
    const template = { metadata: { labels: { app: 'web' } }, spec };
    await cluster.apply({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web', namespace: 'default' },
      spec: { replicas: 2, selector: { matchLabels: { app: 'web' } }, template },
    });
    const web = await eventually(
      'the Pods run',
      async () => {
        const { body } = await page.get<ObjectTree>('/api/objects', { namespace: 'default' });
        const found = body.roots.find(({ kind, name }) => kind === 'Deployment' && name === 'web');
        // Each kind is listed at another moment.
        const isComplete = found?.owned[0]?.owned.length === 2 && found.events.length > 0;
        return isComplete && found.columns.some(({ value }) => value === '2/2') ? found : undefined;
      },
      { timeoutMs: 30_000 },
    );
    assert.equal(web.path, '/apis/apps/v1/namespaces/default/deployments/web');
    const everywhere = await page.get<ObjectTree>('/api/objects', { namespace: '*' });
    const namespaces = new Set(everywhere.body.roots.map(({ namespace }) => namespace));
    assert.ok(namespaces.has('default') && namespaces.has('kube-system') && !namespaces.has(''));
    assert.equal(web.events[0]?.reason, 'ScalingReplicaSet');
    assert.deepEqual(
      web.owned.map(({ kind }) => kind),
      ['ReplicaSet'],
    );
    assert.deepEqual(
      web.owned[0]?.owned.map(({ kind }) => kind),
      ['Pod', 'Pod'],
    );
  });

  it('shows the author and diff of a change, and restores a version', async () => {
    await cluster.apply(settings({ colour: 'red', size: '1' }));
    await cluster.apply(settings({ colour: 'blue', size: '1' }));
    const { body: history } = await page.get<History>('/api/history', { path: SETTINGS });
    const [newest, oldest] = history.versions;
    assert.deepEqual([history.versions.length, history.end], [2, 'created']);
    assert.deepEqual(newest?.changes, [{ path: 'data.colour', before: '"red"', after: '"blue"' }]);
    assert.notEqual(newest.writers[0]?.manager ?? '', '');
    const [before, seen] = [oldest?.resourceVersion ?? '', newest.resourceVersion];
    const { body: diff } = await page.get<DiffLine[]>('/api/diff', { path: SETTINGS, before, after: seen });
    assert.deepEqual(
      diff.filter(({ kind }) => kind === 'added' || kind === 'removed'),
      [
        { kind: 'removed', text: '  colour: red' },
        { kind: 'added', text: '  colour: blue' },
      ],
    );
    const plan = async () => (await page.post<Reversion>('/api/revert/plan', { path: SETTINGS, version: before })).body;
    const stale = await plan();
    assert.equal(stale.lines.find(({ kind }) => kind === 'added')?.text, '  colour: red');
    await cluster.apply(settings({ colour: 'green', size: '1' }));
    assert.equal((await page.post('/api/revert', { offer: stale.offer })).status, 409, 'it has changed since');
    const { offer } = await plan();
    const other = await Page.signIn(running.url, { link: running.link });
    assert.equal((await other.post('/api/revert', { offer })).status, 409, 'a plan belongs to its session');
    assert.equal((await page.post('/api/revert', { offer })).status, 200);
    assert.equal((await page.post('/api/revert', { offer })).status, 409, 'a plan is used once');
    const { body: object } = await page.get<ObjectView>('/api/object', { path: SETTINGS });
    assert.match(object.yaml, /colour: red/);
  });

  it('lists each change, newest first and in pages, and reverts one of them alone', async (t) => {
    const since = new Date(Date.now() - 3_600_000).toISOString();
    const read = async (query: Readonly<Record<string, string>>) =>
      (await page.get<Changes>('/api/changes', { namespace: 'default', since, ...query })).body;
    const kinds = async (query = {}) =>
      new Set((await read({ filter: 'web', ...query })).changes.map((one) => one.kind));
    assert.deepEqual(await kinds(), new Set(['Deployment']));
    assert.deepEqual(await kinds({ generated: 'true' }), new Set(['Deployment', 'ReplicaSet', 'Pod']));
    assert.ok((await read({ generated: 'true' })).changes.every(({ version }) => !version.statusOnly));
    const actions = async (query = {}) =>
      (await read({ filter: 'deploy/web', ...query })).changes.map(({ event, action }) => `${event} ${action}`);
    // The controller has set the annotation with the revision.
    assert.deepEqual(await actions(), ['created undefined']);
    assert.deepEqual(await actions({ generated: 'true' }), ['changed undefined', 'created undefined']);
    assert.deepEqual(await kinds({ filter: 'deploy controller-man', generated: 'true' }), new Set(['Deployment']));
    assert.deepEqual(await kinds({ filter: 'pods app=web', generated: 'true' }), new Set(['Pod']));
    assert.deepEqual((await read({ filter: 'no-such-word' })).notes, []);
    assert.deepEqual((await read({ namespace: 'never' })).notes, ['the namespace never does not exist']);

    const counter = (data: object): object => ({
      ...settings(data),
      metadata: { name: 'counter', namespace: 'default' },
    });
    const { apiServers, identity } = readKubeconfig(cluster);
    const api = new KubeClient(apiServers, identity);
    t.after(() => api.close());
    const path = '/api/v1/namespaces/default/configmaps/counter';
    const write = (data: object) => api.send({ method: 'PUT', path, body: counter(data) });
    await cluster.apply(counter({ count: '0', mode: 'a' }));
    for (let count = 1; count < 102; count++) await write({ count: String(count), mode: 'a' });
    await write({ count: '101', mode: 'b' });
    await write({ count: '102', mode: 'b' });
    const first = await read({ filter: 'configmaps/counter' });
    const second = await read({ filter: 'ConfigMap counter', until: String(first.older) });
    assert.deepEqual([first.changes.length, second.older], [100, undefined]);
    assert.deepEqual(
      second.changes.map(({ event, version }) => `${event} ${version.changes[0]?.after}`),
      ['changed "3"', 'changed "2"', 'changed "1"', 'created undefined'],
    );
    const mode = first.changes[1];
    assert.deepEqual([mode?.action, mode?.version.changes[0]?.path], ['revert', 'data.mode']);
    const named = { group: '', resource: 'configmaps', namespace: 'default', name: 'counter' };
    const { body: plan } = await page.post<Reversion>('/api/revert/plan', { ...named, revision: mode?.point.revision });
    assert.equal((await page.post('/api/revert', { offer: plan.offer })).status, 200);
    assert.match((await page.get<ObjectView>('/api/object', { path: mode?.path ?? '' })).body.yaml, /"102"\n +mode: a/);
    const overwritten = { ...named, revision: second.changes[0]?.point.revision };
    assert.match((await page.post('/api/revert/plan', overwritten)).text, /revert the later changes first/);

    await api.send({ method: 'DELETE', path });
    assert.equal((await page.post('/api/undelete', named)).status, 200);
    const [back] = (await read({ filter: 'cm/counter' })).changes;
    const { end, versions } = (await page.get<History>('/api/history', { path })).body;
    assert.deepEqual(
      [back?.event, back?.version.writers, end, versions[0]?.writers],
      ['undeleted', [], 'undeleted', []],
    );
  });

  it('masks the values of a Secret in its changes and in the plan of a revert', async () => {
    const metadata = { name: 'pin', namespace: 'default' };
    for (const pin of ['T0xE', 'TkVX'])
      await cluster.apply({ apiVersion: 'v1', kind: 'Secret', metadata, data: { pin } });
    const changes = await page.get<Changes>('/api/changes', {
      namespace: 'default',
      since: '1',
      filter: 'secrets/pin',
    });
    const [change] = changes.body.changes;
    const plan = await page.post<Reversion>('/api/revert/plan', {
      ...change,
      path: undefined,
      revision: change?.point.revision,
    });
    for (const { text } of [changes, plan])
      assert.deepEqual([/T0xE|TkVX/.test(text), /\(changed\)/.test(text)], [false, true]);
  });

  it('limits each user to the permissions that the API server grants', async () => {
    await cluster.apply(RULES);
    const jane = await Page.signIn(running.url, { token: JANES_TOKEN });
    assert.deepEqual((await jane.get<SessionInfo>('/api/session')).body, {
      user: 'jane',
      members: false,
      usage: false,
      kill: false,
    });
    for (const path of ['/api/members', '/api/usage']) assert.equal((await jane.get(path)).status, 403);
    assert.equal((await jane.post('/api/members/m1/kill')).status, 403);
    const { body: tree } = await jane.get<ObjectTree>('/api/objects', { namespace: 'default' });
    assert.ok(tree.roots.every(({ kind }) => kind === 'ConfigMap') && tree.roots.length > 0);
    assert.equal((await jane.get('/api/namespaces')).text, 'null');
    assert.ok(tree.forbidden.includes('secrets') && !tree.forbidden.includes('configmaps'));
    const { body: history } = await jane.get<History>('/api/history', { path: SETTINGS });
    assert.equal(history.mayRevert, false);
    const { body: seen } = await jane.get<Changes>('/api/changes', { namespace: 'default', since: '1' });
    assert.deepEqual(
      new Set(seen.changes.map(({ kind, action }) => `${kind} ${action}`)),
      new Set(['ConfigMap undefined']),
    );
    const partial = await jane.get<DeletedObjects>('/api/deleted', {
      namespace: 'default',
      since: new Date().toISOString(),
    });
    assert.deepEqual(partial.body.notes, ['resources that you may not read are left out']);
    const version = history.versions[1]?.resourceVersion;
    const { body: plan } = await jane.post<Reversion>('/api/revert/plan', { path: SETTINGS, version });
    const restored = await jane.post<{ message: string }>('/api/revert', { offer: plan.offer });
    assert.match(restored.body.message, /User "jane" cannot update resource "configmaps"/);
    const secret = '/api/v1/namespaces/default/secrets/one';
    for (const path of ['/api/history', '/api/object', '/api/diff'])
      assert.equal((await jane.get(path, { path: secret })).status, 403);
  });

  it('shows the backup with the members, and why a proof failed only to administrators', async () => {
    assert.deepEqual((await page.get('/api/backup')).body, FAILED_PROOF);
    const jane = await Page.signIn(running.url, { token: JANES_TOKEN });
    assert.equal((await jane.get('/api/backup')).status, 403);
    const apiGroup = 'rbac.authorization.k8s.io';
    await cluster.apply({
      apiVersion: `${apiGroup}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name: 'monitor' },
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'system:monitoring' },
      subjects: [{ apiGroup, kind: 'User', name: 'jane' }],
    });
    const read = () => jane.get('/api/backup').then(({ status, body }) => (status === 200 ? body : undefined));
    assert.deepEqual(await eventually('the permission', read, { timeoutMs: 20_000 }), {
      isProven: false,
      lines: ['Backup: archived up to revision 7.'],
      problems: ['It has problems, which an administrator can see.'],
    });
  });

  it('kills an instance and writes, for a user with all permissions', async () => {
    assert.equal((await page.post('/api/members/nobody/kill')).status, 404);
    assert.equal((await page.post('/api/members/m1/kill')).status, 200);
    assert.deepEqual(killed, ['m1']);
    const { body } = await page.post<Pulse>('/api/pulse');
    assert.equal(body.error, undefined);
    assert.ok(body.ms > 0);
  });

  it('opens objects by names with any characters that a name may have', async () => {
    const name = 'system:read, write = all';
    const role = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name }, rules: [] };
    await cluster.apply(role);
    const { body: tree } = await page.get<ObjectTree>('/api/objects', { namespace: '' });
    const path = tree.roots.find((root) => root.name === name)?.path ?? '';
    assert.equal((await page.get<ObjectView>('/api/object', { path })).body.name, name);
    assert.equal((await page.get<History>('/api/history', { path })).body.end, 'created');
  });

  it('rejects an invalid object or version', async () => {
    for (const path of [
      '',
      '/api/v1/namespaces/default/configmaps',
      '/api/v1/../../x/y',
      '/api/v1/namespaces/..',
      '/api/v1/namespaces/a%2Fb',
      '/api/v1/namespaces/%E0',
      '/metrics',
      `${SETTINGS}?x=1`,
    ])
      assert.equal((await page.get('/api/object', { path })).status, 400, path);
    assert.equal((await page.get('/api/object', { path: SETTINGS, version: 'x' })).status, 400);
    assert.equal((await page.get('/api/object', { path: SETTINGS, version: '1' })).status, 404);
    assert.equal((await page.get('/api/object', { path: `${SETTINGS}-not` })).status, 404);
    assert.equal((await page.post('/api/revert', 'x'.repeat(100_000))).status, 413);
    assert.equal((await page.post('/api/revert/plan', { resource: 'configmaps', name: 'settings' })).status, 400);
  });

  it('ends a session after twelve idle hours', async (t) => {
    const real = Date.now;
    let aheadMs = 0;
    const idle = await Page.signIn(running.url, { token: JANES_TOKEN });
    const statusAfter = async (hours: number, user: Page): Promise<number> => {
      aheadMs += hours * 3_600_000;
      // This path asks no API server, whose clock would move too.
      return (await user.post('/api/revert')).status;
    };
    t.mock.method(Date, 'now', () => real() + aheadMs);
    assert.deepEqual(
      [await statusAfter(11, page), await statusAfter(2, idle), await statusAfter(0, page)],
      [409, 401, 409],
    );
  });
});
