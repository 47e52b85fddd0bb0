import assert from 'node:assert/strict';
import { after, before, type TestContext, test } from 'node:test';
import fc from 'fast-check';
import { utf8Bytes } from '../../base/bytes.ts';
import type { ClientFault, Cluster, FaultHook } from '../../embed/keelson.d.ts';
import { startCluster } from '../../embed/start-cluster.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { describeFault, KUBERNETES_VERBS, parseFault } from '../../fault-injection/catalogue.ts';
import { EMPTY_PUT_REQUEST, EMPTY_WATCH_CREATE_REQUEST } from '../../proto/gen/etcd.ts';
import { ask } from '../embed/ask.ts';
import { eventually } from '../kit/wait.ts';
import { User, WAIT } from './user.ts';

let cluster: Cluster;
before(async () => {
  cluster = await startCluster({ faults: true, nodes: 0, flags: { controllers: '' } });
});
after(() => cluster.stop());

let count = 0;

/** Returns a new user, and an administrator without faults, in a namespace of their own. */
async function scene(t: TestContext) {
  const name = `user-${++count}`;
  await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  const kubeconfig = await cluster.kubeconfigOf({ name, groups: ['system:masters'] });
  const [user, admin] = [new User(kubeconfig, { namespace: name }), new User(cluster.kubeconfig, { namespace: name })];
  t.after(async () => {
    for (const { session } of [user, admin]) session.destroy();
    await cluster.faults.heal();
  });
  const aim = (fault: ClientFault, hook?: FaultHook) => cluster.faults.aim(name, fault, hook);
  const revisionOf = async (object: string) => (await admin.create(object)).body.metadata?.resourceVersion;
  return { name, kubeconfig, user, admin, aim, revisionOf };
}

test('a lost response hides a write that succeeded, and the record shows it', async (t) => {
  const { name, user, admin, aim } = await scene(t);
  const reset = await aim({ kind: 'lose-response', verb: 'create', nth: 2 });
  await aim({ kind: 'lose-response', as: 'timeout', name: 'made-*' });
  const answers = [await user.create('a'), await user.create('a'), await user.create('dry', '?dryRun=All')];
  answers.push(await admin.create('other'), await user.create('b'), await user.create('c'));
  answers.push(await user.send('POST', '', { metadata: { generateName: 'made-' } }));
  assert.deepEqual(
    answers.map(({ status }) => status),
    [201, 409, 201, 201, 0, 201, 504],
  );
  const [, b, , made] = (await admin.send('GET', '')).body.items ?? [];
  const record = cluster.faults.requests(name);
  const { id: _id, atMs, endMs = 0, ...lost } = record[3] ?? assert.fail();
  assert.deepEqual(lost, {
    user: name,
    api: 'kubernetes',
    master: 0,
    verb: 'create',
    isWrite: true,
    group: '',
    resource: 'configmaps',
    subresource: '',
    namespace: name,
    name: 'b',
    code: 201,
    faults: [reset.id],
    revision: Number(b?.metadata.resourceVersion),
  });
  assert.ok(endMs >= atMs);
  assert.deepEqual([record[5]?.name, record[5]?.generateName], [made?.metadata.name, 'made-']);
  assert.deepEqual([reset.fired, cluster.faults.active()], [1, []]);
  const events = cluster.faults.events().filter(({ id }) => id === reset.id);
  assert.deepEqual(
    events.map(({ type, request }) => [type, request]),
    [
      ['injected', undefined],
      ['fired', _id],
    ],
  );
});

test('over HTTP/1.1, a lost response closes the connection', async (t) => {
  const { name, kubeconfig, admin, aim } = await scene(t);
  await admin.create('a');
  await aim({ kind: 'lose-response' });
  await assert.rejects(
    ask(kubeconfig, 'DELETE', `/api/v1/namespaces/${name}/configmaps/a`),
    /socket hang up|ECONNRESET/,
  );
  assert.deepEqual(await admin.names(), []);
});

