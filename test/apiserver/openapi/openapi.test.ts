import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defineResource } from '../../../apiserver/registry/definition.ts';
import { DOCUMENTS, get, json, type Node, served } from './kit.ts';

test('every reference resolves', () => {
  const { openApi } = served();
  for (const path of ['/openapi/v2', ...DOCUMENTS.map(([name]) => `/openapi/v3/${name}`)]) {
    const document = json(openApi, path);
    const known = Object.keys(document['definitions'] ?? document['components']?.['schemas'] ?? {});
    const referred = JSON.stringify(document).matchAll(/"\$ref":"#\/(?:definitions|components\/schemas)\/([^"]+)"/g);
    for (const [, name] of referred) assert.ok(known.includes(name ?? ''), `${path} ${name}`);
  }
});

test('the index links to every document by its hash, which may be cached forever', () => {
  const { openApi } = served();
  const paths = json(openApi, '/openapi/v3')['paths'] as unknown as Readonly<
    Record<string, { serverRelativeURL: string }>
  >;
  for (const name of ['api', 'apis', 'api/v1', 'apis/coordination.k8s.io', 'apis/coordination.k8s.io/v1']) {
    const url = paths[name]?.serverRelativeURL ?? '';
    assert.match(url, new RegExp(`^/openapi/v3/${name}\\?hash=[0-9A-F]{128}$`));
    const answer = get(openApi, url);
    assert.equal(answer?.status, 200);
    assert.match(answer?.headers['cache-control'] ?? '', /immutable/);
    assert.equal(get(openApi, url, undefined, answer?.headers['etag'])?.status, 304);
  }
  assert.equal(get(openApi, '/openapi/v3/api/v1?hash=OLD')?.headers['location'], paths['api/v1']?.serverRelativeURL);
  assert.equal(get(openApi, '/openapi/v3/apis/none/v1'), undefined);
});

test('encodings are negotiated', () => {
  const { openApi } = served();
  const rows = [
    [
      '/openapi/v2',
      'application/com.github.proto-openapi.spec.v2@v1.0+protobuf',
      'application/com.github.proto-openapi.spec.v2.v1.0+protobuf',
    ],
    ['/openapi/v2', 'application/json', 'application/json'],
    ['/openapi/v2', '*/*', 'application/json'],
    [
      '/openapi/v3/api/v1',
      'application/com.github.proto-openapi.spec.v3@v1.0+protobuf',
      'application/com.github.proto-openapi.spec.v3.v1.0+protobuf',
    ],
  ] as const;
  for (const [path, accept, type] of rows) assert.equal(get(openApi, path, accept)?.headers['content-type'], type);
  assert.equal(get(openApi, '/openapi/v2', 'text/html')?.status, 406);
});

test('a new CRD changes its own group’s document and no other', () => {
  const { catalog, openApi } = served();
  const before = json(openApi, '/openapi/v3')['paths'] as Node;
  const widgets = defineResource({
    group: 'acme.io',
    version: 'v1',
    kind: 'Widget',
    plural: 'widgets',
    scope: 'Namespaced',
    builtIn: false,
    strategicMerge: false,
    schema: {
      type: 'object',
      properties: {
        spec: {
          type: 'object',
          properties: {
            size: { type: 'integer', nullable: true, minimum: 1 },
            port: { intOrString: true, anyOf: [{ type: 'integer' }, { type: 'string' }] },
            free: { type: 'object', preserveUnknownFields: true },
          },
        },
      },
    },
  });
  catalog.replace([], [widgets]);
  const after = json(openApi, '/openapi/v3')['paths'] as Node;
  for (const name of Object.keys(before)) assert.deepEqual(after[name], before[name], name);
  const document = json(openApi, '/openapi/v3/apis/acme.io/v1');
  const widget = document['components']?.['schemas']?.['io.acme.v1.Widget'];
  assert.deepEqual(Object.keys(widget?.['properties'] ?? {}), ['apiVersion', 'kind', 'metadata', 'spec']);
  assert.deepEqual(widget?.['properties']?.['spec']?.['properties'], {
    size: { type: 'integer', minimum: 1, nullable: true },
    port: { anyOf: [{ type: 'integer' }, { type: 'string' }], 'x-kubernetes-int-or-string': true },
    free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  });
  assert.ok(document['paths']?.['/apis/acme.io/v1/namespaces/{namespace}/widgets/{name}']?.['patch']);
  const v2 = json(openApi, '/openapi/v2')['definitions']?.['io.acme.v1.Widget'];
  assert.deepEqual(v2?.['properties']?.['spec']?.['properties']?.['port'], { 'x-kubernetes-int-or-string': true });
});
