import { USAGE_PATH } from '../../../../base/usage-report.ts';
import { PROTOBUF } from './writes.ts';

/** The places of a client's text outside the body. `$` stands for the text. */

/** The representations of an object. */
export const ACCEPTS = [
  'application/json',
  'application/yaml',
  PROTOBUF,
  'application/json;as=Table;v=v1;g=meta.k8s.io',
  'application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io,application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io',
];

export const HEADERS: readonly (readonly [name: string, value: string])[] = [
  ['user-agent', '$/$ ($)'],
  ['accept', '$/$;q=0.5, application/json'],
  ['accept', 'application/json;as=$;v=$;g=$, application/json;$=$'],
  ['accept-encoding', 'gzip;q=$, $'],
  ['content-type', 'application/json; $=$'],
  ['content-type', '$/$'],
  ['authorization', 'Bearer $'],
  ['authorization', 'Bearer $.$.$'],
  ['impersonate-user', 'system:serviceaccount:$:$'],
  ['sec-websocket-protocol', '$, base64url.bearer.authorization.k8s.io.$'],
  ...[
    'audit-id',
    'content-encoding',
    'if-none-match',
    'x-forwarded-for',
    'x-real-ip',
    'x-remote-user',
    'cookie',
    'origin',
  ]
    .concat('impersonate-user', 'impersonate-group', 'impersonate-uid', 'impersonate-extra-$', 'kubectl-command', 'x-$')
    .map((name) => [name, '$, $'] as const),
];

export const SELECTORS: readonly (readonly [parameter: string, term: string])[] = [
  ...['$', '!$', 'a!=$', '$=a', 'k0 in ($)', 'k0 notin ($)'].map((term) => ['labelSelector', term] as const),
  ...['metadata.name=$', 'metadata.name!=$', 'metadata.namespace!=$', '$=a'].map(
    (term) => ['fieldSelector', term] as const,
  ),
];

/** The paths that name no resource of the catalog. */
export const OTHER_PATHS = [
  ...['/$', '/version', '/api', '/apis', '/api/$', '/apis/$', '/apis/$/v1/$', '/apis/apps/$/deployments', '/api/v1/$'],
  ...[
    '/healthz',
    '/readyz',
    '/livez/$',
    '/metrics',
    '/openapi/v2',
    '/openapi/v3',
    '/openapi/v3/api/v1',
    '/openapi/v3/apis/$/v1',
  ],
  ...['/.well-known/openid-configuration', '/openid/v1/jwks', USAGE_PATH],
  ...['$', 'ca', 'discovery', 'join', 'deleted'].map((name) => `/keelson/v1/${name}`),
];
