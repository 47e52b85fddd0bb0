import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import type { Json, JsonObject, KubeObject } from '../../../apiserver/scheme/json.ts';
import { convertRemotely, eachWithConversions } from '../../../apiserver/scheme/remote-conversion.ts';
import { OUTBOUND_LIMITS } from '../../../apiserver/webhooks/limits.ts';
import { until } from '../../kit/wait.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';
import { sendJson, startWebhook, type Webhook } from '../kit/webhook.ts';
import { object, spec as withSpec } from './crds.ts';

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const MERGE = { 'content-type': 'application/merge-patch+json' };
const TEXT = { type: 'string' };
const kv = new MemoryKv();
let api: WholeServer;
let hook: Webhook;
let groups = 0;

before(async () => {
  api = await startWholeServer({ kv });
  hook = await startWebhook(({ body }, response) => {
    const { request, ...review } = JSON.parse(body);
    const convertedObjects = request.objects.map((one: JsonObject) => ({
      ...one,
      apiVersion: request.desiredAPIVersion,
    }));
    const result = { status: body.includes('unconvertible') ? 'Failure' : 'Success' };
    sendJson(response, { ...review, response: { uid: request.uid, result, convertedObjects } });
  });
});
after(async () => {
  await api.close();
  await hook.close();
});

/** Defines boxes in a new group, with one version for each schema. v1 is stored. */
async function define(schemas: readonly JsonObject[], { hasWebhook = false, servesStored = true } = {}) {
  const group = `g${++groups}.example`;
  const versions = schemas.map((openAPIV3Schema, i) => ({
    name: `v${i + 1}`,
    served: i > 0 || servesStored,
    storage: i === 0,
    schema: { openAPIV3Schema },
  }));
  const webhook = { conversionReviewVersions: ['v1'], clientConfig: { url: hook.url, caBundle: btoa(hook.caPem) } };
  const conversion = hasWebhook ? { strategy: 'Webhook', webhook } : { strategy: 'None' };
  const spec = { group, scope: 'Namespaced', names: { plural: 'boxes', kind: 'Box' }, versions, conversion };
  const { code, body } = await api.send('POST', CRDS, { metadata: { name: `boxes.${group}` }, spec });
  assert.equal(code, 201, body.message);
  const path = (version: number, namespace = 'default') => `/apis/${group}/v${version}/namespaces/${namespace}/boxes`;
  await until(async () => (await api.send('GET', path(schemas.length))).code === 200, { what: 'served' });
  const type = { apiVersion: `${group}/v1`, kind: 'Box' };
  return {
    path,
    type,
    store(value: Json, metadata: JsonObject = {}): void {
      const stored = { ...type, metadata: { name: 'a', namespace: 'default', uid: 'a', ...metadata }, spec: value };
      kv.put1(`/registry/${group}/boxes/default/a`, Buffer.from(JSON.stringify(stored)));
    },
    apply: (value: Json) =>
      api.send(
        'PATCH',
        `${path(1)}/a?fieldManager=m`,
        { ...type, metadata: { name: 'a' }, spec: value },
        { 'content-type': 'application/apply-patch+yaml' },
      ),
  };
}

for (const hasWebhook of [false, true])
  for (const servesStored of [false, true])
    it(`reads with the defaults of the stored version only: ${JSON.stringify({ hasWebhook, servesStored })}`, async () => {
      const defaulting = (name: string) =>
        withSpec(object({ one: TEXT, two: TEXT, [name]: { ...TEXT, default: 'x' } }));
      const { path, store } = await define([defaulting('one'), defaulting('two')], { hasWebhook, servesStored });
      store({});
      assert.deepEqual((await api.send('GET', `${path(2)}/a`)).body.spec, { one: 'x' });
      assert.deepEqual((await api.send('GET', path(2))).body.items[0].spec, { one: 'x' });
      await api.send('PATCH', `${path(2)}/a`, {}, MERGE);
      assert.deepEqual((await api.send('GET', `${path(2)}/a`)).body.spec, { one: 'x', two: 'x' });
    });

it('serves other namespaces while an object cannot be converted', async () => {
  const { path, type, store } = await define([withSpec(TEXT), withSpec(TEXT)], { hasWebhook: true });
  const other = path(2, 'kube-public');
  await api.send('POST', other, { ...type, apiVersion: type.apiVersion.replace(/1$/, '2'), metadata: { name: 'b' } });
  store('unconvertible');
  for (const query of ['', '?limit=5', '?resourceVersion=0'])
    assert.equal((await api.send('GET', other + query)).body.items?.length, 1, query);
  assert.equal((await api.send('GET', `${other}/b?resourceVersion=0`)).code, 200);
  assert.equal((await api.send('GET', path(2))).code, 500);
});

