import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defineResource } from '../../../apiserver/registry/definition.ts';
import { compareVersions } from '../../../apiserver/scheme/version-order.ts';
import { AGGREGATED, type GroupDiscovery, get, served } from './kit.ts';

test('the aggregated form is returned only on request, and not again if the client has it', () => {
  const { discovery } = served();
  const ask = (accept: string | undefined, ifNoneMatch?: string) =>
    discovery.respond({ path: '/apis', accept, ifNoneMatch, serverAddress: 'x' });
  const rows: readonly (readonly [string | undefined, string])[] = [
    [AGGREGATED, 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'],
    [
      'application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList',
      'application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList',
    ],
    ['application/json;g=apidiscovery.k8s.io;v=v9;as=APIGroupDiscoveryList,application/json', 'application/json'],
    ['application/json, */*', 'application/json'],
    [undefined, 'application/json'],
  ];
  for (const [accept, contentType] of rows) assert.equal(ask(accept)?.headers['content-type'], contentType);
  const etag = ask(AGGREGATED)?.headers['etag'];
  assert.match(etag ?? '', /^"[0-9A-F]{128}"$/);
  assert.equal(ask(AGGREGATED, etag)?.status, 304);
  assert.equal(ask(AGGREGATED, '"other"')?.status, 200);
});

test('a custom resource appears in a group after our own, preferred version first, and disappears again', () => {
  const { catalog, discovery } = served();
  const widgets = ['v1alpha1', 'v1', 'v1beta2'].map((version) =>
    defineResource({
      group: 'acme.io',
      version,
      kind: 'Widget',
      plural: 'widgets',
      scope: 'Namespaced',
      schema: { type: 'object' },
      storageVersion: 'v1',
      builtIn: false,
      categories: ['all'],
    }),
  );
  catalog.replace([], widgets);
  const { groups } = get(discovery, '/apis') as {
    groups: readonly { name: string; versions: readonly { version: string }[] }[];
  };
  assert.equal(groups.at(-1)?.name, 'acme.io');
  assert.deepEqual(
    groups.at(-1)?.versions.map(({ version }) => version),
    ['v1', 'v1beta2', 'v1alpha1'],
  );
  const aggregated = get(discovery, '/apis', AGGREGATED) as { items: readonly GroupDiscovery[] };
  assert.deepEqual(aggregated.items.at(-1)?.versions[0]?.resources[0], {
    resource: 'widgets',
    responseKind: { group: 'acme.io', version: 'v1', kind: 'Widget' },
    scope: 'Namespaced',
    singularResource: 'widget',
    verbs: ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'],
    categories: ['all'],
  });
  const root = JSON.parse(discovery.rootPaths(['/healthz']).body.toString('utf8')) as { paths: readonly string[] };
  assert.ok(
    ['/', '/api', '/api/v1', '/apis/acme.io/v1beta2', '/healthz'].slice(1).every((path) => root.paths.includes(path)),
  );
  catalog.replace(widgets, []);
  assert.equal(get(discovery, '/apis/acme.io'), undefined);
});

test('other paths than discovery paths are not handled', () => {
  const { discovery } = served();
  for (const path of [
    '/',
    '/api/v2',
    '/api/v1/namespaces',
    '/apis/none',
    '/apis/apps/v9',
    '/apis/rbac.authorization.k8s.io/v1/roles',
    '/metrics',
  ]) {
    assert.equal(get(discovery, path), undefined, path);
  }
});

test('versions are ordered as Kubernetes prefers them', () => {
  const sorted = ['v10beta3', 'foo10', 'v1', 'v12alpha1', 'v2', 'v11alpha2', 'v3beta1', 'v11beta2', 'v10', 'foo1'].sort(
    compareVersions,
  );
  assert.deepEqual(sorted, [
    'v10',
    'v2',
    'v1',
    'v11beta2',
    'v10beta3',
    'v3beta1',
    'v12alpha1',
    'v11alpha2',
    'foo1',
    'foo10',
  ]);
});
