import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { configMap } from '../../../apiserver/api/core/config-map.ts';
import { encodeEnvelope } from '../../../apiserver/scheme/envelope.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/scheme/json.ts';
import { deleteOptions } from '../../../apiserver/scheme/meta-v1.ts';
import { startApi, type TestApi } from '../kit/api.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const WIDGETS = '/apis/test.io/v1/namespaces/default/widgets';
const JSON_TYPE = 'application/json';
const YAML = 'application/yaml';
const PROTOBUF = 'application/vnd.kubernetes.protobuf';

let api: TestApi;
before(async () => {
  api = await startApi(new MemoryKv());
});
after(() => api.close());

/** Sends bytes as they are. */
async function send(method: string, path: string, type: string, body: Uint8Array | string) {
  const headers = { authorization: 'Bearer admin', 'content-type': type };
  const response = await fetch(api.url + path, { method, headers, body });
  return { status: response.status, json: (await response.json()) as JsonObject };
}

function encoded(type: string, object: KubeObject): Uint8Array | string {
  if (type === PROTOBUF) return encodeEnvelope(object, deleteOptions);
  if (type === JSON_TYPE) return JSON.stringify(object);
  return Object.entries(object)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}\n`)
    .join('');
}

describe('options of a deletion', () => {
  const versions = ['v1', 'meta.k8s.io/v1', 'test.io/v1', 'apps/v1', 'policy/v1', ''];
  for (const type of [JSON_TYPE, YAML, PROTOBUF]) {
    for (const apiVersion of versions) {
      it(`${type} in version ${JSON.stringify(apiVersion)}`, async () => {
        const typeMeta = apiVersion === '' ? {} : { apiVersion, kind: 'DeleteOptions' };
        for (const [path, kind] of [[MAPS, 'ConfigMap'] as const, [WIDGETS, 'Widget'] as const]) {
          const version = path === MAPS ? 'v1' : 'test.io/v1';
          await api.call('POST', path, { apiVersion: version, kind, metadata: { name: 'a' } });
          const refused = encoded(type, { ...typeMeta, preconditions: { uid: 'another' } });
          assert.equal((await send('DELETE', `${path}/a`, type, refused)).status, 409);
          const dryRun = encoded(type, { ...typeMeta, dryRun: ['All'] });
          assert.equal((await send('DELETE', path, type, dryRun)).status, 200);
          assert.equal((await api.call('GET', `${path}/a`)).status, 200);
          const orphan = encoded(type, { ...typeMeta, propagationPolicy: 'Orphan' });
          const { status, json } = await send('DELETE', `${path}/a`, type, orphan);
          assert.equal(status, 200);
          assert.deepEqual((json['metadata'] as JsonObject)['finalizers'], ['orphan']);
          const release = { metadata: { finalizers: null } };
          const merge = { 'content-type': 'application/merge-patch+json' };
          assert.equal((await api.call('PATCH', `${path}/a`, release, merge)).status, 200);
        }
      });
    }
  }

  const refusals: [what: string, type: string, body: Uint8Array | string, message: RegExp][] = [
    ['another kind', JSON_TYPE, '{"apiVersion":"v1","kind":"ConfigMap"}', /ConfigMap/],
    ['another kind', PROTOBUF, encodeEnvelope({ apiVersion: 'v1', kind: 'Secret' }, configMap), /Secret/],
    ['no options', JSON_TYPE, '[]', /cannot unmarshal/],
    ['broken', JSON_TYPE, '{', /json parse error/],
    ['no envelope', PROTOBUF, 'abc', /expected prefix/],
    ['cut off', PROTOBUF, encodeEnvelope({ dryRun: ['All'] }, deleteOptions).subarray(0, 9), /./],
  ];
  for (const [what, type, body, message] of refusals) {
    it(`rejects ${what} in ${type}`, async () => {
      const { status, json } = await send('DELETE', `${MAPS}/a`, type, body);
      assert.equal(status, 400);
      assert.match(String(json['message']), message);
    });
  }
});

describe('bodies in protobuf', () => {
  const map = (name: string, typeMeta: JsonObject = { apiVersion: 'v1', kind: 'ConfigMap' }): Uint8Array =>
    encodeEnvelope({ ...typeMeta, metadata: { name }, data: { a: 'b' } }, configMap);
  it('need not declare their type', async () => {
    const { status, json } = await send('POST', MAPS, PROTOBUF, map('untyped', {}));
    assert.equal(status, 201, JSON.stringify(json));
    assert.equal(json['kind'], 'ConfigMap');
    assert.deepEqual(json['data'], { a: 'b' });
  });
  it('lose unknown fields', async () => {
    const known = map('more');
    // Field 2 of the envelope is the message; an unknown field 100 goes to its end.
    const unknown = Buffer.from([0xa2, 0x06, 0x01, 0x78]);
    const whole = Buffer.from(known);
    const start = whole.indexOf(Buffer.from([0x12]), 4 + 2 + (whole[5] as number));
    const length = whole[start + 1] as number;
    const end = start + 2 + length;
    const body = Buffer.concat([
      whole.subarray(0, start + 1),
      Buffer.from([length + unknown.length]),
      whole.subarray(start + 2, end),
      unknown,
      whole.subarray(end),
    ]);
    assert.ok(length + unknown.length < 128);
    const { status, json } = await send('POST', `${MAPS}?fieldValidation=Strict`, PROTOBUF, body);
    assert.equal(status, 201, JSON.stringify(json));
  });
  it('of another kind or version are rejected', async () => {
    for (const typeMeta of [
      { apiVersion: 'v1', kind: 'Secret' },
      { apiVersion: 'v2', kind: 'ConfigMap' },
    ]) {
      const { status } = await send('POST', MAPS, PROTOBUF, map('x', typeMeta));
      assert.equal(status, 400);
    }
    const { status } = await send('POST', WIDGETS, PROTOBUF, map('x'));
    assert.equal(status, 415);
  });
});

it('objects of a CRD that is being deleted can be updated but not created', async () => {
  const leaving = api.catalog.all().filter(({ kind }) => kind === 'Widget');
  const widget = (name: string) => ({
    apiVersion: 'test.io/v1',
    kind: 'Widget',
    metadata: { name, finalizers: ['a.b/c'] },
  });
  assert.equal((await api.call('POST', WIDGETS, widget('held'))).status, 201);
  const verbs = ['delete', 'deletecollection', 'get', 'list', 'watch'] as const;
  api.catalog.replace(
    leaving,
    leaving.map((definition) => ({ ...definition, verbs, terminating: true })),
  );
  try {
    const refused = await api.call('POST', WIDGETS, widget('late'));
    assert.equal(refused.status, 403);
    assert.equal(
      refused.json.message,
      'widgets.test.io "late" is forbidden: create not allowed while custom resource definition is terminating',
    );
    assert.equal((await api.call('DELETE', `${WIDGETS}/held`)).status, 200);
    const merge = { 'content-type': 'application/merge-patch+json' };
    assert.equal((await api.call('PATCH', `${WIDGETS}/held`, { metadata: { finalizers: null } }, merge)).status, 200);
    assert.equal((await api.call('GET', `${WIDGETS}/held`)).status, 404);
  } finally {
    api.catalog.replace(leaving, leaving);
  }
});
