import assert from 'node:assert/strict';
import { test } from 'node:test';
import { definitionsOf } from '../../../apiserver/crd/definitions-of.ts';
import { settleNames } from '../../../apiserver/crd/names.ts';
import { OpenApi } from '../../../apiserver/openapi/open-api.ts';
import { Catalog } from '../../../apiserver/registry/catalog.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { machineClock } from '../../../server/process/machine.ts';
import { json } from '../openapi/kit.ts';
import { object, spec, widgetCrd } from './crds.ts';

const NAME = 'example.acme.v1.Widget';
const text = { type: 'string' };
const free = { 'x-kubernetes-preserve-unknown-fields': true };
const intOrString = { 'x-kubernetes-int-or-string': true };
const rules = { 'x-kubernetes-validations': [{ rule: 'true' }] };

function published(schema: JsonObject, version: JsonObject = {}) {
  const crd = widgetCrd(schema, {}, version);
  settleNames(crd, [], 'now');
  const catalog = new Catalog();
  catalog.replace([], definitionsOf(crd));
  const openApi = new OpenApi(catalog, { title: 'Keelson', version: '1.36' }, machineClock);
  return {
    v2: json(openApi, '/openapi/v2')['definitions']?.[NAME],
    v3: json(openApi, '/openapi/v3/apis/acme.example/v1')['components']?.['schemas']?.[NAME],
    url: json(openApi, '/openapi/v3')['paths']?.['apis/acme.example/v1']?.['serverRelativeURL'],
  };
}

test('v3 shows a schema unchanged, and v2 without the parts that kubectl cannot use', () => {
  const nullable = { ...text, nullable: true, enum: ['a'] };
  const rows: readonly (readonly [declared: JsonObject, v2: JsonObject, v3?: JsonObject])[] = [
    [{ type: 'array', items: text, ...free }, free],
    [object({ a: text }, free), free],
    [{ type: 'array', items: text, nullable: true }, {}],
    [object({ a: nullable }, { required: ['a'] }), object({ a: { enum: ['a'] } })],
    [
      { ...text, default: 'a', example: 'b', not: { enum: ['c'] }, ...rules },
      { ...text, example: 'b', ...rules },
    ],
    [intOrString, intOrString, { ...intOrString, anyOf: [{ type: 'integer' }, text] }],
  ];
  for (const [declared, v2, v3 = declared] of rows) {
    const found = published(spec(declared));
    assert.deepEqual([found.v2?.['properties']?.['spec'], found.v3?.['properties']?.['spec']], [v2, v3]);
  }
});

test('v2 shows a root that preserves unknown fields as a plain object', () => {
  assert.deepEqual(published(object({ a: text }, free)).v2, {
    type: 'object',
    'x-kubernetes-group-version-kind': [{ group: 'acme.example', version: 'v1', kind: 'Widget' }],
  });
});

test('an embedded resource gets the fields of every object', () => {
  const found = published(spec(object({ a: text }, { 'x-kubernetes-embedded-resource': true }))).v3;
  const { properties = {}, required } = found?.['properties']?.['spec'] ?? {};
  assert.deepEqual(Object.keys(properties), ['a', 'apiVersion', 'kind', 'metadata']);
  assert.deepEqual(required, ['kind', 'apiVersion']);
});

test('selectable fields and rules are published, and change the hash of the document', () => {
  const selectable = published(spec(text), { selectableFields: [{ jsonPath: '.spec' }] });
  assert.deepEqual(selectable.v3?.['x-kubernetes-selectable-fields'], [{ fieldPath: 'spec' }]);
  const urls = [selectable, published(spec(text)), published(spec({ ...text, ...rules }))].map(({ url }) => url);
  assert.equal(new Set(urls).size, 3);
});
