import type { Json, JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { CaseTable, RequestCase } from '../case.ts';

/** How bodies and patches are read. Bodies are texts where the spelling matters. */

const patch = (type: NonNullable<RequestCase['type']>, body: Json, query = ''): RequestCase => ({
  method: 'PATCH',
  path: `/{name}?dryRun=All${type === 'apply' ? '&fieldManager=a&force=true' : ''}${query}`,
  type,
  body,
});
const create = (resource: string, body: string, query = ''): RequestCase => ({
  method: 'POST',
  at: resource.startsWith('/') ? resource : `/api/v1/namespaces/default/${resource}`,
  path: `?dryRun=All${query}`,
  body,
});
const object = (rest: string, metadata = ''): string => `{"metadata":{"name":"x"${metadata}},${rest}}`;
const pod = (container: string, spec = ''): RequestCase =>
  create('podtemplates', object(`"template":{"spec":{"containers":[{"name":"c","image":"i",${container}}]${spec}}}`));
const lease = (time: string): RequestCase =>
  create('/apis/coordination.k8s.io/v1/namespaces/default/leases', object(`"spec":{"renewTime":"${time}"}`));
const spec = (value: JsonObject): RequestCase => patch('strategic', { template: { spec: value } });
const container = (value: JsonObject): RequestCase => spec({ containers: [{ name: 'c', ...value }] });
const IGNORE = '&fieldValidation=Ignore';
const C = '/template/spec/containers/0';
const NAMES = ['constructor', '__proto__', 'toString'];
const named = (value: string): string => `{${NAMES.map((name) => `"${name}":${value}`)}}`;

export const decodingCases: CaseTable = {
  group: 'core',
  kind: 'PodTemplate',
  path: '/api/v1/namespaces/default/podtemplates',
  warnings: true,
  base: {
    apiVersion: 'v1',
    kind: 'PodTemplate',
    metadata: { name: 'decoding', labels: { a: 'b' } },
    template: {
      metadata: { finalizers: ['a.io/a', 'a.io/b'] },
      spec: {
        containers: [{ name: 'c', image: 'i', args: ['a', 'b'], env: [{ name: 'A' }, { name: 'B' }, { name: 'C' }] }],
        tolerations: [{ key: 'k', operator: 'Exists' }],
      },
    },
  },
  requests: [
    ...['1.0', '1e2', '1.5', '-0', '"1"'].map((n) => pod('"tty":true', `,"activeDeadlineSeconds":${n}`)),
    ...['80.0', '2147483648', 'true'].map((port) =>
      create('services', object(`"spec":{"ports":[{"targetPort":${port}}]}`)),
    ),
    ...['null', '1.5', '"m"', '"1Kb"', '"1ki"', '" 1 "', '{}', '9007199254740993'].map((cpu) =>
      pod(`"resources":{"limits":{"cpu":${cpu}}}`),
    ),
    pod('"args":["\\ud800","\\udc00\\ud83d\\ude00","\\\\ud800",null]'),
    pod('"z":1,"image":"j","y":{"a":1,"a":2},"z":2,"image":null'),
    pod('"securityContext":{"runAsUser":1},"securityContext":{"runAsGroup":2},"args":["a","b"],"args":["c"]'),
    pod('"securityContext":{"runAsUser":1},"securityContext":null'),
    pod('"env":[{"name":"A","value":"1"}],"env":[{"name":"B"}]'),
    pod('"constructor":1,"__proto__":{"tty":true}'),
    create('configmaps', object('"data":{"a":"1","a":"2","b":null},"z":1,"data":{"c":"3"}'), '&fieldValidation=Strict'),
    create('configmaps', object('"data":{"a":"1","a":"2","b":null},"data":{"c":"3"}')),
    create('configmaps', object(`"data":${named('"v"')}`, ',"labels":{"constructor":"v"}')),
    create('configmaps', object('"data":{}', `,"labels":${named('"v"')}`)),
    create('configmaps', object('"binaryData":{"a":[1,2,255],"b":"YR==","c":null}')),
    create('configmaps', object('"data":{}', ',"creationTimestamp":"0001-01-01T00:00:00Z"')),
    create('configmaps', 'null'),
    ...NAMES.map((name) => create('secrets', object(`"type":"${name}"`))),
    ...[
      '05Z',
      '05.123Z',
      '05.123456Z',
      '05,123456+01:00',
      '05.123456789Z',
      '05.123456',
      '05.123456Zx',
      '61.000000Z',
    ].map((end) => lease(`2030-01-02T03:04:${end}`)),
    ...['', '2030-01-02', '2030-01-02t03:04:05.000000Z'].map(lease),
    { method: 'DELETE', path: '/missing', body: 'null' },

    ...[
      [{ op: 'replace', path: `${C}/command`, value: ['x'] }],
      [{ op: 'replace', path: '/template/spec/affinity/nodeAffinity', value: {} }],
      [{ op: 'replace', path: `${C}/args/2`, value: 'x' }],
      [{ op: 'replace', path: `${C}/args/-`, value: 'x' }],
      [{ op: 'replace', path: `${C}/args/00`, value: 'x' }],
      [{ op: 'replace', path: `${C}/args` }],
      [{ op: 'add', path: `${C}/args/-1`, value: 'x' }],
      [{ op: 'add', path: `${C}/args/-3`, value: 'x' }],
      [{ op: 'add', path: `${C}/args/-4`, value: 'x' }],
      [{ op: 'add', path: '', value: {} }],
      [{ op: 'add', path: 'x/metadata/labels/c', value: 'd', note: 1 }],
      [{ op: 'add', path: `${C}/image/x`, value: 'd' }],
      [{ op: 'remove', path: `${C}/args/-1` }],
      [{ op: 'remove', path: `${C}/constructor` }],
      [{ op: 'copy', from: `${C}/command`, path: `${C}/args` }],
      [{ op: 'copy', from: '', path: `${C}/args` }],
      [{ op: 'move', from: `${C}/args`, path: `${C}/command` }],
      [{ op: 'move', from: `${C}/command`, path: `${C}/args` }],
      [{ op: 'test', path: `${C}/command` }],
      [{ op: 'test', path: `${C}/command/0`, value: null }],
      [{ op: 'test', path: `${C}/args/5`, value: null }],
      [{ op: 'add', path: `${C}/__proto__`, value: { tty: true } }],
      [{ op: 1, path: '/a' }],
      [{ op: 'add' }],
      [null],
      [1],
      {},
      'null',
    ].map((body) => patch('json', body as Json)),
    ...['{}', '[1]', '[{"op":1}]'].map((body) => patch('json', body, IGNORE)),
    ...['null', '[]', '1', '""', ''].flatMap((body) => [patch('merge', body), patch('strategic', body)]),
    patch('merge', '1', IGNORE),
    patch('merge', '{"z":1,"y":1,"metadata":{"labels":{"c":"1"},"labels":{"d":"2"}}}'),
    patch('merge', '{"template":{"spec":{"nodeSelector":{"constructor":"v","toString":null}}}}'),
    patch('strategic', '{"template":{"spec":{"activeDeadlineSeconds":1.0}}}'),
    patch('strategic', { kind: 'Pod', apiVersion: 'v2' }),
    patch('strategic', { z: 1, y: 1 }, '&fieldValidation=Strict'),
    patch('strategic', { $patch: 'merge' }),
    ...['replace', 'delete', 'other'].map(($patch) => patch('strategic', { metadata: { labels: { $patch, c: 'd' } } })),
    patch('strategic', { metadata: { annotations: { $patch: 'replace', c: 'd' } } }),
    ...[['a.io/a'], 'a.io/a', null, [1]].map((value) =>
      patch('strategic', { template: { metadata: { '$deleteFromPrimitiveList/finalizers': value } } }),
    ),
    patch('strategic', { template: { metadata: { $deleteFromPrimitiveList: [] } } }),
    patch('strategic', { template: { metadata: { finalizers: [['a']] } } }),
    spec({ tolerations: [{ $patch: 'replace' }, { key: 'l', operator: 'Exists' }] }),
    spec({ affinity: { $retainKeys: ['nodeAffinity'], nodeAffinity: {} } }),
    spec({ securityContext: { $retainKeys: ['runAsUser'], runAsGroup: 1 } }),
    spec({ securityContext: { $retainKeys: 'runAsUser' } }),
    spec({ volumes: [{ name: 'v', $patch: 'delete' }, { name: 'w' }] }),
    container({ env: [{ value: '1' }] }),
    container({ env: ['A'] }),
    container({ env: [{ name: 'A', $patch: 'merge' }] }),
    container({ env: [{ $patch: 'replace' }, { name: 'D' }] }),
    container({ env: [{ name: 'D' }, { name: 'D', value: '1' }] }),
    container({
      '$setElementOrder/env': [{ name: 'B' }, { name: 'D' }],
      env: [{ name: 'D' }, { name: 'A', $patch: 'delete' }],
    }),
    container({ '$setElementOrder/env': [{ name: 'B' }, { name: 'A' }], env: [{ name: 'A' }, { name: 'B' }] }),
    container({ '$setElementOrder/env': [{ value: 'B' }] }),
    container({ '$setElementOrder/env': 'A' }),
    container({ '$setElementOrder/other': [] }),

    ...['1.0', '1e2', '0x10', '1_0', '010', '1e18'].map((n) =>
      patch(
        'apply',
        `{apiVersion: v1, kind: PodTemplate, metadata: {name: decoding}, template: {spec: {terminationGracePeriodSeconds: ${n}}}}`,
      ),
    ),
    ...['', '[]', 'a', '{"apiVersion":1,"kind":"PodTemplate"}'].map((body) => patch('apply', body)),
    patch(
      'apply',
      '{apiVersion: v1, kind: PodTemplate, metadata: {name: decoding}, template: {spec: {overhead: {cpu: x}}}}',
    ),
    patch('merge', '{a}'),
    patch('merge', { apiVersion: null }),
    ...[1, 'a', []].map((template) => patch('strategic', { template })),
    ...[1, 1.5, {}].map((hostname) => spec({ hostname })),
  ],
};