test('an injected error applies nothing, and hits only the requests that it selects', async (t) => {
  const { user, admin, aim } = await scene(t);
  await aim({ kind: 'error', code: 429, retryAfterSeconds: 7, verb: 'write', times: 2 });
  await aim({ kind: 'error', code: 409 });
  await aim({ kind: 'error', code: 500, resource: 'secrets' });
  await aim({ kind: 'error', code: 500, verb: ['get'], name: 'a' });
  assert.deepEqual(await user.names(), []);
  for (const _ of [1, 2]) {
    const { status, retryAfter } = await user.create('a');
    assert.deepEqual([status, retryAfter, await admin.names()], [429, '7', []]);
  }
  const answers = [await user.create('a'), await user.send('PATCH', '/a', {}), await user.send('PATCH', '/a', {})];
  answers.push(await user.send('GET', '/a'), await user.send('GET', '/a'));
  assert.deepEqual(
    answers.map(({ status }) => status),
    [201, 409, 200, 500, 200],
  );
  assert.deepEqual(
    cluster.faults.active().map(({ text }) => text),
    ['user-3: return 500 to request #1 of secrets'],
  );
});

test('a conflict is a concurrent write, which fails only the writes that depend on a version', async (t) => {
  const { name, user, admin, aim, revisionOf } = await scene(t);
  const watch = await admin.watch(`resourceVersion=${await revisionOf('a')}`);
  await aim({ kind: 'conflict', times: 'always' });
  const current = async () => ({
    name: 'a',
    resourceVersion: (await admin.send('GET', '/a')).body.metadata?.resourceVersion,
  });
  await user.send('PUT', '/a', { metadata: await current() });
  await user.send('PATCH', '/a', { metadata: await current() });
  await user.send('DELETE', '/a', { preconditions: await current() });
  await user.send('PUT', '/a', { metadata: { name: 'a' } });
  await user.send('PATCH', '/a', {});
  await user.send('PATCH', '/absent', {});
  await user.send('DELETE', '/a');
  assert.deepEqual(
    cluster.faults.requests(name).map(({ code, isConditional }) => `${code}${isConditional ? ' conditional' : ''}`),
    ['409 conditional', '409 conditional', '409 conditional', '200', '200', '404', '200'],
  );
  assert.deepEqual(await watch.until('DELETED a'), [...Array(6).fill('MODIFIED a'), 'DELETED a']);
});

test('a realistic error skips the requests that cannot get it', async (t) => {
  const { user, aim } = await scene(t);
  for (const code of [429, 503, 500] as const) await aim({ kind: 'error', code, realistic: true });
  const answers = [await user.send('GET', '/a?resourceVersion=0'), await user.create('a'), await user.create('a')];
  assert.deepEqual(
    answers.map(({ status }) => status),
    [404, 500, 201],
  );
});

test('a hook runs between a write and its response, and heal reports its error', async (t) => {
  const { user, admin, aim } = await scene(t);
  const order: string[] = [];
  await aim({ kind: 'after-write' }, async ({ name }) => {
    order.push(`${name} is in ${await admin.names()}`);
    throw new Error('from the hook');
  });
  order.push(`${(await user.create('a')).status}`);
  assert.deepEqual(order, ['a is in a', '201']);
  await assert.rejects(cluster.faults.heal(), /from the hook/);
});

test('a delayed write is applied after later ones', async (t) => {
  const { user, admin, aim } = await scene(t);
  const delay = await aim({ kind: 'delay', verb: 'create' });
  const late = user.create('a');
  await eventually('the write is held', () => delay.fired || undefined, WAIT);
  assert.equal((await admin.create('a')).status, 201);
  await delay.heal();
  assert.equal((await late).status, 409);
  await aim({ kind: 'delay', ms: 5 });
  assert.equal((await user.create('b')).status, 201);
});

test('held events are delivered in order, or dropped by a cut', async (t) => {
  const { user, admin, aim, revisionOf } = await scene(t);
  const open = await user.watch(`resourceVersion=${await revisionOf('first')}`);
  const hold = await aim({ kind: 'delay-watch', resource: 'configmaps' });
  const fresh = await user.watch('');
  await fresh.until('ADDED first');
  await admin.create('a');
  await admin.send('DELETE', '/a');
  await user.names(); // Anything sent before this response has arrived.
  assert.deepEqual([open.events, fresh.events, hold.fired], [[], ['ADDED first'], 2]);
  await aim({ kind: 'delay-watch', ms: 5 });
  await hold.heal();
  assert.deepEqual(await open.until('DELETED a'), ['ADDED a', 'DELETED a']);
  await aim({ kind: 'delay-watch' });
  await admin.create('b');
  await aim({ kind: 'cut-watch' });
  assert.deepEqual(await open.until('reset'), ['ADDED a', 'DELETED a', 'reset']);
});

