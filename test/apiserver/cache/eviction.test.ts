import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { secrets } from '../../../apiserver/api/core/secret.ts';
import { Entry } from '../../../apiserver/cache/entry.ts';
import { CACHE_LIMITS } from '../../../apiserver/cache/limits.ts';
import { summarize } from '../../../apiserver/cache/summarize.ts';
import type { ResourceCache } from '../../../apiserver/cache/types.ts';
import { wholeObject } from '../../../apiserver/cache/whole-objects.ts';
import { PROTOBUF } from '../../../apiserver/handlers/protobuf.ts';
import { CachePool } from '../../../apiserver/registry/cache-pool.ts';
import { STORE_LIMITS } from '../../../apiserver/store/limits.ts';
import { pagesUnder } from '../../../apiserver/store/pages.ts';
import { encodeServed } from '../../../apiserver/store/served-bytes.ts';
import { Prng } from '../../../base/prng.ts';
import { untilAborted } from '../../../io/timers.ts';
import { makeRegistry, startApi, type TestApi, type TestWatch, widgets } from '../kit/api.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const SEED = Number(process.env['KEELSON_SEED'] ?? 1);
const TIMEOUT = { timeout: 120_000 };
const MAPS = '/api/v1/namespaces/default/configmaps';
const BUDGET_BYTES = 3_000;
const METADATA = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';
const byName = (name: string): string => `fieldSelector=metadata.name%3D${name}`;

/** Returns a server that evicts nothing, and a function that starts one with a tiny budget on the same store. */
async function setUp(t: TestContext) {
  const kv = new MemoryKv();
  const whole = await startApi(kv);
  t.after(() => whole.close());
  await whole.call('POST', '/api/v1/namespaces', { metadata: { name: 'default' } });
  const startSmall = async (limitBytes?: number, maxObjectsBytes = Number.POSITIVE_INFINITY): Promise<TestApi> => {
    const eviction = { ...CACHE_LIMITS, maxValuesBytes: BUDGET_BYTES, minEvictedBytes: 0, maxObjectsBytes };
    const small = await startApi(kv, { cacheLimits: { eviction, limitBytes } });
    t.after(() => small.close());
    return small;
  };
  const put = async (name: string, value: string): Promise<void> => {
    const object = { metadata: { name }, data: { value } };
    if ((await whole.call('POST', MAPS, object)).status === 409) await whole.call('PUT', `${MAPS}/${name}`, object);
  };
  return { kv, whole, startSmall, put };
}

const wholeBytesOf = (cache: ResourceCache): number =>
  cache.list().reduce((sum, { isSummary, sizeBytes }) => sum + (isSummary ? 0 : sizeBytes), 0);

async function eventsUpTo(watch: TestWatch, revision: number): Promise<readonly unknown[]> {
  const events = [await watch.next()];
  while (Number(events.at(-1)?.object.metadata.resourceVersion) < revision) events.push(await watch.next());
  watch.close();
  return events;
}

const SUBJECTS = [
  {
    definition: configMaps,
    path: MAPS,
    accepts: ['application/json', PROTOBUF, METADATA, 'application/yaml'],
    selectors: [],
    contents: (color: string) => ({ data: { color } }),
  },
  {
    definition: widgets[0] ?? assert.fail(),
    path: '/apis/test.io/v1beta1/namespaces/default/widgets',
    accepts: ['application/json', METADATA],
    selectors: ['fieldSelector=spec.color%3Dred', 'fieldSelector=spec.color!%3Dblue'],
    contents: (color: string) => ({ apiVersion: 'test.io/v1beta1', kind: 'Widget', spec: { color } }),
  },
];

