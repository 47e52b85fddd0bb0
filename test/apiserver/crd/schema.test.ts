import assert from 'node:assert/strict';
import { describe, it, test } from 'node:test';
import { definitionsOf } from '../../../apiserver/crd/definitions-of.ts';
import { settleNames } from '../../../apiserver/crd/names.ts';
import { validateCrd } from '../../../apiserver/crd/validation.ts';
import { applyDefaults } from '../../../apiserver/scheme/defaults.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { finish } from '../../../apiserver/scheme/steps.ts';
import { valueErrors } from '../../../apiserver/scheme/validate.ts';
import { object, SCHEMA, spec, validationErrors, widgetCrd } from './crds.ts';

describe('a schema is rejected', () => {
  const rows: readonly (readonly [string, JsonObject, readonly string[]])[] = [
    ['no type at the root', { properties: {} }, [`${SCHEMA}.type: Required value: must not be empty at the root`]],
    [
      'no type of a field',
      spec({}),
      [`${SCHEMA}.properties[spec].type: Required value: must not be empty for specified object fields`],
    ],
    [
      'no type of an item',
      spec({ type: 'array', items: {} }),
      [`${SCHEMA}.properties[spec].items.type: Required value: must not be empty for specified array items`],
    ],
    [
      'an array without items',
      spec({ type: 'array' }),
      [`${SCHEMA}.properties[spec].items: Required value: must be specified`],
    ],
    [
      'a root that is no object',
      { type: 'string' },
      [`${SCHEMA}.type: Invalid value: "string": must be object at the root`],
    ],
    [
      'a type nobody knows',
      spec({ type: 'strin' }),
      [
        `${SCHEMA}.properties[spec].type: Unsupported value: "strin": supported values: "array", "boolean", "integer", "number", "object", "string"`,
      ],
    ],
    [
      'unique items',
      spec({ type: 'array', items: { type: 'string' }, uniqueItems: true }),
      [
        `${SCHEMA}.properties[spec].uniqueItems: Forbidden: uniqueItems cannot be set to true since the runtime complexity becomes quadratic`,
      ],
    ],
    [
      'additional properties at the root',
      { type: 'object', additionalProperties: { type: 'string' } },
      [`${SCHEMA}.additionalProperties: Forbidden: must not be used at the root`],
    ],
    [
      'properties and additional ones',
      spec({ type: 'object', properties: { a: { type: 'string' } }, additionalProperties: false }),
      [
        `${SCHEMA}.properties[spec].additionalProperties: Forbidden: additionalProperties and properties are mutual exclusive`,
      ],
    ],
    [
      'a type in anyOf',
      spec({ type: 'string', anyOf: [{ type: 'string' }] }),
      [`${SCHEMA}.properties[spec].anyOf[0].type: Forbidden: must be empty to be structural`],
    ],
    [
      'a description in not',
      spec({ type: 'string', not: { description: 'x' } }),
      [`${SCHEMA}.properties[spec].not.description: Forbidden: must be empty to be structural`],
    ],
    [
      'a default in allOf',
      spec(object({ a: { type: 'string' } }, { allOf: [{ properties: { a: { default: 'x' } } }] })),
      [`${SCHEMA}.properties[spec].allOf[0].properties[a].default: Forbidden: must be undefined to be structural`],
    ],
    [
      'a $ref',
      spec({ type: 'object', $ref: '#/x' }),
      [`${SCHEMA}.properties[spec].$ref: Forbidden: $ref is not supported`],
    ],
    [
      'rules about metadata',
      object({ metadata: object({ labels: { type: 'object' } }) }),
      [
        `${SCHEMA}.properties[metadata]: Forbidden: must not specify anything other than name and generateName, but metadata is implicitly specified`,
      ],
    ],
    [
      'a kind that is no text',
      object({ kind: { type: 'integer' } }),
      [`${SCHEMA}.properties[kind].type: Invalid value: "integer": must be string`],
    ],
    [
      'a pattern that is none',
      spec({ type: 'string', pattern: '(' }),
      [`${SCHEMA}.properties[spec].pattern: Invalid value: "(": must be a valid regular expression, but isn't`],
    ],
    [
      'a list map without keys',
      spec({ type: 'array', items: object({}), 'x-kubernetes-list-type': 'map' }),
      [
        `${SCHEMA}.properties[spec].x-kubernetes-list-map-keys: Required value: must not be empty if x-kubernetes-list-type is map`,
      ],
    ],
    [
      'a key that is not required',
      spec({
        type: 'array',
        items: object({ a: { type: 'string' } }),
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': ['a'],
      }),
      [
        `${SCHEMA}.properties[spec].items.properties[a].default: Required value: this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property`,
      ],
    ],
    [
      'preserve false',
      spec({ type: 'object', 'x-kubernetes-preserve-unknown-fields': false }),
      [
        `${SCHEMA}.properties[spec].x-kubernetes-preserve-unknown-fields: Invalid value: false: must be true or undefined`,
      ],
    ],
    [
      'a default of another type',
      spec({ type: 'string', default: 1 }),
      [`${SCHEMA}.properties[spec].default: Invalid value: `],
    ],
    [
      'a default with unknown fields',
      spec({ type: 'object', default: { a: 1 } }),
      [`${SCHEMA}.properties[spec].default: Invalid value: {"a":1}: must not have unknown fields`],
    ],
  ];
  for (const [name, schema, expected] of rows) {
    it(name, () => {
      const found = validationErrors(widgetCrd(schema));
      assert.equal(found.length, expected.length, found.join('\n'));
      for (const [i, text] of expected.entries()) assert.ok(found[i]?.startsWith(text), `${found[i]}\n${text}`);
    });
  }
  it('int-or-string in its old form is not', () => {
    assert.deepEqual(
      validationErrors(
        widgetCrd(spec({ 'x-kubernetes-int-or-string': true, anyOf: [{ type: 'integer' }, { type: 'string' }] })),
      ),
      [],
    );
  });
  it('with its version when versions differ', () => {
    const versions = [
      { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
      { name: 'v2', served: true, storage: false, schema: { openAPIV3Schema: {} } },
    ];
    assert.deepEqual(validationErrors(widgetCrd({}, { versions })), [
      'spec.versions[1].schema.openAPIV3Schema.type: Required value: must not be empty at the root',
    ]);
  });
  it('with extreme nesting', () => {
    let deep: JsonObject = { type: 'object' };
    for (let i = 0; i < 500; i++) deep = object({ a: deep });
    assert.match(validationErrors(widgetCrd(deep)).join(), /must not be nested more than/);
  });
});

test('fields validated under anyOf must be described by the schema itself', () => {
  const a: JsonObject = { type: 'string' };
  const rows: readonly (readonly [schema: JsonObject, wrong: readonly string[]])[] = [
    [object({ a }, { anyOf: [{ required: ['a'], properties: { a: { minLength: 1 } } }] }), []],
    [
      object({ a }, { anyOf: [{}, { properties: { b: { minLength: 1 } } }] }),
      [`${SCHEMA}.properties[b]: Required value: because it is defined in ${SCHEMA}.anyOf[1].properties[b]`],
    ],
    [
      object({ a }, { not: { properties: { a: { items: { minLength: 1 } } } } }),
      [`${SCHEMA}.properties[a].items: Required value: because it is defined in ${SCHEMA}.not.properties[a].items`],
    ],
    [object({ a }, { oneOf: [{ additionalProperties: false }] }), []],
  ];
  for (const [schema, wrong] of rows)
    assert.deepEqual(validationErrors(widgetCrd(schema)), wrong, JSON.stringify(schema));
});

test('a bound above 2^53 is a float, and a default there is exact', () => {
  const id: JsonObject = { type: 'integer', maximum: 9100000000000000000n, default: 9007199254740993n };
  const crd = widgetCrd(spec(object({ id })));
  assert.deepEqual(finish(validateCrd(crd)), []);
  settleNames(crd, [], '2026-01-01T00:00:00Z');
  const schema = definitionsOf(crd)[0]?.schema ?? {};
  const value: JsonObject = { spec: {} };
  applyDefaults(value, schema);
  assert.deepEqual(value, { spec: { id: 9007199254740993n } });
  assert.deepEqual(valueErrors(value, schema), []);
  assert.match(
    valueErrors({ spec: { id: 9123456789012345678n } }, schema)[0]?.message ?? '',
    /should be less than or equal to 9100000000000000000/,
  );
});