test('an expired watch cannot be resumed until the user lists again', async (t) => {
  const { user, admin, aim, revisionOf } = await scene(t);
  const from = `resourceVersion=${await revisionOf('first')}`;
  const open = await user.watch(from);
  const hold = await aim({ kind: 'delay-watch' });
  await admin.create('missed');
  await aim({ kind: 'expire-watch' });
  await hold.heal();
  assert.deepEqual(await open.until('ended'), ['ERROR 410', 'ended']);
  assert.deepEqual(await (await user.watch(from)).until('ended'), ['ERROR 410', 'ended']);
  const { resourceVersion } = (await user.send('GET', '')).body.metadata ?? {};
  const again = await user.watch(`resourceVersion=${resourceVersion}`);
  await admin.create('seen');
  assert.deepEqual([await again.until('ADDED seen'), cluster.faults.active()], [['ADDED seen'], []]);
});

test('reads are stale only where the API allows it', async (t) => {
  const { user, admin, aim, revisionOf } = await scene(t);
  const old = await revisionOf('old');
  await aim({ kind: 'stale-read', times: 'always' });
  await admin.send('DELETE', '/old');
  const now = await revisionOf('new');
  const reads = [
    ['', 'new'],
    ['?resourceVersion=0', 'old'],
    ['?resourceVersion=0&limit=500', 'old'],
    [`?resourceVersion=${old}`, 'old'],
    [`?resourceVersion=${now}`, 'new'],
    [`?resourceVersion=${now}&resourceVersionMatch=Exact`, 'new'],
  ];
  for (const [query, expected] of reads) assert.deepEqual(await user.names(query), [expected], query);
  assert.equal((await user.send('GET', '/old?resourceVersion=0')).status, 200);
  assert.equal((await user.send('GET', '/old')).status, 404);
  const watchList = 'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true';
  const stale = await user.watch(`${watchList}&resourceVersion=0`);
  assert.deepEqual(await stale.until('ADDED new'), ['ADDED old', 'BOOKMARK', 'DELETED old', 'ADDED new']);
  assert.deepEqual(await (await user.watch(watchList)).until('BOOKMARK'), ['ADDED new', 'BOOKMARK']);
  await cluster.faults.inject({ kind: 'compact' });
  assert.deepEqual(await user.names('?resourceVersion=0'), ['new']);
});

test('nothing passes to or from a user that is cut off', async (t) => {
  const { user, admin, aim, revisionOf } = await scene(t);
  const watch = await user.watch(`resourceVersion=${await revisionOf('first')}`);
  const cut = await aim({ kind: 'cut-off' });
  const write = user.create('never');
  await eventually('the write is held', () => cut.fired === 2, WAIT);
  await admin.create('unseen');
  await cut.heal();
  assert.deepEqual([(await write).status, await watch.until('reset')], [0, ['reset']]);
  assert.deepEqual(await user.names(), ['first', 'unseen']);
});

