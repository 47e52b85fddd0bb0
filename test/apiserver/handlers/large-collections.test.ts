import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { configMap, configMaps } from '../../../apiserver/api/core/config-map.ts';
import { KINDS } from '../../../apiserver/api/kinds.ts';
import { labelAttribute, textAttribute } from '../../../apiserver/cache/attributes.ts';
import { Entry } from '../../../apiserver/cache/entry.ts';
import { decodeEnvelope } from '../../../apiserver/scheme/envelope.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { listMeta } from '../../../apiserver/scheme/meta-v1.ts';
import { kind, list, message } from '../../../apiserver/scheme/shapes.ts';
import { startApi, type TestApi } from '../kit/api.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { seededRandom } from '../kit/seeded-random.ts';

const COUNT = 1_500;
const WIDGETS = '/apis/test.io/v1/widgets';

interface Widget {
  readonly metadata: { readonly namespace: string; readonly name: string; readonly labels?: Record<string, string> };
  readonly spec: { readonly color: string };
}

const pathOf = ({ metadata }: Widget): string => `${metadata.namespace}/${metadata.name}`;
const summary = (widget: Widget): string =>
  `${pathOf(widget)} ${widget.spec.color} ${widget.metadata.labels?.['team']}`;

/** Queries, and the objects that each selects. */
const SELECTIONS: readonly (readonly [string, (widget: Widget) => boolean])[] = [
  [`${WIDGETS}?`, () => true],
  [`${WIDGETS}?fieldSelector=spec.color=red`, ({ spec }) => spec.color === 'red'],
  [`${WIDGETS}?fieldSelector=spec.color!=red`, ({ spec }) => spec.color !== 'red'],
  [`${WIDGETS}?fieldSelector=metadata.name=w7`, ({ metadata }) => metadata.name === 'w7'],
  [`${WIDGETS}?labelSelector=team=a`, ({ metadata }) => metadata.labels?.['team'] === 'a'],
  [`${WIDGETS}?labelSelector=team=`, ({ metadata }) => metadata.labels?.['team'] === ''],
  [`${WIDGETS}?labelSelector=!team`, ({ metadata }) => metadata.labels?.['team'] === undefined],
  [
    '/apis/test.io/v1/namespaces/one/widgets?labelSelector=team=b&fieldSelector=spec.color=blue',
    ({ metadata, spec }) => metadata.namespace === 'one' && metadata.labels?.['team'] === 'b' && spec.color === 'blue',
  ],
  ['/apis/test.io/v1/namespaces/one/widgets?', ({ metadata }) => metadata.namespace === 'one'],
];

