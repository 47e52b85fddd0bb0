import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:https';
import { createInterface } from 'node:readline';
import { after, before, describe, it } from 'node:test';
import { featuresOf } from '../../../apiserver/scheme/features.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { type Answer, startWholeServer, type WholeServer } from '../kit/server.ts';

type Body = Answer['body'];
const HOME = '/api/v1/namespaces/default';
const PODS = `${HOME}/pods`;
const SETS = '/apis/apps/v1/namespaces/default/statefulsets';
const DEVICES = '/apis/resource.k8s.io/v1';
const MERGE = { 'content-type': 'application/merge-patch+json' };
const metadata = { name: 'a' };
const containers = [{ name: 'c', image: 'x' }];
const labels = { app: 'a' };

type Write = readonly [path: string, spec: object];
const pod = (spec: object): Write => [PODS, { containers, ...spec }];
const container = (more: object, spec = {}): Write => pod({ containers: [{ ...containers[0], ...more }], ...spec });
const volume = (source: object): Write => pod({ volumes: [{ name: 'v', ...source }] });
const probe = (livenessProbe: object): Write => container({ livenessProbe });
const signal = (os?: string): Write => container({ lifecycle: { stopSignal: 'SIGQUIT' } }, { os: os && { name: os } });
const set = (updateStrategy: object): Write => [
  SETS,
  { updateStrategy, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
];
const slice = (spec: object): Write => [
  `${DEVICES}/resourceslices`,
  { driver: 'a.io', pool: { name: 'p', resourceSliceCount: 1 }, allNodes: true, ...spec },
];
const device = (more: object): Write => slice({ devices: [{ name: 'd', ...more }] });
const policy = (requestPolicy: object): Write =>
  device({ allowMultipleAllocations: true, capacity: { c: { value: '1', requestPolicy } } });
const counter = (c: object): Write => device({ consumesCounters: [{ counterSet: 's', counters: { c } }] });
const rule = (deviceSelector: object): Write => [
  `${DEVICES}/devicetaintrules`,
  { deviceSelector, taint: { key: 'k', effect: 'None' } },
];
const claim = (requests: object): Write => [
  `${DEVICES}/namespaces/default/resourceclaims`,
  { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'c', capacity: { requests } } }] } },
];
const node = (...owners: string[]): Write => [
  '/api/v1/nodes',
  { podPreemptionPolicy: { disableResizePreemption: owners } },
];

/** Each write, and a text that is in the stored spec or in the error with 1.38, but not with 1.37. */
const CHANGES: readonly (readonly [what: string, Write, code: number, text: string])[] = [
  ['a stop signal', signal('linux'), 201, 'SIGQUIT'],
  ['a stop signal without an OS', signal(), 422, 'empty `spec.os.name`'],
  ['a stop signal that Windows lacks', signal('windows'), 422, '"SIGKILL", "SIGTERM"'],
  ['an h2c probe', probe({ httpGet: { port: 1, protocol: 'HTTP2' } }), 201, 'HTTP2'],
  ['an h2c probe with TLS', probe({ httpGet: { port: 1, protocol: 'HTTP2', scheme: 'HTTPS' } }), 422, '(H2C)'],
  ['an h2c probe with a host', probe({ httpGet: { port: 1, protocol: 'HTTP2', host: 'a' } }), 422, 'must be empty'],
  ['a gRPC probe with TLS', probe({ grpc: { port: 1, mode: 'TLS' } }), 201, 'TLS'],
  ['an unknown gRPC mode', probe({ grpc: { port: 1, mode: 'x' } }), 422, 'grpc.mode: Unsupported'],
  ['an owner of files', volume({ secret: { secretName: 'a', defaultUser: 7 } }), 201, '"defaultUser":7'],
  ['a negative owner', volume({ downwardAPI: { defaultUser: -1 } }), 422, 'defaultUser: Invalid'],
  ['the mode of a directory', volume({ emptyDir: { mode: 0o1777 } }), 201, '"mode":1023'],
  ['too large a mode', volume({ emptyDir: { mode: 0o2000 } }), 422, 'between 0 and 01777'],
  ['an isolated Pod', pod({ podNetwork: 'Isolated' }), 422, 'spec.podNetwork: Forbidden'],
  [
    'a limit of zero',
    container({ resources: { limits: { cpu: '0' } } }, { resources: { requests: { cpu: '1' } } }),
    201,
    '"resources":{"requests":{"cpu":"1"}}',
  ],
  ['Recreate', set({ type: 'Recreate' }), 201, '{"type":"Recreate"}'],
  ['Recreate with a partition', set({ type: 'Recreate', rollingUpdate: {} }), 422, 'only allowed for'],
  ['a list attribute', device({ attributes: { a: { ints: [1, 2] } } }), 201, '"ints":[1,2]'],
  ['a name with two slashes', device({ attributes: { 'a/b/c': { int: 1 } } }), 422, 'more than one slash'],
  ['too large a version', device({ attributes: { a: { version: `1.${2n ** 63n}.0` } } }), 422, 'must not exceed'],
  ['skipped operations', slice({ skipNodeOperations: ['*'] }), 201, '["*"]'],
  ['skipped preparation', slice({ skipNodeOperations: ['NodePrepareResources'] }), 422, 'is also skipped'],
  ['fractional amounts', policy({ default: '0.1', validValues: ['0.1', '0.2'] }), 201, '["100m","200m"]'],
  ['too fine a range', policy({ default: '1u', validRange: { min: '1u' } }), 422, 'as a milli value'],
  ['a counter without an amount', counter({}), 422, 'must specify one of'],
  ['a negative counter', counter({ value: '-1' }), 422, 'counters[c].value: Invalid'],
  ['a negative request', claim({ c: '-1' }), 422, 'requests[c]: Invalid'],
  ['a rule for all devices', rule({ all: true }), 201, '"all":true'],
  ['a rule for all and some', rule({ all: true, pool: 'p' }), 422, 'pool: Forbidden'],
  ['a rule with all: false', rule({ all: false }), 422, 'must not be equal to false'],
  ['a preemption policy', node('a.io/b'), 201, 'a.io/b'],
  ['a repeated owner of that policy', node('a', 'a'), 422, '[1]: Duplicate'],
];