for (const { definition, path, accepts, selectors, contents } of SUBJECTS)
  for (const detail of ['events', 'keys', 'summaries'] as const)
    test(
      `a cache of the ${detail} of ${definition.plural} serves the same bytes as a whole one`,
      TIMEOUT,
      async (t) => {
        const { kv, whole, startSmall } = await setUp(t);
        const prng = new Prng(SEED);
        const pick = <T>(items: readonly T[]): T => items[prng.between(0, items.length - 1)] as T;
        const names = detail === 'keys' ? ['a', 'b', 'c'] : ['a', 'b', 'c', 'd', 'e', 'f'];
        const queries = [byName('a'), ...(detail === 'keys' ? [] : ['', 'labelSelector=color%3Dred', ...selectors])];
        const write = async (name: string, color: string): Promise<void> => {
          const annotations = { padding: `"é${kv.revision}`.padEnd(prng.between(0, 2_000), '.') };
          const object = { ...contents(color), metadata: { name, labels: { color }, annotations } };
          if ((await whole.call('POST', path, object)).status === 201) return;
          const patched = await whole.call('PATCH', `${path}/${name}`, object, {
            'content-type': 'application/merge-patch+json',
          });
          assert.equal(patched.status, 200);
        };
        const first = kv.revision;
        for (const name of names) await write(name, 'red');
        const small = await startSmall(undefined, detail === 'events' ? 0 : undefined);
        const compare = async (url: string, accept = 'application/json'): Promise<void> => {
          const expected = await whole.call('GET', url, undefined, { accept });
          assert.equal((await small.call('GET', url, undefined, { accept })).text, expected.text, `${url} ${accept}`);
        };
        const watches: { readonly query: string; readonly expected: TestWatch; readonly actual: TestWatch }[] = [];
        const open = async (query: string): Promise<void> => {
          const url = `${path}?watch=1&${pick(queries)}&${query}`;
          watches.push({ query: url, expected: await whole.watch(url), actual: await small.watch(url) });
        };
        const earlier = (): string => `resourceVersion=${prng.between(first, kv.revision)}`;
        const steps = [
          () => write(pick(names), pick(['red', 'blue'])),
          () => Promise.all(names.map((name) => write(name, pick(['red', 'blue'])))),
          () => whole.call('DELETE', `${path}/${pick(names)}`),
          // As from etcd, a full page from the store has a continue token also if no further object matches.
          () =>
            compare(`${path}?${detail === 'events' ? '' : pick(queries)}&limit=${prng.between(0, 3)}`, pick(accepts)),
          () => compare(`${path}?${pick(queries)}&resourceVersion=${kv.revision}`, pick(accepts)),
          () => compare(`${path}?${pick(queries)}&${earlier()}&resourceVersionMatch=Exact`, pick(accepts)),
          () => compare(`${path}/${pick(names)}?resourceVersion=${kv.revision}`),
          () => open(earlier()),
          () => open(`resourceVersion=${kv.revision}&sendInitialEvents=true&resourceVersionMatch=NotOlderThan`),
        ];
        const cache = small.registry.cache(definition, detail);
        for (let i = 0; i < 80; i++) {
          await pick<() => Promise<unknown>>(steps)();
          assert.ok(wholeBytesOf(cache) <= BUDGET_BYTES);
        }
        await write('a', 'red');
        for (const { query, expected, actual } of watches)
          assert.deepEqual(await eventsUpTo(actual, kv.revision), await eventsUpTo(expected, kv.revision), query);
        assert.equal(
          await small.registry.reads.cacheFor(definition, 'keys'),
          cache,
          'no request needed a larger cache',
        );
      },
    );

