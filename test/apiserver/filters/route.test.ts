import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { APIService } from '../../../apiserver/api/apiregistration/api-service.ts';
import { builtInResources } from '../../../apiserver/api/built-ins.ts';
import { type Routes, resolveRequest } from '../../../apiserver/filters/route.ts';
import { Catalog } from '../../../apiserver/registry/catalog.ts';
import { defineResource } from '../../../apiserver/registry/definition.ts';
import { decodePath, encodePath } from '../../../apiserver/scheme/url-path.ts';
import { echoServices } from '../services.ts';

const custom = (plural: string, scope: 'Namespaced' | 'Cluster') =>
  defineResource({ group: 'acme.io', version: 'v1', kind: plural, plural, scope, schema: {}, builtIn: false });
const catalog = new Catalog();
catalog.replace(
  [],
  [
    ...builtInResources(echoServices),
    custom('ships', 'Namespaced'),
    custom('seas', 'Cluster'),
    custom('namespaces', 'Cluster'),
  ],
);
const routes: Routes = {
  exposed: catalog,
  aggregation: {
    apis: { find: (group) => (['far.io', 'apiregistration.k8s.io'].includes(group) ? ({} as APIService) : undefined) },
  },
};

function outcome(request: string): string {
  const [method = '', url = ''] = request.split(' ');
  const { info, route } = resolveRequest(routes, method, url);
  if (route.type === 'none') return String(route.error?.().code ?? 404);
  if (route.type === 'document' || route.type === 'aggregated') return `${route.type} ${info.path}`;
  if (route.type === 'past') return `${route.operation} ${info.verb} ${info.resource} ${info.namespace}:${info.name}`;
  const resource = [route.definition.plural, route.subresource?.name].filter(Boolean).join('/');
  const verb = route.type === 'connect' ? `connect${route.path}` : route.verb;
  return `${verb} ${resource} ${info.namespace}:${info.name}`;
}

const IN = '/api/v1/namespaces/a';
const rows: readonly (readonly [request: string, outcome: string])[] = [
  [`GET ${IN}/pods/p`, 'get pods a:p'],
  [`GET ${IN}/pods/p/`, 'get pods a:p'],
  [`GET ${IN}/pods/p?watch=true`, 'get pods a:p'],
  [`PUT ${IN}/finalize`, 'update namespaces/finalize a:a'],
  ['GET /api/v1/pods?fieldSelector=metadata.name%3Dp', 'list pods :p'],
  ['GET /api/v1/namespaces//pods', 'list pods :'],
  [`DELETE ${IN}/pods?fieldSelector=metadata.name%3Dp`, 'deletecollection pods a:'],
  // Cluster-scoped objects do not exist below a namespace, nor namespaced objects outside one.
  [`GET ${IN}/namespaces`, '404'],
  [`DELETE ${IN}/namespaces/b`, '404'],
  [`DELETE ${IN}/namespaces/a`, '404'],
  [`PUT ${IN}/namespaces/b/finalize`, '404'],
  [`PUT ${IN}/nodes/n/status`, '404'],
  [`GET ${IN}/nodes/n/proxy/pods`, '404'],
  ['GET /api/v1/watch/namespaces/a/namespaces', '404'],
  ['GET /apis/acme.io/v1/namespaces/a/seas', '404'],
  ['GET /apis/acme.io/v1/namespaces/a', '404'],
  ['GET /api/v1/pods/p', '404'],
  ['GET /api/v1/pods/p/log', '404'],
  ['GET /api/v1/watch/pods/p', '404'],
  ['GET /api/v1/namespaces//pods/p', '404'],
  ['POST /api/v1/pods', '405'],
  ['DELETE /api/v1/pods', '405'],
  ['POST /apis/acme.io/v1/ships', '404'],
  ['POST /api/v1/bindings', '404'],
  ['POST /apis/authorization.k8s.io/v1/localsubjectaccessreviews', '404'],
  // A verb in the path.
  ['GET /api/v1/watch/namespaces/a/pods/p', 'watch pods a:p'],
  ['POST /api/v1/watch/namespaces/a/pods', '405'],
  ['POST /api/v1/watch/namespaces/a/pods/p/exec', '404'],
  ['GET /api/v1/watch/namespaces/a/pods/p/proxy', '404'],
  ['GET /api/v1/proxy/namespaces/a/pods/p', '404'],
  // Methods.
  [`POST ${IN}/pods/p`, '405'],
  [`PUT ${IN}/pods`, '405'],
  [`HEAD ${IN}/pods/p`, '405'],
  [`OPTIONS ${IN}/pods/p`, '405'],
  [`DELETE ${IN}/pods/p/status`, '405'],
  [`PUT ${IN}/pods/p/exec`, '405'],
  ['HEAD /apis/acme.io/v1/seas/s', 'get seas :s'],
  // Only a proxy takes more segments.
  [`GET ${IN}/pods/p/status/x`, '404'],
  [`GET ${IN}/pods/p/log/x`, '404'],
  [`GET ${IN}/pods/p//status`, '404'],
  [`GET ${IN}/pods//status`, '404'],
  [`GET ${IN}/pods/proxy/proxy/proxy/x/`, 'connect/proxy/x/ pods/proxy a:proxy'],
  ['OPTIONS /api/v1/nodes/n/proxy', 'connect nodes/proxy :n'],
  // The whole path is decoded before it is split.
  [`GET ${IN}/pods/p%2Flog`, 'connect pods/log a:p'],
  [`GET ${IN}/pods/p/%70roxy/x`, 'connect/x pods/proxy a:p'],
  [`GET ${IN}%2Fnodes`, '404'],
  [`GET ${IN}/pods/%zz`, '400'],
  ['GET /%6detrics', 'document /metrics'],
  [`GET /${IN}/pods`, '404'],
  ['GET /apis//v1/pods', '404'],
  ['GET /apis//v1', '404'],
  ['GET /api/v1/namespaces/../pods', '400'],
  [`GET ${IN}/pods/..`, '400'],
  [`POST ${IN}/bindings/p`, '404'],
  ['GET /apis/far.io/v1', 'aggregated /apis/far.io/v1'],
  ['GET /apis/f%61r.io/v1/x%2Fy', 'aggregated /apis/far.io/v1/x/y'],
  ['GET /apis/far.io/v1/%zz', '400'],
  ['GET /apis/apiregistration.k8s.io/v1/apiservices', 'list apiservices :'],
];

describe('routes', () => {
  for (const [request, expected] of rows) it(request, () => assert.equal(outcome(request), expected));

  it('rejects a query with more than 10,000 parameters', () => {
    const withParameters = (count: number): string => outcome(`GET ${IN}/pods?${'a&'.repeat(count - 1)}limit=1`);
    assert.equal(withParameters(10_000), outcome(`GET ${IN}/pods`));
    assert.equal(withParameters(10_001), '400');
  });

  it('does not pass the selectors of a /watch/ path to authorizers', () => {
    const { info } = resolveRequest(routes, 'GET', '/api/v1/watch/pods?fieldSelector=metadata.name%3Dp');
    assert.deepEqual([info.name, info.fieldSelector], ['', '']);
  });

  it('encodes a path so that it decodes to itself', () => {
    const path = '/a b/%2F?#/ü:@\r\n';
    assert.equal(encodePath(path), '/a%20b/%252F%3F%23/%C3%BC:@%0D%0A');
    assert.equal(decodePath(encodePath(path)), path);
  });
});