describe('Kubernetes 1.38', () => {
  let older: WholeServer;
  let newer: WholeServer;
  before(async () => {
    const kv = new MemoryKv();
    older = await startWholeServer({ kv, tuning: { features: featuresOf('1.37') } });
    newer = await startWholeServer({ kv, tuning: { features: featuresOf('1.38', { EmptyDirVolumeMode: true }) } });
    await newer.send('POST', `${HOME}/serviceaccounts`, { metadata: { name: 'default' } });
  });
  after(() => Promise.all([older.close(), newer.close()]));

  async function create(name: string, [path, spec]: Write, server = newer): Promise<Body> {
    const { code, body } = await server.send('POST', path, { metadata: { name }, spec });
    assert.equal(code, 201, body.message);
    return body;
  }

  for (const [what, [path, spec], code, text] of CHANGES)
    it(`responds to ${what} with ${code}`, async () => {
      const send = (server: WholeServer) => server.send('POST', `${path}?dryRun=All`, { metadata, spec });
      const shown = ({ body }: Answer): string => body.message ?? JSON.stringify(body.spec);
      const response = await send(newer);
      assert.equal(response.code, code, shown(response));
      assert.ok(shown(response).includes(text), shown(response));
      assert.ok(!shown(await send(older)).includes(text));
    });

  it('updates an object that only the other release accepts', async () => {
    for (const [write, creator, updater] of [
      [counter({ value: '-1' }), older, newer],
      [set({ type: 'Recreate' }), newer, older],
    ] as const) {
      await create('kept', write, creator);
      assert.equal((await updater.send('PATCH', `${write[0]}/kept`, { metadata: { labels } }, MERGE)).code, 200);
    }
  });

  it('drops alpha fields, and decides a review without conditions', async () => {
    assert.doesNotMatch(
      JSON.stringify((await create('alpha', container({ hostCgroupNamespace: true }))).spec),
      /Cgroup/,
    );
    const spec = {
      nonResourceAttributes: { path: '/', verb: 'get' },
      authorizationOptions: { handledDecisionTypes: ['Allow'] },
    };
    const { body } = await newer.send('POST', '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', { spec });
    assert.deepEqual([body.status.allowed, body.status.conditionalDecision], [true, undefined]);
  });

  it('publishes the types that it has renamed', async () => {
    for (const [group, before, now] of [
      ['batch', 'v1alpha3.TopologyConstraint', 'v1.WorkloadTopologyConstraint'],
      ['resource.k8s.io', 'v1.Counter', 'v1.CounterRequirement'],
      ['authorization.k8s.io', 'v1.SubjectAccessReview', 'v1.NamedConditionsAwareDecision'],
    ] as const) {
      const has = async (server: WholeServer, name: string): Promise<boolean> => {
        const { body } = await server.send('GET', `/openapi/v3/apis/${group}/v1`);
        return Object.keys(body.components.schemas).some((one) => one.endsWith(name));
      };
      assert.deepEqual([await has(older, before), await has(older, now), await has(newer, now)], [true, false, true]);
    }
  });

  it('returns the version of a binding, an eviction and a deletion', async () => {
    const stored = async (): Promise<string> => (await newer.send('GET', `${PODS}/a`)).body.metadata.resourceVersion;
    await create('a', pod({}));
    const bound = await newer.send('POST', `${PODS}/a/binding`, { metadata, target: { name: 'n' } });
    assert.equal(bound.body.metadata.resourceVersion, await stored());
    const evicted = await newer.send('POST', `${PODS}/a/eviction`, {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata,
    });
    assert.equal(evicted.body.metadata.resourceVersion, await stored());
    for (const server of [older, newer]) {
      const created = await server.send('POST', `${HOME}/configmaps`, { metadata });
      const { resourceVersion } = (await server.send('DELETE', `${HOME}/configmaps/a`)).body.metadata;
      if (server === older) assert.equal(resourceVersion, undefined);
      else assert.ok(Number(resourceVersion) > Number(created.body.metadata.resourceVersion));
    }
  });

  it('responds to an unknown path with a Status', async () => {
    for (const path of ['/nothing', '/apis/nothing.io/v1', '/apis/nothing.io/v1/things']) {
      const { code, body } = await newer.send('GET', path);
      assert.deepEqual([code, body.reason, body.message], [404, 'NotFound', '404 page not found']);
    }
  });

  it('resizes a volume in memory, on a node that can', async () => {
    const volumes = (sizeLimit: string, medium = 'Memory') => [{ name: 'v', emptyDir: { medium, sizeLimit } }];
    const start = (name: string, spec: object) => create(name, pod({ automountServiceAccountToken: false, ...spec }));
    const resize = async (name: string, next: object, server = newer): Promise<Body> =>
      (await server.send('PATCH', `${PODS}/${name}/resize`, { spec: { volumes: next } }, MERGE)).body;
    await start('memory', { volumes: volumes('1Mi') });
    assert.deepEqual((await resize('memory', volumes('2Mi'), older)).spec.volumes, volumes('1Mi'));
    assert.deepEqual((await resize('memory', volumes('2Mi'))).spec.volumes, volumes('2Mi'));
    assert.match((await resize('memory', [{ name: 'v', hostPath: { path: '/' } }])).message, /only sizeLimit/);
    await start('disk', { volumes: volumes('1Mi', '') });
    assert.match((await resize('disk', volumes('2Mi', ''))).message, /only mutable for memory-backed/);
    await create('old', node());
    await start('bound', { volumes: volumes('1Mi'), nodeName: 'old' });
    assert.match((await resize('bound', volumes('2Mi'))).message, /MemoryBackedVolumes which are not available/);
  });

  describe('shards', () => {
    const range = (start: string, end: string, field = 'uid'): string =>
      `shardRange(object.metadata.${field}, '0x${start.padEnd(16, '0')}', '0x${end.padEnd(16, '0')}')`;
    const END = '1'.padEnd(17, '0');
    const pathOf = (selector: string, more = ''): string =>
      `/api/v1/secrets?shardSelector=${encodeURIComponent(selector)}${more}`;
    const namesOf = ({ items }: Body): string[] => items.map((item: Body) => item.metadata.name);
    const list = async (selector: string, server = newer) => namesOf((await server.send('GET', pathOf(selector))).body);
    const NAMES = Array.from({ length: 40 }, (_, i) => `s${i + 10}`);
    before(async () => {
      await newer.send('POST', '/api/v1/namespaces', { metadata });
      for (const name of NAMES) await newer.send('POST', '/api/v1/namespaces/a/secrets', { metadata: { name } });
    });

    it('puts each object in exactly one shard', async () => {
      const middle = await list(`${range('6', 'c')} || ${range('4', '8')} || ${range('7', '9')}`);
      const outer = await list(`${range('0', '4')} || ${range('c', END)}`);
      assert.ok(middle.length > 0 && outer.length > 0);
      assert.deepEqual([...middle, ...outer].sort(), NAMES);
      assert.deepEqual(await list(range('0', '4'), older), NAMES);
    });

    it('hashes with FNV-1a, and excludes the end of a range', async () => {
      assert.deepEqual(await list(range('af63dc4c8601ec8c', 'af63dc4c8601ec8d', 'namespace')), NAMES);
      assert.deepEqual(await list(range('0', 'af63dc4c8601ec8c', 'namespace')), []);
    });

    it('names the shard in each page', async () => {
      const selector = range('0', '8');
      const names: string[] = [];
      for (let token: string | undefined = ''; token !== undefined; ) {
        const { body }: Answer = await newer.send('GET', pathOf(` (${selector})`, `&limit=7&continue=${token}`));
        assert.deepEqual([body.metadata.shardInfo, body.metadata.remainingItemCount], [{ selector }, undefined]);
        names.push(...namesOf(body));
        token = body.metadata.continue;
      }
      assert.deepEqual(names, await list(selector));
    });

    it('sends each watcher only the objects and changes of its shard', { timeout: 60_000 }, async (t) => {
      const watchers = [];
      for (const selector of [range('0', '8'), range('8', END)]) {
        const request = get(newer.url + pathOf(selector, '&watch=1'), newer.tls);
        t.after(() => request.destroy());
        const [response] = await once(request, 'response');
        const lines = createInterface(response)
          .on('error', () => undefined)
          [Symbol.asyncIterator]();
        watchers.push({ lines, names: await list(selector) });
      }
      for (const name of NAMES) await newer.send('DELETE', `/api/v1/namespaces/a/secrets/${name}`);
      for (const { lines, names } of watchers)
        for (const name of [...names, ...names])
          assert.equal(JSON.parse((await lines.next()).value).object.metadata.name, name);
    });

    it('rejects an invalid selector', async () => {
      for (const selector of [
        ' ',
        '(',
        'true',
        'shardRange()',
        range('8', '8'),
        range('0', 'F'),
        range('0', '8', 'name'),
        `${range('0', '8')} || ${range('0', '8', 'namespace')}`,
      ])
        assert.match((await newer.send('GET', pathOf(selector))).body.message, /^invalid shard selector: /);
    });
  });
});