test('faults are aimed at an etcd client through its own endpoints', async (t) => {
  const { name, aim } = await scene(t);
  const endpoints = await cluster.faults.etcdEndpointsOf(name);
  const [kv, other] = [connectKvClient({ endpoints }), connectKvClient({ endpoints: cluster.etcdEndpoints })];
  t.after(() => Promise.all([kv.close(), other.close()]));
  const put = { ...EMPTY_PUT_REQUEST, key: '/k', value: utf8Bytes('v') };
  const watch = kv.watch();
  watch.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: '/k' });
  assert.equal((await watch.next())?.[0]?.created, true);
  await aim({ kind: 'lose-response', as: 'timeout', name: '/k' });
  await assert.rejects(kv.put(put), { code: 'TIMEOUT' });
  const { header } = (await watch.next())?.[0] ?? {};
  const { verb, code, revision } = cluster.faults.requests(name).at(-1) ?? {};
  assert.deepEqual([verb, code, revision], ['put', 200, header?.revision]);
  await aim({ kind: 'delay-watch' });
  await other.put(put);
  await aim({ kind: 'expire-watch' });
  const [{ canceled, compactRevision = 0, events } = {}] = (await watch.next()) ?? [];
  assert.deepEqual([canceled, compactRevision > 0, events], [true, true, []]);
  watch.close();
  await aim({ kind: 'error', code: 429 });
  const gateway = () => fetch(`${endpoints[0]}/v3/kv/range`, { method: 'POST', body: '{"key":"L2s="}' });
  assert.deepEqual([(await gateway()).status, (await gateway()).status], [429, 200]);
});

test('a malformed fault is rejected by the name of its field', () => {
  const cases: readonly (readonly [unknown, RegExp])[] = [
    [null, /must be an object/],
    [{ kind: 'toString' }, /unknown fault "toString"; the kinds are kill, /],
    [{ kind: 'kill', user: 'a' }, /kill: unknown field "user"; it takes target, forMs/],
    [{ kind: 'kill', target: [] }, /target must be leader, /],
    [{ kind: 'cut-off' }, /user is required/],
    [{ kind: 'error', user: 'a', code: 404 }, /code must be one of 403, /],
    [{ kind: 'error', user: 'a', code: 409, realistic: true }, /inject the fault "conflict"/],
    [{ kind: 'delay', user: 'a', nth: 0 }, /nth must be a whole number from 1, not 0/],
    [{ kind: 'delay', user: 'a', verb: 'POST' }, /verb must be one or more of /],
    [{ kind: 'delay', user: 'a', resource: 'pods/status' }, /resource must be a plural name/],
  ];
  for (const [fault, message] of cases) assert.throws(() => parseFault(fault), message);
  const fault = parseFault({ kind: 'lose-response', user: 'op', resource: 'pods', nth: 2, times: 2, ms: undefined });
  assert.equal(describeFault(fault), 'op: lose the response to write #2-3 of pods');
});

const WIDGETS = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Cluster',
    names: { kind: 'Widget', plural: 'widgets', shortNames: ['wd'] },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: { openAPIV3Schema: { type: 'object' } },
      },
    ],
  },
};

/** Sends a request with each verb, as far as the faults let it. */
async function useEveryVerb(user: User, type: object, { hasStatus }: { hasStatus: boolean }): Promise<void> {
  const object = { ...type, metadata: { name: 'a' } };
  await user.send('POST', '', object);
  for (const path of hasStatus ? ['/a', '/a/status'] : ['/a']) {
    const { body } = await user.send('GET', `${path}?resourceVersion=0`);
    await user.send('PUT', path, { ...object, ...(body.metadata?.name && body) });
    await user.send('PATCH', path, {});
  }
  await user.send('GET', '?resourceVersion=0&fieldSelector=metadata.name%3Da');
  const watch = user.session.request({ ':path': `${user.path}?watch=1&fieldSelector=metadata.name%3Da` });
  await new Promise((resolve) => watch.on('response', resolve).on('close', resolve).on('error', resolve));
  watch.close();
  await user.send('DELETE', '/a');
  await user.send('DELETE', '');
}