test('a cache that outgrows its budget is closed, and its clients continue from the store', TIMEOUT, async (t) => {
  const { kv, whole, startSmall, put } = await setUp(t);
  await put('first', 'small');
  const small = await startSmall(undefined, 4 * CACHE_LIMITS.objectBytes.summaries);
  const cache = await small.registry.reads.cacheFor(configMaps, 'summaries');
  await cache.ready();
  const { revision } = kv;
  assert.deepEqual([cache.detail, cache.size], ['summaries', 1]);
  for (let i = 0; i < 20; i++) await put(`map-${i}`, 'small');
  await untilAborted(cache.closed);
  const url = `${MAPS}?watch=1&resourceVersion=${revision}`;
  const [expected, actual] = [await whole.watch(url), await small.watch(url)];
  await put('first', 'changed');
  assert.deepEqual(await eventsUpTo(actual, kv.revision), await eventsUpTo(expected, kv.revision));
  assert.equal((await small.call('GET', MAPS)).text, (await whole.call('GET', MAPS)).text);
  assert.equal((await small.registry.reads.cacheFor(configMaps, 'summaries')).detail, 'events');
  assert.equal(
    (await small.registry.reads.cacheFor(secrets, 'summaries')).detail,
    'summaries',
    'a small resource fits',
  );
  const required = small.registry.cache(configMaps, 'summaries');
  await required.ready();
  assert.equal(required.size, 21, "the server's own code gets its cache");
});

test('a resource of many batches is listed, watched and deleted without being kept', TIMEOUT, async (t) => {
  const { kv, whole, startSmall, put } = await setUp(t);
  for (let i = 0; i < 18; i++) await put(`map-${i}`, String(i).padEnd(i % 3 === 0 ? 9 : 400_000, '.'));
  const small = await startSmall();
  // The first query is served from the store, because no cache exists yet.
  for (const query of [`resourceVersion=${kv.revision}&resourceVersionMatch=Exact`, ''])
    for (const accept of ['application/json', PROTOBUF]) {
      const headers = { accept, 'accept-encoding': 'identity' };
      const { text } = await small.call('GET', `${MAPS}?${query}`, undefined, headers);
      assert.ok(text === (await whole.call('GET', MAPS, undefined, headers)).text, `${query} ${accept}`);
    }
  const { items } = (await whole.call('GET', MAPS)).json;
  const watch = await small.watch(`${MAPS}?watch=1`);
  for (const { data } of items) assert.deepEqual((await watch.next()).object.data, data);
  watch.close();
  assert.ok(wholeBytesOf(small.registry.cache(configMaps, 'summaries')) <= BUDGET_BYTES);
  assert.deepEqual((await small.call('DELETE', MAPS)).json.items, items);
});

test(
  'kubelets that return read an object twice in all, and need no history while it is unchanged',
  TIMEOUT,
  async (t) => {
    const { kv, startSmall, put } = await setUp(t);
    await put('watched', 'first');
    const { revision } = kv;
    await put('other', 'unread');
    const small = await startSmall();
    const cache = small.registry.cache(configMaps, 'keys');
    await cache.waitFresh();
    const { ranges } = kv;
    const watched = t.mock.method(kv, 'watch');
    for (let i = 0; i < 20; i++) await small.call('GET', `${MAPS}?${byName('watched')}&resourceVersion=0`);
    const watches = [];
    for (let i = 0; i < 20; i++)
      watches.push(await small.watch(`${MAPS}?${byName('watched')}&watch=1&resourceVersion=${revision}`));
    // The third read confirms their revision.
    assert.deepEqual([kv.ranges - ranges, watched.mock.callCount()], [3, 0]);
    await put('other', 'still unread');
    await put('watched', 'second');
    for (const watch of watches) assert.equal((await watch.next()).object.data.value, 'second');
    assert.deepEqual(
      cache.list().map(({ isSummary }) => isSummary),
      [true, false],
    );
  },
);

test(
  "a watch by name resumes although its resource's history exceeds the memory, unless it is compacted",
  TIMEOUT,
  async (t) => {
    const { kv, startSmall, put } = await setUp(t);
    await put('unchanged', 'first');
    await put('watched', 'first');
    const resumed = `${MAPS}?watch=1&resourceVersion=${kv.revision}`;
    await put('watched', 'second');
    await put('other', '.'.repeat(200_000));
    const small = await startSmall(2 ** 20);
    const next = async (query: string) => (await (await small.watch(`${resumed}&${query}`)).next()).object;
    assert.equal((await next(byName('watched'))).data.value, 'second');
    assert.equal((await next('')).code, 410);
    await kv.compact({ revision: kv.revision });
    assert.equal((await next(byName('unchanged'))).code, 410);
  },
);