it('converts large objects in batches whose responses fit', async () => {
  const converter = {
    async convert(objects: readonly KubeObject[]) {
      assert.ok(2 * JSON.stringify(objects).length < OUTBOUND_LIMITS.answerBytes);
      return objects;
    },
  };
  const objects = [1500, ...Array(120).fill(40)].map((size, i) => ({ i, text: 'x'.repeat(1000 * size) }));
  assert.deepEqual(await eachWithConversions(objects, (one) => convertRemotely(converter, one, 'a/v2')), objects);
});

it('applies null over a map or a list', async () => {
  const map = object({ a: TEXT }, { nullable: true, required: ['a'] });
  const list = { type: 'array', nullable: true, items: TEXT, 'x-kubernetes-list-type': 'set' };
  const { apply } = await define([withSpec(object({ map, list, strict: object({ a: TEXT }) }))]);
  await apply({ map: { a: 'a' }, list: ['a'], strict: { a: 'a' } });
  assert.match((await apply({ strict: null })).body.message, /must be of type object/);
  assert.deepEqual((await apply({ map: null, list: null })).body.spec, { map: null, list: null });
});

it('knows the implicit fields of an embedded resource in an apply, a default and the store', async () => {
  const inner = { apiVersion: 'v1', kind: 'Thing', metadata: { name: 'inner' } };
  const odd = (more: JsonObject) => ({ ...inner, metadata: { ...inner.metadata, ...more } });
  const embedded = object({ a: TEXT }, { 'x-kubernetes-embedded-resource': true, default: odd({ stray: 'x' }) });
  const { path, type, apply, store } = await define([withSpec(embedded)]);
  assert.deepEqual((await apply(inner)).body.spec, inner);
  assert.deepEqual((await api.send('POST', path(1), { ...type, metadata: { name: 'b' } })).body.spec, inner);
  store(odd({ labels: { a: 1 } }), { annotations: { a: 1 } });
  const { spec, metadata } = (await api.send('GET', `${path(1)}/a`)).body;
  assert.deepEqual([spec, metadata.annotations, metadata.generation], [inner, undefined, 1]);
  assert.equal((await api.send('DELETE', `${path(1)}/a`)).code, 200);
});

it('checks the type of an object, even in a patch that changes nothing', async () => {
  const { path, store } = await define([object({ apiVersion: { ...TEXT, pattern: 'v2$' } })]);
  store(null);
  assert.match((await api.send('PATCH', `${path(1)}/a`, {}, MERGE)).body.message, /apiVersion/);
  assert.equal((await api.send('POST', path(1), {})).code, 400);
});

it('rejects a stored list whose rules have lost their type', async () => {
  const items = object({}, { 'x-kubernetes-validations': [{ rule: 'true' }] });
  const { path, store } = await define([withSpec({ type: 'object', maxItems: 1, items })]);
  store([{}]);
  assert.match((await api.send('PATCH', `${path(1)}/a`, {}, MERGE)).body.message, /rule compiler initialization/);
});

it('does not count the managed fields that a client sends back', async () => {
  const { path, type } = await define([withSpec({ type: 'object', 'x-kubernetes-preserve-unknown-fields': true })]);
  const spec = {
    list: Array(90_000).fill(0),
    ...Object.fromEntries(Array.from({ length: 5_000 }, (_, i) => [`k${i}`, 0])),
  };
  const { body } = await api.send('POST', path(1), { ...type, metadata: { name: 'a' }, spec });
  const grown = async (count: number) =>
    (await api.send('PUT', `${path(1)}/a?dryRun=All`, { ...body, spec: { ...spec, more: Array(count).fill(0) } })).code;
  assert.deepEqual([await grown(4_000), await grown(6_000)], [200, 413]);
});

it('a new object is the same in the watch cache and in the store', async () => {
  const properties = { text: TEXT, size: { type: 'integer', default: 1 }, free: { ...TEXT, nullable: true } };
  const { path, type, apply } = await define([withSpec(object(properties))]);
  await api.send('GET', `${path(1)}?resourceVersion=0`);
  const spec = { text: null, free: null, unknown: 1 };
  assert.equal((await api.send('POST', path(1), { ...type, metadata: { name: 'b', labels: {} }, spec })).code, 201);
  assert.equal((await apply({ free: null })).code, 201);
  const stored = [(await api.send('GET', `${path(1)}/a`)).body, (await api.send('GET', `${path(1)}/b`)).body];
  const newest = `resourceVersion=${stored[0].metadata.resourceVersion}&resourceVersionMatch=NotOlderThan`;
  assert.deepEqual((await api.send('GET', `${path(1)}?${newest}`)).body.items, stored);
  assert.deepEqual(stored[1].spec, { size: 1, free: null });
});
