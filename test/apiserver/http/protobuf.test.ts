import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { configMap } from '../../../apiserver/api/core/config-map.ts';
import { partialObjectMetadata } from '../../../apiserver/handlers/protobuf.ts';
import { decodeEnvelope } from '../../../apiserver/scheme/envelope.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { listMeta, status } from '../../../apiserver/scheme/meta-v1.ts';
import type { Schema } from '../../../apiserver/scheme/schema.ts';
import { listKind } from '../../../apiserver/scheme/shapes.ts';
import { startApi, type TestApi } from '../kit/api.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const PROTOBUF = 'application/vnd.kubernetes.protobuf';
const METADATA = `${PROTOBUF};as=PartialObjectMetadata;g=meta.k8s.io;v=v1`;
const METADATA_LIST = `${PROTOBUF};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1`;
const MAPS = '/api/v1/namespaces/default/configmaps';
const WIDGETS = '/apis/test.io/v1/namespaces/default/widgets';

const kv = new MemoryKv();
let api: TestApi;
before(async () => {
  api = await startApi(kv);
  for (const name of ['a', 'b'])
    await api.call('POST', MAPS, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, labels: { l: name } },
      data: { k: name },
    });
  await api.call('POST', WIDGETS, { apiVersion: 'test.io/v1', kind: 'Widget', metadata: { name: 'w' } });
});
after(() => api.close());

const ask = (method: string, path: string, accept: string, body?: unknown) =>
  fetch(api.url + path, {
    method,
    headers: { authorization: 'Bearer admin', accept, 'content-type': 'application/json' },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });

/** Decodes the content of the envelope, which must equal the JSON form, type meta included. */
function decoded(bytes: Uint8Array, schema: Schema): JsonObject {
  const { object, apiVersion, kind } = decodeEnvelope(bytes, () => schema);
  return { kind, apiVersion, ...object };
}

describe('clients that accept only protobuf', () => {
  const maps = listKind(configMap, listMeta);
  const metadata = listKind(partialObjectMetadata, listMeta);
  type Row = [method: string, path: string, accept: string, status: number, schema: Schema];
  const rows: Row[] = [
    ['GET', `${MAPS}/a`, PROTOBUF, 200, configMap],
    ['GET', `${MAPS}/a`, METADATA, 200, partialObjectMetadata],
    ['GET', MAPS, PROTOBUF, 200, maps],
    ['GET', `${MAPS}?limit=1`, PROTOBUF, 200, maps],
    ['GET', MAPS, METADATA_LIST, 200, metadata],
    ['GET', `${WIDGETS}/w`, METADATA, 200, partialObjectMetadata],
    ['GET', WIDGETS, METADATA_LIST, 200, metadata],
    ['GET', `${MAPS}/absent`, PROTOBUF, 404, status],
    ['GET', '/api/v1/nothing', PROTOBUF, 404, status],
    ['DELETE', `${MAPS}/a?dryRun=All`, PROTOBUF, 200, status],
  ];
  for (const [method, path, accept, code, schema] of rows) {
    it(`${method} ${path} as ${accept}`, async () => {
      const answer = await ask(method, path, accept);
      assert.equal(answer.status, code);
      assert.equal(answer.headers.get('content-type'), PROTOBUF);
      const json = (await (await ask(method, path, accept.replace(PROTOBUF, 'application/json'))).json()) as JsonObject;
      const found = decoded(new Uint8Array(await answer.arrayBuffer()), schema);
      // Items are typed by their list; the JSON of partial ones repeats it.
      for (const item of (json['items'] ?? []) as JsonObject[])
        for (const name of ['kind', 'apiVersion']) delete item[name];
      if (json['metadata'] !== undefined && found['metadata'] === undefined) found['metadata'] = {};
      assert.deepEqual(found, json);
    });
  }

  it('read back the objects that they wrote', async () => {
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'new' }, data: { a: 'b' } };
    const answer = await ask('POST', MAPS, PROTOBUF, body);
    assert.equal(answer.status, 201);
    assert.deepEqual(decoded(new Uint8Array(await answer.arrayBuffer()), configMap)['data'], { a: 'b' });
  });

  const refused: [method: string, path: string, accept: string][] = [
    ['GET', `${WIDGETS}/w`, PROTOBUF],
    ['GET', WIDGETS, PROTOBUF],
    ['GET', `${WIDGETS}?watch=1`, PROTOBUF],
    ['GET', MAPS, `${PROTOBUF};as=Table;g=meta.k8s.io;v=v1`],
    ['GET', MAPS, 'text/html'],
  ];
  for (const [method, path, accept] of refused) {
    it(`${method} ${path} is not available as ${accept}`, async () => {
      const answer = await ask(method, path, accept);
      assert.equal(answer.status, 406);
    });
  }

  it('watch', async () => {
    const answer = await ask('GET', `${MAPS}?watch=1&timeoutSeconds=1&fieldSelector=metadata.name=a`, PROTOBUF);
    assert.equal(answer.headers.get('content-type'), `${PROTOBUF};stream=watch`);
    const frames = Buffer.from(await answer.arrayBuffer());
    const length = frames.readUInt32BE(0);
    assert.equal(frames.length, 4 + length);
    // WatchEvent: type = 1, object = 2 with raw = 1.
    assert.equal(frames.toString('latin1', 4, 11), '\n\x05ADDED');
    const start = frames.indexOf('k8s\0');
    assert.deepEqual(decoded(frames.subarray(start), configMap)['data'], { k: 'a' });
  });

  it('get an error, and no gap, if a stored value cannot be transcoded', async () => {
    const answer = await ask('GET', '/api/v1/namespaces/damaged/configmaps?watch=1&timeoutSeconds=60', PROTOBUF);
    await api.call('GET', MAPS);
    const value = '{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"x"},"data":{"a" "secret"}}';
    kv.put1('/registry/configmaps/damaged/x', Buffer.from(value));
    const frames = Buffer.from(await answer.arrayBuffer());
    const { code, message } = decoded(frames.subarray(frames.indexOf('k8s\0')), status);
    assert.deepEqual([code, message], [410, 'The watch cannot continue: a stored object is not valid JSON']);
  });

  it('receive errors in the stream', async () => {
    const { resourceVersion } = (await api.call('GET', MAPS)).json.metadata;
    await api.call('PATCH', `${MAPS}/b`, { data: { k: 'c' } }, { 'content-type': 'application/merge-patch+json' });
    await kv.compact({ revision: kv.revision });
    const later = await startApi(kv);
    try {
      const headers = { authorization: 'Bearer admin', accept: PROTOBUF };
      const answer = await fetch(`${later.url}${MAPS}?watch=1&timeoutSeconds=5&resourceVersion=${resourceVersion}`, {
        headers,
      });
      const frames = Buffer.from(await answer.arrayBuffer());
      assert.equal(frames.toString('latin1', 4, 11), '\n\x05ERROR');
      assert.equal(decoded(frames.subarray(frames.indexOf('k8s\0')), status)['code'], 410);
    } finally {
      await later.close();
    }
  });
});
