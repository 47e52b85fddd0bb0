import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import type { Cluster } from '../../../embed/keelson.d.ts';
import { startCluster } from '../../../embed/start-cluster.ts';
import type { ErrorCode } from '../../../fault-injection/types.d.ts';
import { temporaryFolder } from '../../kit/cluster.ts';
import { ADMIN_TOKEN, writeTokens } from '../../kit/kubernetes.ts';
import { eventually, soon } from '../../kit/wait.ts';
import { KUBE_APISERVER, type KubeApiserver, type KubeObject, startKubeApiserver } from './kit.ts';

/**
 * Checks the responses that the injector forges: kube-apiserver must give each of them to the same request when the
 * real cause occurs. It runs on the store of the test's cluster, whose faults provide most of these causes.
 */

interface Call {
  readonly method?: string;
  readonly path: string;
  readonly body?: unknown;
  readonly type?: string;
  /** The impersonated user. Default: `admin`, who is in `system:masters`. */
  readonly as?: string;
}

/** Returns the response, up to the first event for a watch. */
async function send(port: number, { method = 'GET', path, body, type = 'json', as }: Call) {
  const text = body === undefined ? '' : JSON.stringify(body);
  const headers = {
    authorization: `Bearer ${ADMIN_TOKEN}`,
    'content-type': `application/${type}`,
    'content-length': text.length,
    ...(as && { 'impersonate-user': as }),
  };
  const options = { host: '127.0.0.1', port, method, path, headers, rejectUnauthorized: false, agent: false };
  const sent = request({ ...options, signal: AbortSignal.timeout(WAIT.timeoutMs) }).end(text);
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const isWatch = path.includes('watch=') && response.statusCode === 200;
  let received = '';
  for await (const chunk of response) {
    received += chunk;
    if (isWatch && received.includes('\n')) break;
  }
  const { 'content-type': contentType, 'retry-after': retryAfter } = response.headers;
  const content: KubeObject =
    contentType === 'application/json'
      ? JSON.parse((isWatch ? received.split('\n')[0] : received) || '{}')
      : { message: received };
  const form = { status: response.statusCode, contentType, hasRetryAfter: retryAfter !== undefined, content };
  return { ...form, form, level: response.headers['x-kubernetes-pf-prioritylevel-uid'] };
}

const WAIT = { timeoutMs: 60_000, everyMs: 100 };
const MAPS = '/api/v1/namespaces/default/configmaps';
const MERGE = 'merge-patch+json';
const FLOW = { apiVersion: 'flowcontrol.apiserver.k8s.io/v1', metadata: { name: 'app' } };

const callsFor = (name: string): Readonly<Record<string, Call>> => ({
  create: { method: 'POST', path: `${MAPS}?`, body: { metadata: { name: `${name}-new` } } },
  update: { method: 'PUT', path: `${MAPS}/${name}?`, body: { metadata: { name }, data: { a: 'b' } } },
  patch: { method: 'PATCH', path: `${MAPS}/${name}?`, type: MERGE, body: { data: { c: 'd' } } },
  delete: { method: 'DELETE', path: `${MAPS}/${name}?` },
  get: { path: `${MAPS}/${name}?` },
  'get from the cache': { path: `${MAPS}/${name}?resourceVersion=0` },
  list: { path: `${MAPS}?` },
  watch: { path: `${MAPS}?watch=1&timeoutSeconds=1` },
  log: { path: '/api/v1/namespaces/default/pods/none/log?' },
  discovery: { path: '/api/v1?' },
  aggregated: { path: '/apis/down.example.com/v1/things?' },
});
const OF_STORE = ['create', 'update', 'patch', 'delete', 'get'];