describe('a collection that is large enough for indexes', { timeout: 120_000 }, () => {
  const kv = new MemoryKv();
  const random = seededRandom(44);
  const model = new Map<string, Widget>();
  let api: TestApi;

  const pick = <T>(...choices: T[]): T => choices[Math.floor(random.unit() * choices.length)] as T;
  /** Creates, changes and deletes random objects in the store. */
  function churn(count: number): void {
    for (let i = 0; i < count; i++) {
      const labels = pick<Record<string, string>>({}, { team: '' }, { team: 'a' }, { team: 'b' });
      const name = `w${pick(7, Math.floor((random.unit() * COUNT) / 2), Math.floor((random.unit() * COUNT) / 2))}`;
      const metadata = { namespace: pick('one', 'one-more', 'two'), name, labels };
      const widget = { metadata, spec: { color: pick('red', 'green', 'blue') } };
      const key = `/registry/test.io/widgets/${pathOf(widget)}`;
      if (random.unit() < 0.3 && model.delete(pathOf(widget))) kv.delete1(key);
      else {
        kv.put1(key, Buffer.from(JSON.stringify({ kind: 'Widget', apiVersion: 'test.io/v1', ...widget })));
        model.set(pathOf(widget), widget);
      }
    }
  }
  const expected = (selects: (widget: Widget) => boolean): readonly string[] =>
    [...model.values()]
      .filter(selects)
      .sort((a, b) => (pathOf(a) < pathOf(b) ? -1 : 1))
      .map(summary);

  before(async () => {
    churn(2 * COUNT);
    for (let i = 0; i < COUNT; i++) {
      const metadata = { name: `m${i}`, namespace: 'maps', labels: { app: `a${i % 100}` } };
      const object = { kind: 'ConfigMap', apiVersion: 'v1', metadata, data: { text: 'a\n"ü"'.repeat(20) } };
      kv.put1(`/registry/configmaps/maps/m${i}`, Buffer.from(JSON.stringify(object)));
    }
    api = await startApi(kv);
  });
  after(() => api.close());

  it('is listed in pages of one revision while it changes', async () => {
    for (const [query, selects] of SELECTIONS) {
      const wanted = expected(selects);
      const limit = Math.ceil(wanted.length / 5) || 1;
      const seen: string[] = [];
      for (let token: string | undefined = ''; token !== undefined; ) {
        const { json } = await api.call('GET', `${query}&limit=${limit}&continue=${token}`);
        seen.push(...json.items.map(summary));
        token = json.metadata.continue || undefined;
        if (query.endsWith('?')) assert.equal(json.metadata.remainingItemCount ?? 0, wanted.length - seen.length);
        churn(40);
      }
      assert.deepEqual(seen, wanted, query);
      assert.deepEqual((await api.call('GET', query)).json.items.map(summary), expected(selects), query);
    }
  });

  it('is followed exactly by watches with any selector', async () => {
    const watches = await Promise.all(SELECTIONS.map(([query]) => api.watch(`${query}&watch=true`)));
    for (let round = 0; round < 5; round++) {
      churn(200);
      await api.call('GET', `${WIDGETS}?limit=1`);
    }
    // Each watch ends its reading at a last object that only it selects.
    for (const [i, [query, selects]] of SELECTIONS.entries()) {
      const last = [...model.values()].find(selects);
      const watch = watches[i];
      assert.ok(last && watch, query);
      const final = { kind: 'Widget', apiVersion: 'test.io/v1', ...last, status: { phase: query } };
      kv.put1(`/registry/test.io/widgets/${pathOf(last)}`, Buffer.from(JSON.stringify(final)));
      const state = new Map<string, string>();
      for (let phase: string | undefined; phase !== query; ) {
        const { type, object } = await watch.next();
        assert.equal(state.has(pathOf(object)), type !== 'ADDED', `${query}: ${type} ${pathOf(object)}`);
        if (type === 'DELETED') state.delete(pathOf(object));
        else state.set(pathOf(object), summary(object));
        phase = object.status?.phase;
      }
      watch.close();
      assert.deepEqual([...state.values()].sort(), [...expected(selects)].sort(), query);
    }
  });

  it('is searched and watched by a term without looking at other objects', async () => {
    const cache = api.registry.cache(configMaps);
    const term = { attribute: labelAttribute('app'), value: 'a7' };
    await api.call('GET', '/api/v1/configmaps?labelSelector=app=a1');
    assert.equal(cache.candidates([term], '').length, COUNT / 100);

    const heard: string[] = [];
    const stop = cache.subscribe((events) => heard.push(...events.map(({ object }) => object.name)), undefined, term);
    const patch = (name: string, app: string) =>
      api.call(
        'PATCH',
        `/api/v1/namespaces/maps/configmaps/${name}`,
        { metadata: { labels: { app } } },
        { 'content-type': 'application/merge-patch+json' },
      );
    await patch('m1', 'a2');
    await patch('m2', 'a7');
    await patch('m7', 'a8');
    await cache.waitFresh();
    stop();
    assert.deepEqual(heard, ['m2', 'm7']);
  });

  it('has the same items when it is indented or in protobuf', async () => {
    const { json } = await api.call('GET', '/api/v1/configmaps');
    assert.equal((await api.call('GET', '/api/v1/configmaps?pretty=true')).text, `${JSON.stringify(json, null, 2)}\n`);

    const headers = { authorization: 'Bearer admin', accept: 'application/vnd.kubernetes.protobuf' };
    const bytes = new Uint8Array(await (await fetch(`${api.url}/api/v1/configmaps`, { headers })).arrayBuffer());
    const fields = { metadata: message(1, listMeta, ''), items: list(2, configMap, '') };
    const { object } = decodeEnvelope(bytes, () =>
      kind('', { group: '', version: 'v1', kind: 'ConfigMapList' }, '', fields),
    );
    const textsOf = (items: unknown) => (items as KubeObject[]).map((one) => [one.metadata?.name, one['data']]);
    assert.deepEqual(textsOf(object['items']), textsOf(json.items));
  });
});

describe('a field that is read from the bytes', () => {
  it('has the value that its selector computes', () => {
    for (const { textFields = [], fieldSelectors, kind } of KINDS)
      for (const field of textFields)
        for (const value of ['x', 'a"\\ü', undefined]) {
          const [top = '', inner] = field.split('.');
          const decoy = { annotations: { [top]: 'decoy', [inner ?? 'other']: 'decoy' } };
          const object = { metadata: decoy, [top]: inner === undefined ? value : { ...decoy, [inner]: value } };
          const entry = new Entry({ namespace: '', name: '' }, 1, Buffer.from(JSON.stringify(object)));
          assert.equal(textAttribute(field).of(entry), fieldSelectors[field]?.(entry.object()), `${kind} ${field}`);
        }
  });
});
