import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { pod } from '../../../apiserver/api/core/pod.ts';
import { resourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import { rawPathsOf } from '../../../apiserver/scheme/raw-extension.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

it('finds the RawExtensions of a kind in its shape, also in lists', () => {
  const devices = { config: { opaque: { parameters: true } } };
  assert.deepEqual(rawPathsOf(resourceClaim), {
    spec: { devices },
    status: { allocation: { devices }, devices: { data: true } },
  });
  assert.equal(rawPathsOf(pod), undefined);
});

let server: WholeServer;
before(async () => {
  server = await startWholeServer();
});
after(() => server.close());

const MERGE = { 'content-type': 'application/merge-patch+json' };
const PROTOBUF = { accept: 'application/vnd.kubernetes.protobuf' };
const RAW = String.raw`{"z": "a \u0026\u0026 b < \"}\"","10":1.0,"2":[1e3,123456789012345678901234567890]}`;

for (const [path, body] of [
  ['/apis/apps/v1/namespaces/default/controllerrevisions', `"revision":1, "data" : ${RAW} `],
  ['/apis/resource.k8s.io/v1/deviceclasses', `"spec":{"config":[{"opaque":{"driver":"a.io","parameters":${RAW}}}]}`],
] as const) {
  it(`a RawExtension keeps its bytes: ${path}`, async () => {
    assert.equal((await server.send('POST', path, `{"metadata":{"name":"raw"},\n${body}}`)).code, 201);
    const writes = [
      () => server.send('GET', `${path}/raw`),
      () => server.send('PATCH', `${path}/raw`, '{"metadata":{"finalizers":["a.io/b"]}}', MERGE),
      () => server.send('PUT', `${path}/raw`, `{"metadata":{"name":"raw","finalizers":["a.io/c"]},${body}}`),
      () => server.send('DELETE', `${path}/raw`),
    ];
    for (const write of writes) {
      assert.equal((await write()).code, 200);
      for (const read of [path, `${path}/raw`])
        assert.ok((await server.send('GET', read, undefined, PROTOBUF)).body.includes(RAW), read);
    }
  });
}

it('a RawExtension without a text of its own is encoded as Go would', async () => {
  const path = '/apis/apps/v1/namespaces/default/controllerrevisions';
  const yaml = 'metadata: {name: yaml}\nrevision: 1\ndata: {b: "x > y", a: 1}';
  assert.equal((await server.send('POST', path, yaml, { 'content-type': 'application/yaml' })).code, 201);
  const { body } = await server.send('GET', `${path}/yaml`, undefined, PROTOBUF);
  assert.ok(body.includes(String.raw`{"a":1,"b":"x \u003e y"}`));
});

it('empty values in the schema of a CRD stay', async () => {
  const values = { array: [], object: {}, string: '', integer: 0, boolean: false };
  const properties = Object.fromEntries(
    Object.entries(values).map(([type, value]) => [
      type,
      { type, default: value, example: value, enum: [value], ...(type === 'array' && { items: { type: 'string' } }) },
    ]),
  );
  const schema = { openAPIV3Schema: { type: 'object', properties } };
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'boxes.a.example' },
    spec: {
      group: 'a.example',
      scope: 'Cluster',
      names: { plural: 'boxes', kind: 'Box' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  };
  const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/boxes.a.example';
  const applied = await server.send('PATCH', `${path}?fieldManager=a`, crd, {
    'content-type': 'application/apply-patch+yaml',
  });
  assert.deepEqual(applied.body.spec.versions[0].schema, schema);
  assert.deepEqual((await server.send('PATCH', path, { spec: crd.spec }, MERGE)).body.spec.versions[0].schema, schema);
});