describe('forged responses and kube-apiserver', { skip: KUBE_APISERVER === undefined, timeout: 600_000 }, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let cluster: Cluster;
  let kube: KubeApiserver;
  const real = (call: Call) => send(kube.api.port, call);
  const own = (call: Call) => send(Number(new URL(cluster.url).port), call);

  /** Creates an object on both servers, and returns its resourceVersions. */
  const create = (path: string, body: object): Promise<readonly string[]> =>
    Promise.all(
      [real, own].map(async (server) => {
        const { status, content } = await server({ method: 'POST', path, body });
        assert.equal(status, 201, content.message);
        return content.metadata?.resourceVersion ?? '';
      }),
    );

  /** Forges an error for every kind of request, checks that kube-apiserver can respond alike, and returns the hits. */
  async function compare(code: ErrorCode, { as, query = '' }: { as?: string; query?: string } = {}): Promise<string[]> {
    const fault = await cluster.faults.aim(as ?? 'admin', { kind: 'error', code, realistic: true, times: 'always' });
    const hits = Object.entries(callsFor(`e${code}`)).map(async ([name, given]) => {
      const call = { ...given, path: given.path + query, ...(as && { as }) };
      const { status, form } = await own(call);
      if (status !== code) return [];
      // The server's timeouts race each other, and its configuration takes a moment to apply.
      await soon(`${code} for ${name}`, async () => assert.deepEqual((await real(call)).form, form));
      return name;
    });
    return (await Promise.all(hits).finally(() => fault.heal())).flat();
  }

  before(async () => {
    folder = await temporaryFolder();
    const tokens = writeTokens(folder.path);
    cluster = await startCluster({
      emulatedVersion: '1.36',
      faults: true,
      nodes: 0,
      flags: { controllers: '', 'token-auth-file': tokens },
    });
    kube = await startKubeApiserver(join(folder.path, 'kube'), await cluster.faults.etcdEndpointsOf('kube'), [
      ...['--etcd-prefix=/kube', '--etcd-compaction-interval=0', '--watch-cache-sizes=secrets#0'],
    ]);
    for (const code of [429, 500, 503, 504]) await create(MAPS, { metadata: { name: `e${code}` } });
    const service = { namespace: 'default', name: 'absent' };
    await create('/apis/apiregistration.k8s.io/v1/apiservices', {
      metadata: { name: 'v1.down.example.com' },
      spec: { group: 'down.example.com', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1, service },
    });
    const isRouted = async () => (await own({ path: '/apis/down.example.com/v1' })).status === 503;
    await eventually('the aggregated API is known', isRouted, WAIT);
  });
  afterEach(() => cluster.faults.heal());
  after(async () => {
    await kube?.stop();
    await cluster?.stop();
    await folder?.remove();
  });

  test('409: a concurrent write fails exactly the writes that count as conditional', async () => {
    const object = (metadata: object) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { a: 'b' } });
    const operation = (op: string, value: string) => [{ op, path: '/metadata/resourceVersion', value }];
    const writes: readonly (readonly [string, string, (name: string, version: string) => unknown, number])[] = [
      ['PUT', 'json', (name, resourceVersion) => object({ name, resourceVersion }), 409],
      ['PUT', 'json', (name) => object({ name }), 200],
      ['PUT', 'json', (name) => object({ name, resourceVersion: '0' }), 200],
      ...[MERGE, 'strategic-merge-patch+json', 'apply-patch+yaml'].flatMap((type): typeof writes => [
        ['PATCH', type, (name, resourceVersion) => object({ name, resourceVersion }), 409],
        ['PATCH', type, (name) => object({ name }), 200],
      ]),
      ['PATCH', 'json-patch+json', (_, version) => operation('replace', version), 409],
      ['PATCH', 'json-patch+json', (_, version) => operation('test', version), 422],
      ['PATCH', 'json-patch+json', () => [{ op: 'add', path: '/data', value: { a: 'b' } }], 200],
      ['DELETE', 'json', (_, resourceVersion) => ({ preconditions: { resourceVersion } }), 409],
      ['DELETE', 'json', () => ({}), 200],
    ];
    for (const [i, [method, type, bodyOf, expected]] of writes.entries()) {
      const name = `conflict-${i}`;
      const [realVersion = '', ownVersion = ''] = await create(MAPS, { metadata: { name } });
      const path = `${MAPS}/${name}?fieldManager=test`;
      await real({ method: 'PATCH', path, type: MERGE, body: { metadata: { labels: { other: 'writer' } } } });
      await cluster.faults.aim('admin', { kind: 'conflict', name });
      const statuses = [
        (await real({ method, path, type, body: bodyOf(name, realVersion) })).status,
        (await own({ method, path, type, body: bodyOf(name, ownVersion) })).status,
      ];
      const { isConditional = false } = cluster.faults.requests('admin').at(-1) ?? {};
      assert.deepEqual([...statuses, isConditional], [expected, expected, expected === 409], `${i}: ${method} ${type}`);
    }
  });

  test('403: a user without permissions', async () => {
    const { discovery: _granted, ...calls } = callsFor('e403');
    // Only the fault can then reject the user on this server.
    const roleRef = { kind: 'ClusterRole', name: 'cluster-admin' };
    const body = { metadata: { name: 'guest' }, roleRef, subjects: [{ kind: 'User', name: 'guest' }] };
    await own({ method: 'POST', path: '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', body });
    await eventually('the permission', async () => (await own({ path: MAPS, as: 'guest' })).status === 200, WAIT);
    await cluster.faults.aim('guest', { kind: 'error', code: 403, realistic: true, times: 'always' });
    for (const call of Object.values(calls))
      assert.deepEqual((await own({ ...call, as: 'guest' })).form, (await real({ ...call, as: 'guest' })).form);
    assert.deepEqual(await compare(403), []);
  });

  test('429: a full priority level', async () => {
    const limited = { nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: { type: 'Reject' } };
    const post = (path: string, body: object) => real({ method: 'POST', path: `/apis/${path}`, body });
    const level = await post(`${FLOW.apiVersion}/prioritylevelconfigurations`, {
      ...FLOW,
      spec: { type: 'Limited', limited },
    });
    const all = ['*'];
    const rule = {
      subjects: ['app', 'admin'].map((name) => ({ kind: 'User', user: { name } })),
      resourceRules: [{ verbs: all, apiGroups: all, resources: all, namespaces: all, clusterScope: true }],
      nonResourceRules: [{ verbs: all, nonResourceURLs: all }],
    };
    await post(`${FLOW.apiVersion}/flowschemas`, {
      ...FLOW,
      spec: { priorityLevelConfiguration: { name: 'app' }, matchingPrecedence: 2, rules: [rule] },
    });
    await post('rbac.authorization.k8s.io/v1/clusterrolebindings', {
      metadata: { name: 'app' },
      roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'User', name: 'app' }],
    });
    const held = { path: `${MAPS}/held`, as: 'app' };
    const { uid } = level.content.metadata as { uid?: string };
    const isLimited = async () => {
      const answer = await real(held);
      return answer.level === uid && answer.status !== 403;
    };
    await eventually('the user has its own level', isLimited, WAIT);
    // A level without seats still runs one request at a time.
    const hold = await cluster.faults.aim('kube', { kind: 'delay', name: '/kube/configmaps/default/held' });
    let isRejected = false;
    const holding = real(held).then(() => {
      isRejected = true;
    });
    await eventually('the level is full', () => hold.fired > 0 || isRejected, WAIT);
    const { log, ...limitedCalls } = callsFor('');
    assert.deepEqual(await compare(429, { as: 'app' }), Object.keys(limitedCalls));
    assert.equal((await real({ path: log?.path ?? '', as: 'app' })).status, 404);
    assert.deepEqual([await compare(429), (await real({ path: MAPS })).status], [[], 200]);
    await hold.heal();
    await holding;
  });

  test('500: an error of the store', async () => {
    await cluster.faults.aim('kube', {
      kind: 'error',
      code: 504,
      name: '/kube/configmaps/default/e500*',
      times: 'always',
    });
    assert.deepEqual(await compare(500), OF_STORE);
  });

  test('503: an aggregated server that is unavailable', async () => {
    assert.deepEqual(await compare(503), ['aggregated']);
  });

  test('504: a store that does not respond', async () => {
    await cluster.faults.aim('kube', { kind: 'delay', name: '/kube/configmaps/default/e504*', times: 'always' });
    assert.deepEqual(await compare(504, { query: '&timeout=1s' }), OF_STORE);
  });

  test('stale reads: a watch cache that lags', async () => {
    const [realOld = '', ownOld = ''] = await create(MAPS, { metadata: { name: 'old' } });
    await real({ path: `${MAPS}/old?resourceVersion=${realOld}` });
    await cluster.faults.aim('kube', { kind: 'delay-watch' });
    await cluster.faults.aim('admin', { kind: 'stale-read', times: 'always' });
    for (const server of [real, own]) await server({ method: 'DELETE', path: `${MAPS}/old` });
    const selected = '?fieldSelector=metadata.name%3Dold';
    const reads = (old: string): readonly string[] =>
      [`/old?resourceVersion=0`, `/old?resourceVersion=${old}`].concat(
        ['0', '0&limit=500', '0&watch=1', old, `${old}&resourceVersionMatch=NotOlderThan`].map(
          (version) => `${selected}&resourceVersion=${version}`,
        ),
      );
    for (const [server, old] of [[real, realOld] as const, [own, ownOld] as const])
      for (const read of reads(old)) {
        const { status, content } = await server({ path: MAPS + read });
        assert.ok(status === 200 && JSON.stringify(content).includes('"name":"old"'), read);
      }
  });

  test('410: a compaction', async () => {
    const path = '/api/v1/namespaces/default/secrets';
    const [realOld, ownOld] = await create(path, { metadata: { name: 'a' } });
    for (const name of ['b', 'c']) await create(path, { metadata: { name } });
    await cluster.faults.aim('admin', { kind: 'expire-watch' });
    const forged = await own({ path: `${path}?watch=1&resourceVersion=${ownOld}` });
    await cluster.faults.inject({ kind: 'compact' });
    assert.deepEqual(forged.form, (await real({ path: `${path}?watch=1&resourceVersion=${realOld}` })).form);
  });
});
