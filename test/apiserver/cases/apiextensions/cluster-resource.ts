import type { Json } from '../../../../apiserver/scheme/json.ts';
import type { CaseTable, RequestCase } from '../case.ts';

const text = { type: 'string' };
const free = { 'x-kubernetes-preserve-unknown-fields': true };

/** By format: values at the edge of what Go's parser accepts. Each list is sent as a whole. */
const SAMPLES: Readonly<Record<string, string[]>> = {
  'date-time': ['2024-02-29T23:59:59', '2024-02-29t23:59:59,5z', '2024-02-29T23:59:60Z', '2024-02-29T10:00:00+0100'],
  cidr: ['fe80::1%eth0/64', '010.0.0.0/08', '::1/129', '1.2.3.4/'],
  ipv4: ['::1.2.3.4', '1.2.3.256', '0001.2.3.4'],
  mac: ['00-11-22-33-44-55-66-77', '00:11-22:33:44:55', '0011.2233.4455.6677', '00:11:22:33:44'],
  hostname: ['a', 'a-b', 'ab-c', 'a.b1', 'a.bc', 'a-.bc', 'é.example'],
  email: ['A B <a@b>', 'a..b@c', '"a b"@c (x)', 'a@[1.2.3.4]', 'a@[1.2]', 'g: a@b;', 'a@b, c@d', 'a@b.'],
  uri: ['a:b', ':a', 'http://a#b', 'http://a/%zz', 'http://[::1]:1', 'http://[a]', 'http://a:b', 'http://a<b>'],
  creditcard: ['4111x1111y1111z1111', '1111111111111117', '378282246310005'],
  isbn13: ['1234567890128', '1234567890123'],
  rgbcolor: ['rgb(01,2,3)', 'rgb( 0 , 10 , 255 )'],
  byte: ['', 'YQ', 'YQ==', 'Y==='],
  duration: ['1w', '99999999999999999999s', '1.s', 'x 1 day', '1 year'],
};

const PATHS = [
  '.spec.items[-1:].name',
  '.spec.items[1:3].name',
  '.spec.items[1,0].name',
  '.spec.items[9].name',
  '.spec.items..name',
  '.spec.items[?(@.size>1)].name',
  '.spec.items[?(@.size==1.0)].name',
  '.spec.items[0]',
  '.spec.free.nothing',
  '.spec.free.large',
  ".spec.free['a\\.b']",
];

const properties = {
  ...Object.fromEntries(Object.keys(SAMPLES).map((format) => [format, { type: 'array', items: { ...text, format } }])),
  items: { type: 'array', ...free, items: { type: 'object', properties: { name: text } } },
  closed: { type: 'object', additionalProperties: false },
  price: { type: 'number', multipleOf: 0.01 },
  level: { type: 'number', enum: [1, 2] },
  templates: {
    type: 'object',
    additionalProperties: { type: 'object', 'x-kubernetes-embedded-resource': true, ...free },
  },
  replicas: free,
  free,
};

const scale = (body: Json): RequestCase => ({ method: 'PATCH', path: '/{name}/scale?dryRun=All', type: 'merge', body });

/** A cluster-scoped kind: formats, pruning, printer columns, and scaling an object that has no replicas yet. */
export const clusterResourceCases: CaseTable = {
  group: 'apiextensions.k8s.io',
  kind: 'Crane',
  unordered: true,
  warnings: true,
  path: '/apis/case-cranes.io/v1/cranes',
  needs: [
    [
      '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
      {
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        metadata: { name: 'cranes.case-cranes.io' },
        spec: {
          group: 'case-cranes.io',
          scope: 'Cluster',
          names: { plural: 'cranes', kind: 'Crane' },
          versions: [
            {
              name: 'v1',
              served: true,
              storage: true,
              schema: {
                openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties }, status: free } },
              },
              subresources: {
                status: {},
                scale: {
                  specReplicasPath: '.spec.replicas',
                  statusReplicasPath: '.status.replicas',
                  labelSelectorPath: '.status.selector',
                },
              },
              additionalPrinterColumns: [
                ...PATHS.map((jsonPath, i) => ({ name: `C${i}`, type: 'string', jsonPath })),
                { name: 'Digits', type: 'integer', jsonPath: '.spec.free.digits' },
                { name: 'Number', type: 'date', jsonPath: '.spec.free.large' },
                { name: 'Day', type: 'date', jsonPath: '.spec.free.day' },
                { name: 'Broken', type: 'string', jsonPath: '.spec["free"]' },
                { name: 'After', type: 'string', jsonPath: '.spec.free.digits' },
              ],
            },
          ],
        },
      },
    ],
  ],
  base: {
    apiVersion: 'case-cranes.io/v1',
    kind: 'Crane',
    metadata: { name: 'case-crane' },
    spec: {
      items: [
        { size: 1, name: 'a' },
        { name: 'b', size: 2 },
        { name: 'c', size: 3 },
      ],
      free: { nothing: null, large: 1234567.5, 'a.b': 'dot', digits: '12', day: '2020-01-01' },
    },
  },
  create: [
    ...Object.entries(SAMPLES).map(([format, samples]) => ({ [`spec.${format}`]: samples })),
    ...[1.15, 19.99, -0.07, 0.005].map((price) => ({ 'spec.price': price })),
    ...[1.5, 3].map((level) => ({ 'spec.level': level })),
    ...['1', 1.5, null, -1, 3e9].map((replicas) => ({ 'spec.replicas': replicas })),
    { 'spec.closed': { a: 1 } },
    { 'spec.templates': { a: { kind: 'A' } } },
    { 'spec.templates': { a: { apiVersion: 1, kind: 'A' } } },
    { 'spec.templates': { a: { apiVersion: 'v1', kind: 'A', metadata: null } } },
    { 'metadata.finalizers': ['b.example', 'a', 'a.example/b', 'orphan'] },
  ],
  status: [{ status: { replicas: -1 } }, { status: { replicas: '1', selector: 1 } }, { status: { replicas: 2 } }],
  requests: [
    { method: 'GET', path: '/{name}', accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
    { method: 'GET', path: '/{name}/scale' },
    { method: 'GET', path: '?fieldSelector=metadata.namespace%3Da' },
    scale({ spec: { replicas: 2 } }),
    scale({ spec: { replicas: 0 } }),
    scale({ metadata: { labels: { a: 'b' } } }),
  ],
};