test('a summary is loaded in its own state or not at all', TIMEOUT, async (t) => {
  const { kv, startSmall, put } = await setUp(t);
  const value = '.'.repeat(BUDGET_BYTES);
  await put('a', value);
  const cache = (await startSmall()).registry.cache(configMaps, 'summaries');
  await cache.ready();
  const summary = cache.get('default', 'a') ?? assert.fail();
  await put('b', 'later');
  await kv.compact({ revision: kv.revision });
  kv.eventDelayMs = 50;
  await put('a', 'changed');
  assert.deepEqual((await wholeObject(summary)).object()['data'], { value });
  await kv.compact({ revision: kv.revision });
  await assert.rejects(wholeObject(summary), { code: 410 });
});

test('a reader of whole objects pins a cache, or gets another if it has evicted some', TIMEOUT, async (t) => {
  const { startSmall, put } = await setUp(t);
  const { registry: early } = await startSmall();
  const { registry: late } = await startSmall();
  assert.equal(early.cache(configMaps, 'summaries'), early.cache(configMaps));
  await put('a', '.'.repeat(BUDGET_BYTES));
  await late.cache(configMaps, 'summaries').ready();
  for (const registry of [early, late]) {
    await registry.cache(configMaps).waitFresh();
    assert.equal(registry.cache(configMaps).get('default', 'a')?.isSummary, false);
  }
});

test('a cache is dropped when it has had neither watchers nor readers', async (t) => {
  const clock = new ManualClock(0);
  const pool = new CachePool({ ...makeRegistry(new MemoryKv()), clock, random: new Prng(1), onError: () => undefined });
  t.after(() => pool.close());
  const watched = pool.get(configMaps, 'keys');
  const caches = [watched, pool.get(secrets, 'summaries'), pool.get(widgets[0] ?? assert.fail())];
  const unsubscribe = watched.subscribe(() => undefined);
  await clock.advance(2 * CACHE_LIMITS.idleCacheMs);
  assert.deepEqual(
    caches.map(({ closed }) => closed.aborted),
    [false, true, false],
  );
  unsubscribe();
  await clock.advance(2 * CACHE_LIMITS.idleCacheMs);
  assert.ok(watched.closed.aborted);
});

test("a Secret's summary has no values", () => {
  const metadata = { resourceVersion: '1', name: 'a', namespace: 'b', labels: { c: 'd' } };
  const annotations = { 'kubernetes.io/service-account.name': 'é"' };
  const kept = { kind: 'Secret', apiVersion: 'v1', type: 'Opaque' };
  const all = { ...metadata, annotations: { applied: 'secret', ...annotations }, managedFields: [{}] };
  const entry = new Entry(metadata, 1, encodeServed({ ...kept, metadata: all, data: { one: 'YQ==', two: 'Yg==' } }));
  const summary = JSON.parse(summarize(entry, secrets.summary ?? {}).toString());
  assert.deepEqual(summary, { ...kept, metadata: { ...metadata, annotations }, data: { one: '', two: '' } });
});

test('pages of large values stay within their size', async () => {
  const kv = new MemoryKv();
  const value = Buffer.alloc(STORE_LIMITS.pageBytes / 40 - 100);
  for (let i = 0; i < 120; i++) await kv.put({ key: `/a/${i}`, value, lease: 0n });
  const counts = [];
  for await (const { values } of pagesUnder(kv, '/a/')) counts.push(values.length);
  assert.deepEqual(counts, [32, 40, 40, 8]);
});
