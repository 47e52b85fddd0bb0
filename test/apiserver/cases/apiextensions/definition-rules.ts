import type { Json, JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { CaseTable, Changes } from '../case.ts';

const SCHEMA = 'spec.versions[0].schema.openAPIV3Schema';
const text = { type: 'string' };
const object = (properties: JsonObject, more: JsonObject = {}): JsonObject => ({ type: 'object', properties, ...more });
const embedded = (properties: JsonObject, more: JsonObject = {}): JsonObject =>
  object(properties, { 'x-kubernetes-embedded-resource': true, ...more });
const rule = (source: string, more: JsonObject = {}): JsonObject => ({
  'x-kubernetes-validations': [{ rule: source, ...more }],
});
const mapList = (keys: string[], items: JsonObject): JsonObject => ({
  type: 'array',
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': keys,
  items,
});
const version = (name: string, schema: Json, more: JsonObject = {}): JsonObject => ({
  name,
  served: true,
  storage: name === 'v1',
  schema: { openAPIV3Schema: schema },
  ...more,
});
const selecting = (...paths: string[]): JsonObject => ({ selectableFields: paths.map((jsonPath) => ({ jsonPath })) });
const webhook = (caBundle: string, versions = ['v1']): Changes => ({
  'spec.conversion': {
    strategy: 'Webhook',
    webhook: { conversionReviewVersions: versions, clientConfig: { url: 'https://127.0.0.1:1/x', caBundle } },
  },
});

const PROPERTIES: readonly JsonObject[] = [
  { type: 'null' },
  { type: 'string', format: 'int32' },
  { type: 'integer', format: 'date' },
  { type: 'boolean', format: 'odd' },
  { type: 'string', $schema: 'a' },
  { type: 'string', $ref: '' },
  { id: 'a' },
  { type: 'string', not: { uniqueItems: true } },
  { type: 'string', allOf: [{ id: 'a' }] },
  { type: 'array', items: [text] },
  { 'x-kubernetes-preserve-unknown-fields': false },
  { 'x-kubernetes-int-or-string': true, allOf: [{ anyOf: [{ type: 'integer' }, text], title: 'a' }] },
  { type: 'string', uniqueItems: true, default: 5 },
  { type: 'object', additionalProperties: { type: 'string', default: 5 } },
  object({ a: text }, { default: { b: 1, a: 1 } }),
  object({ a: text }, { default: { b: 1 }, 'x-kubernetes-preserve-unknown-fields': true }),
  { type: 'array', items: object({ a: text }), default: [{ b: 1 }], 'x-kubernetes-preserve-unknown-fields': true },
  embedded({ a: text }, { default: { a: 'a' } }),
  embedded({ a: text }, { default: { apiVersion: 1, kind: 'A' } }),
  embedded({ kind: { type: 'string', default: 'a b' } }),
  embedded({ metadata: object({ name: { type: 'string', default: 'a/b' } }) }),
  embedded({ metadata: { type: 'object', default: { labels: { a: 'b' } } } }),
  embedded({
    metadata: object({ labels: { type: 'object', additionalProperties: { type: 'string', default: 'a' } } }),
  }),
  embedded({ metadata: object({ a: embedded({ b: text }) }) }),
  { type: 'string', default: 'a', ...rule('self != oldSelf') },
  { type: 'string', default: 'a', ...rule('oldSelf.hasValue()', { optionalOldSelf: true }) },
  object({ a: { type: 'string', uniqueItems: true }, b: { type: 'string', ...rule('self.q') } }, rule('self.q')),
  object({ a: { type: 'object', additionalProperties: text } }, rule('true', { fieldPath: ".a['b.c']" })),
  object({ a: text }, rule('true', { fieldPath: '.constructor' })),
  mapList(['a'], object({ a: object({ b: text }) }, { required: ['a'] })),
  mapList(['constructor'], object({ a: text })),
  mapList(['a'], { type: 'string', nullable: true }),
  { type: 'array', 'x-kubernetes-list-type': 'set', items: { type: 'object', 'x-kubernetes-map-type': 'granular' } },
];

const FIELDS = object({
  metadata: object({ name: text }),
  a: text,
  map: { type: 'object', additionalProperties: text },
  list: { type: 'array', items: text },
});

const OTHERS: readonly Changes[] = [
  { [SCHEMA]: object({ metadata: { type: 'object', description: 'a' } }) },
  { [SCHEMA]: object({ metadata: object({ name: { type: 'string', default: 'a' } }) }) },
  { [SCHEMA]: { type: 'object', default: { apiVersion: 'v1' } } },
  { 'spec.versions': [version('v1', { type: 'string' }, { subresources: { status: {} } })] },
  ...['.map.a', '.metadata.name', '.list', ".map['a']", '.a.', '.a.b', '.map.a.b'].map((path) => ({
    'spec.versions': [version('v1', FIELDS, selecting(path))],
  })),
  { 'spec.versions': [version('v1', FIELDS, selecting('.list', '.list'))] },
  { 'spec.versions': [version('v1', FIELDS, selecting('.a')), version('v2', FIELDS)] },
  { 'spec.versions': [version('v1', FIELDS, selecting('.a')), version('v2', object({ a: text }), selecting('.a'))] },
  { 'spec.versions': [version('v1', FIELDS, { deprecated: true, deprecationWarning: `\n${'é'.repeat(128)}` })] },
  { 'spec.names.shortNames': [''] },
  { 'spec.names.categories': [''] },
  { 'metadata.generateName': 'a-' },
  { 'spec.preserveUnknownFields': true, [SCHEMA]: object({ a: { type: 'string', default: 'a' } }) },
  { 'spec.preserveUnknownFields': true, ...webhook('Cg==') },
  { 'spec.conversion': { strategy: 'Odd', webhook: { conversionReviewVersions: ['v1'] } } },
  webhook('Cg==', ['v1', 'v1', 'V 2']),
  ...['ftp://a/b', 'https://', 'approved'].map((approval) => ({
    'metadata.name': 'levers.case.k8s.io',
    'spec.group': 'case.k8s.io',
    'metadata.annotations': { 'api-approved.kubernetes.io': approval },
  })),
];

const other = (changes: Changes): Changes => ({
  'metadata.name': 'levers.case-new.io',
  'spec.group': 'case-new.io',
  ...changes,
});

/** Rules of CRDs that depend on each other or on the place in the schema, and the warnings. */
export const definitionRuleCases: CaseTable = {
  group: 'apiextensions.k8s.io',
  kind: 'CustomResourceDefinition',
  unordered: true,
  warnings: true,
  path: '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
  base: {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'levers.case-rules.io' },
    spec: {
      group: 'case-rules.io',
      scope: 'Cluster',
      names: { plural: 'levers', singular: 'lever', kind: 'Lever', listKind: 'LeverList' },
      versions: [version('v1', { type: 'object' })],
      conversion: { strategy: 'None' },
    },
  },
  create: [...PROPERTIES.map((x) => ({ [SCHEMA]: object({ x }) })), ...OTHERS].map(other),
  update: [webhook('Cg=='), { 'spec.preserveUnknownFields': true }],
  status: [{ 'status.acceptedNames.plural': 'A' }],
};