test('a fault has a warning exactly if no request makes it fire', async (t) => {
  const { name, kubeconfig, user, admin, aim } = await scene(t);
  t.mock.method(process, 'emitWarning', () => undefined);
  const early = await aim({ kind: 'error', code: 403, resource: 'widgets' });
  assert.match(early.warning ?? '', /does not serve the resource "widgets", unless a CRD .* adds it later$/);
  await cluster.apply(WIDGETS);
  const ofWidgets = new User(kubeconfig, { path: '/apis/example.com/v1/widgets' });
  t.after(() => ofWidgets.session.destroy());
  assert.equal((await ofWidgets.send('GET', '')).status, 403);

  const kinds: readonly Exclude<ClientFault, { kind: 'cut-off' }>[] = [
    { kind: 'error', code: 403 },
    { kind: 'error', code: 409 },
    { kind: 'error', code: 503, realistic: true },
    { kind: 'lose-response', as: 'timeout' },
    { kind: 'conflict' },
    { kind: 'stale-read' },
    { kind: 'cut-watch' },
  ];
  const rarely = <T>(...values: T[]) => fc.option(fc.constantFrom(...values), { freq: 2, nil: undefined });
  const selectors = fc.record({
    resource: fc.constantFrom('configmaps', 'configmaps', 'widgets', 'widgets', 'widgets', 'configmap', 'wd'),
    verb: rarely('read', 'write', 'put', ...KUBERNETES_VERBS),
    more: fc.constantFrom(
      {},
      {},
      { group: '' },
      { group: 'example.com' },
      { group: 'v1' },
      { subresource: 'status' },
      { subresource: 'scale' },
      { namespace: name },
      { name: 'a' },
    ),
  });
  let firing = 0;
  for (const [kind, { resource, verb, more }] of fc.sample(fc.tuple(fc.constantFrom(...kinds), selectors), 100)) {
    const fault = await aim({ ...kind, resource, ...more, ...(kind.kind !== 'cut-watch' && verb && { verb }) });
    if (resource.startsWith('c')) await useEveryVerb(user, {}, { hasStatus: false });
    else await useEveryVerb(ofWidgets, { apiVersion: 'example.com/v1', kind: 'Widget' }, { hasStatus: true });
    assert.equal(fault.fired > 0, fault.warning === undefined, `${JSON.stringify(fault.fault)}: ${fault.warning}`);
    firing += Math.sign(fault.fired);
    await fault.heal();
    await Promise.all([admin.send('DELETE', '/a'), ofWidgets.send('DELETE', '/a')]);
  }
  assert.ok(firing > 5, `only ${firing} faults fired`);
});

test('no fault for a resource and verb that discovery lists has a warning', async (t) => {
  const { aim } = await scene(t);
  const get = async (path: string) => (await ask(cluster.kubeconfig, 'GET', path)).body;
  const groups = (await get('/apis'))['groups'] as readonly { versions: readonly { groupVersion: string }[] }[];
  for (const { groupVersion } of [{ groupVersion: 'v1' }, ...groups.flatMap(({ versions }) => versions)]) {
    const group = groupVersion.replace(/\/?[^/]*$/, '');
    const { resources } = await get(`/${group === '' ? 'api' : 'apis'}/${groupVersion}`);
    for (const { name, verbs } of resources as readonly { name: string; verbs: readonly string[] }[])
      for (const verb of verbs) {
        const [resource = '', subresource = ''] = name.split('/');
        const fault = await aim({ kind: 'delay', group, resource, subresource, verb });
        assert.equal(fault.warning, undefined);
        await fault.heal();
      }
  }
});

test('the warning of a fault names the field that keeps it from firing', async (t) => {
  const { aim } = await scene(t);
  const emitted = t.mock.method(process, 'emitWarning', () => undefined);
  for (const [fault, reason] of [
    [
      { kind: 'conflict', resource: 'cm' },
      'the cluster does not serve the resource "cm"; use the plural, "configmaps"',
    ],
    [{ kind: 'conflict', resource: 'tokenreviews' }, 'this kind of fault hits no request to tokenreviews'],
    [{ kind: 'conflict', resource: 'deployments', group: 'apps/v1' }, 'the group must be "apps"'],
    [{ kind: 'conflict', resource: 'jobs', subresource: 'state' }, 'the subresource must be one of "", "status"'],
    [{ kind: 'conflict', resource: 'secrets', verb: 'create' }, 'the verb must be one of "delete", "patch", "update"'],
    [{ kind: 'delay', resource: 'nodes', namespace: 'default' }, 'these requests have no namespace'],
    [{ kind: 'delay', resource: 'secrets', verb: 'create', name: 'a' }, 'these requests have no name when they arrive'],
  ] as const) {
    const { text, warning } = await aim(fault);
    assert.equal(warning, `the fault "${text}" cannot fire: ${reason}`);
    assert.deepEqual(emitted.mock.calls.at(-1)?.arguments, [warning, 'KeelsonFaultWarning']);
  }
});
